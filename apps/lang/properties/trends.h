// SPDX-License-Identifier: Apache-2.0
//
// How values can move, inferred from the rules: what [mono] promises, and what lints warn of.
// Membership is taken as static; what joins and leaves do to aggregates is the lints' business.
#pragma once

#include <array>
#include <functional>
#include <vector>

#include "apps/lang/properties/ir.h"

namespace parley::properties {

/// All ways in which a value may change. Sets rise by inclusion, numbers by size, bools from
/// false to true.
struct Trend {
  bool rises = false;
  /// Elements go, and those that went do not return.
  bool retires = false;
  bool falls = false;

  friend Trend operator|(Trend left, Trend right) {
    return {left.rises || right.rises, left.retires || right.retires, left.falls || right.falls};
  }
  friend bool operator==(Trend, Trend) = default;
  bool only_rises() const { return !retires && !falls; }
  bool is_constant() const { return !rises && only_rises(); }
};

using PropertyTrend = std::function<Trend(std::uint32_t property)>;
using FlowTrend = std::function<Trend(const Flow& flow)>;
/// Of an expression, given those of what it reads.
Trend trend_of(const Protocol& protocol, const Expr& expr, const PropertyTrend& property,
               const FlowTrend& flow);

/// By property and EntityKind.
using Trends = std::vector<std::array<Trend, kinds_count>>;
Trends infer_trends(const Protocol& protocol);

}  // namespace parley::properties
