// SPDX-License-Identifier: Apache-2.0
//
// Parses the manifest of a plugin that uses the C interface (core/api/parley_c_plugin.h). People
// write manifests by hand, so every refusal names the line. The text may be any bytes.
#pragma once

#include <string_view>
#include <variant>

#include "core/loader/facts.h"

namespace parley {

std::variant<PluginFacts, RefusalGrounds> parse_c_manifest(std::string_view text);

}  // namespace parley
