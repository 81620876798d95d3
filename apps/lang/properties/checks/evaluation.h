// SPDX-License-Identifier: Apache-2.0
//
// Presents a monitor's histories and one Standing to MOMMIE's evaluator. It caches what it asks the
// Standing, so it must not outlive the moment that this describes. For monitor.cc only.
#pragma once

#include <optional>

#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/properties/checks/monitor.h"

namespace parley::checks {

class Monitor::Evaluation final : public mommie::World {
 public:
  Evaluation(const Monitor& monitor, const Standing& standing);

  const Standing& standing() const { return standing_; }
  /// Selects the histories that forget what was lost with the last full member, or the whole ones.
  void set_forgets(bool forgets) { forgets_ = forgets; }

  /// Starts a frame. The first slots of a clause hold the call.
  void enter(const mommie::Frame& frame, const Call* call = nullptr);
  void enter(const mommie::Property& property, const mommie::Value::List& values);
  mommie::Value& slot(std::uint32_t index) { return evaluator_.slot(index); }
  /// Drops the frame, so that the monitor can change its sets without copying them.
  void leave() { evaluator_.slots().clear(); }

  /// Returns nothing if a part of the expression has no value.
  std::optional<mommie::Value> value(const mommie::Expr& expression);
  bool holds(const mommie::Expr& expression);
  /// Evaluates only the cases of a pointwise invariant that bind the component.
  bool holds_at(const mommie::Expr& expression, std::uint32_t component);
  /// Says why the expression does not hold: `false for d = c2`.
  std::string explain(const mommie::Expr& expression);
  /// Appends `name = value` to a list.
  void append_slot(std::string& list, std::uint32_t index);
  /// The values that a name can have which the cause of a LEADSTO binds.
  mommie::Value candidates(const mommie::Property& property, const mommie::Binding& binding);

  mommie::Value variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const override;
  bool happened(const mommie::Expr& event, PrincipalId who,
                const mommie::Value::List& values) const override;
  // The analysis rejects the expressions that would call these.
  std::vector<mommie::Said> said(std::uint32_t /*record*/) const override { return {}; }
  mommie::Value external(std::uint32_t /*role*/, std::uint32_t /*function*/,
                         const mommie::Value::List& /*arguments*/) override {
    return {};
  }
  std::uint64_t choose(std::uint64_t /*bound*/) override { return 0; }

 private:
  mommie::Value hierarchy_set(HierarchySet which) const;
  std::int64_t status(ComponentStatus which, std::uint32_t component) const;
  bool is_in_term(std::uint32_t component) const;
  bool holds_in_cases(std::span<const mommie::Binding* const> binders, const mommie::Expr& body,
                      const mommie::Value* missing);
  void append_witnesses(std::string& list, const mommie::Expr& expression);

  const Monitor& monitor_;
  const Checks& checks_;
  const Standing& standing_;
  mommie::Evaluator evaluator_;
  const mommie::Frame* frame_ = nullptr;
  bool forgets_ = false;
  mutable std::optional<mommie::Value> up_{};
  mutable std::optional<mommie::Value> full_{};
};

}  // namespace parley::checks
