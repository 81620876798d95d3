// SPDX-License-Identifier: Apache-2.0
//
// What stands in brackets and is no index: `[mono, delay(200ms)]`. For the analysis only.
#pragma once

#include <optional>
#include <vector>

#include "apps/lang/properties/findings.h"

namespace parley::properties {

enum class AttributeKind : std::uint8_t {
  Mono,
  All,
  Strict,
  Quorum,
  Incomplete,
  Delay,
  Erase,
  Once,
  Bootstrap,
  Durable,
  Revocable,
};

/// Where an attribute stands. What it is about follows.
enum class AttributePlace : std::uint8_t {
  Operator,   ///< Between a rule's target and its value.
  Rule,       ///< Before the rule.
  Value,      ///< Before an expression.
  Property,   ///< Before a declaration.
  Condition,  ///< Before a condition.
};

struct Attribute {
  AttributeKind kind = AttributeKind::Mono;
  SourceSpan span{};
  bool down = false;    ///< mono(down)
  bool stalls = false;  ///< durable(stall)
  Delay delay{};

  /// Of an aggregate, wherever in an expression it stands.
  bool sinks() const { return kind <= AttributeKind::Incomplete; }
};

/// Those that have a meaning there; the others are reported.
std::vector<Attribute> read_attributes(const std::vector<syntax::Bracket>& brackets,
                                       AttributePlace place, Findings& findings);

}  // namespace parley::properties
