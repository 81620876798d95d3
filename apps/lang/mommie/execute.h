// SPDX-License-Identifier: Apache-2.0
//
// Runs bodies. What a body does besides changing variables goes to its Deeds, so that a
// running node and a model take it as they need it.
#pragma once

#include "apps/lang/mommie/evaluate.h"
#include "core/base/duration.h"

namespace parley::mommie {

class Deeds {
 public:
  virtual ~Deeds() = default;
  /// `statement` is the PUBLISH, for its UNTIL; the evaluator's slots are as it needs them.
  virtual void publish(const Statement& statement, PrincipalSet verifiers, PrincipalSet auditors,
                       Value record) = 0;
  virtual void output(std::uint32_t output, Value::List values) = 0;
  /// `key` is there if the timer has keys, and is of their type.
  virtual void start(std::uint32_t timer, const std::optional<Value>& key, Duration min,
                     Duration max) = 0;
  virtual void stop(std::uint32_t timer, const std::optional<Value>& key) = 0;
  /// `key` as Statement::values says.
  virtual void forget(const Statement& statement, PrincipalSet issuers, Value::List key) = 0;
};

/// Effect: the evaluator's node has done what the block says. Returns the variables that some
/// assignment gave another value, as bits; those from the 63rd on share the last.
std::uint64_t execute(const std::vector<Statement>& block, std::uint32_t role, Evaluator& evaluator,
                      std::vector<Value>& variables, Deeds& deeds);

/// The bit of a variable.
constexpr std::uint64_t variable_bit(std::uint32_t variable) {
  return std::uint64_t{1} << (variable < 63 ? variable : 63);
}

/// The variables (bits) that a condition transition may change and change back. Such a firing must
/// not count as a change, or the transition would fire for ever.
std::uint64_t reassigned_variables(const Transition& transition);

}  // namespace parley::mommie
