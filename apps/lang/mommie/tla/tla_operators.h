// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace parley::mommie {

bool is_tla_operator(std::string_view name);

/// The definitions of those that are used, and of what these need: either those that mention
/// Nodes, or the others.
std::string tla_operators(std::set<std::string> used, bool about_nodes);

}  // namespace parley::mommie
