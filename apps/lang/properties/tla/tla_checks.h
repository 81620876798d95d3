// SPDX-License-Identifier: Apache-2.0
//
// The checks of a protocol in TLA+. For the tla*.cc files only.
//
// A step of a component leaves its calls in `has[c].calls`. Before anything else happens, Observe
// steps move them one by one into the histories. An invariant about a call is thus an ordinary
// invariant about the call at the head of that queue. The specification loses no group, so the
// histories that UNLESS LOSS reads equal the plain ones and are left out.
#pragma once

#include <map>

#include "apps/lang/mommie/tla/tla.h"
#include "apps/lang/properties/checks/checks.h"
#include "apps/lang/properties/tla/tla_module.h"

namespace parley::properties {

class TlaChecks {
 public:
  /// Precondition: the protocol has checks, and its own module has been written.
  explicit TlaChecks(TlaModule& base);

  /// The module of the expressions, and the module that checks them.
  std::vector<tla::File> modules();
  /// A module and its configurations for each TEST, or for a default one if there is none.
  std::vector<tla::File> instances();

 private:
  // Histories (tla_histories.cc).
  std::string histories();
  std::string view(checks::View view);
  std::string cell_name(std::uint32_t cell) const;
  void record(NamedTerms& changes, std::uint32_t history, const Term& members, const Term& latest);
  void record_call(NamedTerms& changes, std::uint32_t method, bool refused);
  Term recorded(std::uint32_t method, bool refused);
  std::string observe();
  Term forgotten();
  /// The arguments of the call `event`, as the expressions of the checks represent them.
  Terms arguments_of(std::uint32_t method) const;
  Term evaluated(const checks::Clause& clause);
  /// A callback with the arguments that a member of its history stands for.
  Terms event_of(std::uint32_t method, const Term& member) const;

  // Steps and properties (tla_checks.cc).
  std::string give();
  std::string steps();
  std::string fairness();
  std::string invariants();
  std::string property(std::uint32_t number);
  NamedTerms binders_of(const mommie::Property& property);
  Term values_of(const mommie::Type& type);
  Term applied_part(std::uint32_t property, std::size_t part, const NamedTerms& binders);

  // TESTs (tla_tests.cc).
  std::vector<tla::File> instance(const checks::Test& test, const std::string& module,
                                  const std::string& bound);
  std::string members_of(const checks::Test& test, std::vector<std::string>& entities);
  std::string inputs_of(const checks::Test& test);

  /// Replaces each `$word` by a name like it that the protocol's module does not use.
  std::string named(std::string_view text);
  std::string defined(std::string_view head, const Term& value) {
    return base_.defined(named(head), value);
  }
  std::string definition(std::uint32_t number) {
    return named("$Expression!") + library_.definitions[number];
  }

  TlaModule& base_;
  const checks::Checks& checks_;
  std::string module_;
  mommie::TlaLibrary library_;
  std::vector<std::string> invariant_names_{};
  std::vector<std::string> property_names_{};
  std::map<std::string, std::string, std::less<>> names_{};
};

}  // namespace parley::properties
