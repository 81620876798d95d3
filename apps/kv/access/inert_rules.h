// SPDX-License-Identifier: Apache-2.0
//
// ACL rules of Redis 8.8 and Valkey 9.1 that permit and forbid nothing here, because Parley lacks
// what they name. The port removes them, so that replicas of every release accept the user. A
// misspelt name is still an error. Pure.
#pragma once

#include <string>
#include <string_view>

namespace parley::resp {

/// `word` is an argument of ACL SETUSER: a rule, a selector, or a part of a selector. Without
/// `has_database_rules`, every user may use all databases.
std::string without_inert_rules(std::string_view word, bool has_database_rules);

}  // namespace parley::resp
