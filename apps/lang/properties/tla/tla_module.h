// SPDX-License-Identifier: Apache-2.0
//
// The inside of to_tla(). For the tla*.cc files only.
//
// A step of an entity is a function from its properties to new ones: each rule and each binding is
// an operator, and Settled applies them in their order.
#pragma once

#include "apps/lang/properties/files.h"
#include "apps/lang/properties/tla/tla.h"
#include "apps/lang/properties/tla/tla_values.h"

namespace parley::properties {

class TlaModule {
 public:
  TlaModule(const Protocol& protocol, const std::vector<SourceText>& files);
  std::vector<tla::File> files();

 private:
  friend class TlaChecks;

  // The module (tla.cc).
  std::string variables() const;
  Term kept() const;
  std::string first();
  std::string actions();
  std::string input(std::uint32_t callback);
  /// The conjuncts of the step in which a component is given the call `event`.
  Terms given(std::uint32_t callback, const Terms& arguments, const Term& event);
  std::string tick();
  std::string caught_up();
  /// The disjuncts of Next by which values travel and time passes.
  std::string rounds() const;
  std::string next() const;
  std::vector<tla::File> instance(const std::string& name, const std::string& members,
                                  const std::string& entities) const;
  std::string bound_of_numbers() const;

  // Rules and bindings (tla_rules.cc).
  std::string rules();
  std::string rule(std::uint32_t number);
  Term computed(const Rule& rule, std::size_t binder, const TlaPlace& place);
  Term next_of(const Rule& rule, const Term& whole, const Terms& indexes, const Term& value);
  Term domain_of(const Binder& binder, const std::string& own);
  Term for_each(bool are_numbers, const Term& all, const std::string& name, const TlaPlace& place,
                const std::function<Term(const TlaPlace& inside)>& make);
  std::string binding(std::uint32_t number);
  std::string settled();
  Term stages(EntityKind kind);
  Term told(std::uint32_t number, const std::string& own);
  Term told(std::uint32_t number, const std::string& own, const Terms& keys, const Term& before,
            const Term& now);
  Term updated(UpdateOp op, const Type& type, const Term& before, const Term& value);
  Term guarded(const Rule& rule, const Term& before, const Term& value);
  /// What the actions make of the properties called `place.own`.
  Term acted(const std::vector<Action>& actions, TlaPlace place);
  Term acted(const Action& action, const TlaPlace& place);
  /// Adds a call to those that the checks have yet to see, if the protocol has checks.
  Term logged(const Term& own, const Term& event);
  /// The same for the questions that the expression asks the application.
  Term asked(const Expr& expression, const TlaPlace& place, Term own);
  Term act_for_each(const Action& action, const TlaPlace& place);

  // What travels (tla_flows.cc).
  std::string flows();
  std::string flow(std::uint32_t number);
  Term folded(const Flow& flow, const Term& giving, const std::function<Term(const Term&)>& of);
  Term folded_table(const Flow& flow, const Term& giving,
                    const std::function<Term(const Term&)>& of);
  Term keeps(const Flow& flow, const Term& before, const Term& after);
  std::string nothing();
  std::string taken();
  std::string learnt();

  // What members take away from their entity (tla_erase.cc).
  std::string announcement();
  std::string claim(std::uint32_t flow);
  Term may_take(std::uint32_t flow, const std::string& one);
  Term by_entry(const Flow& flow, std::string_view op, const Term& other);

  std::string defined(const std::string& head, const Term& value) const;
  std::string remark(const std::string& name, const SourceSpan& span) const;
  /// The set that values of the type come from.
  Term domain(const Type& type);
  /// A table without entries, or Undefined.
  static Term empty_entries(const Property& property);
  TlaPlace place_of(const Frame& frame);

  const Protocol& protocol_;
  const std::vector<SourceText>& sources_;
  TlaFields fields_;
  TlaValues values_;
  std::vector<std::string> rule_names_;
  std::vector<std::string> binding_names_;
  std::vector<std::string> flow_names_;
  std::vector<std::string> claim_names_;  ///< By flow; empty: nothing is taken away.
  std::vector<std::string> input_names_;
};

}  // namespace parley::properties
