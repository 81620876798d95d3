// SPDX-License-Identifier: Apache-2.0
//
// Release 0.3.0 limited a plugin's call to 20 s by default, and no other release does. A node that
// is upgraded from 0.3.0 keeps that limit as a setting which its file lacks, so an edit or an apply
// of the key replaces it like any other value. A node that later joins such nodes takes it too.
//
// A directory does not show which release founded it, only which one ran it last. A cluster that
// has run 0.4.0 therefore stays without a limit, as it was under that release.
#pragma once

#include <string>

#include "apps/control/revision/node_settings.h"

namespace parley {

inline constexpr const char* call_limit_setting = "plugins.call_limit";
inline constexpr Duration earlier_call_limit = 20s;
inline constexpr const char* earlier_call_limit_value = "\"20s\"";
/// How LocalFacts::own_settings shows the value, which no file has.
inline constexpr const char* earlier_call_limit_shown = "\"20s\", as the default of release 0.3.0";

/// False if a later release has begun to use the directory.
bool had_earlier_call_limit(const FilePath& directory);
/// Whether the node runs with that limit although its file sets none.
bool keeps_earlier_call_limit(const revision::NodeSettings& record);
/// For the operator of such a node.
std::string earlier_call_limit_notice();

}  // namespace parley
