// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

namespace parley::mommie {

/// The definitions of those that are used, and of what these need.
std::string tla_operators(std::set<std::string> used);

}  // namespace parley::mommie
