// SPDX-License-Identifier: Apache-2.0
//
// Valkey's rules `db=1,2`, `resetdbs` and `alldbs`, which limit a selector to some databases. A
// record holds at most one of the first two for each selector.
#pragma once

#include "plugins/object/kv/arguments.h"

namespace parley::kv::server {

using Databases = std::bitset<databases_count>;

bool is_database_rule(std::string_view rule);
/// Returns what is wrong with the rule, or nothing. An empty rule permits all databases.
std::string_view parse_database_rule(std::string_view rule, Databases& permitted);
std::string print_database_rule(Databases permitted);
/// The first such rule in a record or a selector; empty if it has none.
std::string_view database_rule_in(std::string_view rules);
/// The databases that a command uses besides the selected one. `name` is in lower case.
Databases databases_named_by(std::string_view name, Words words);

}  // namespace parley::kv::server
