// SPDX-License-Identifier: Apache-2.0
//
// The class that a protocol becomes: typed properties, what flows bring, and a function for each
// rule and binding. For the cpp*.cc files only.
#pragma once

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/properties/cpp/cpp_block.h"
#include "apps/lang/properties/files.h"
#include "apps/text/diagnostics.h"

namespace parley::properties {

class CppAgent {
 public:
  /// All outlive it. `outside`: of the classes of all protocols.
  CppAgent(const Protocol& protocol, const std::vector<SourceText>& files, CppScope& outside)
      : protocol_(protocol),
        files_(files),
        records_(protocol),
        names_(protocol, records_, outside) {}

  CppText write() const;
  const std::string& type() const { return names_.type; }

 private:
  // What the protocol is, and what it says (cpp_agent.cc).
  void describe(CppText& out) const;
  void contribution(CppText& out) const;
  void announcement(CppText& out) const;
  void constructor(CppText& out) const;
  void members(CppText& out) const;
  void contribute(CppText& out) const;
  void learn(CppText& out) const;
  void take(CppText& out) const;
  void take_flow(std::uint32_t flow, CppText& checks, CppText& takes) const;
  void note_given(CppText& out) const;
  void announce(CppText& out) const;
  void keep(CppText& out) const;
  void encode(CppText& out) const;
  /// What an announcement has: properties, then what is shared.
  std::string announced() const;

  // Rules (cpp_rules.cc).
  void settle(CppText& out) const;
  void run(EntityKind kind, CppText& out) const;
  void run_stage(const Stage& stage, EntityKind kind, CppText& out) const;
  void rule(std::uint32_t number, CppText& out) const;
  void open_loop(const Rule& rule, const Binder& binder, const std::string& name, CppScope& scope,
                 CppBlock& block) const;
  void condition(const Condition& condition, bool is_last, CppScope& scope, CppText& out) const;
  void conditions(CppText& out) const;

  // Bindings (cpp_bindings.cc).
  void start(CppText& out) const;
  void inputs(CppText& out) const;
  void input_case(std::uint32_t callback, CppText& out) const;
  void binding(std::uint32_t number, CppText& out) const;
  /// What runs the bindings of a property.
  void tell(std::uint32_t property, CppText& out) const;
  void tell_binding(std::uint32_t number, CppText& out) const;
  /// Whether a binding of the property writes others.
  bool is_writer(std::uint32_t property) const;

  /// `line 12`, or `line 12 of cleanup.pf`
  std::string line_of(const SourceSpan& span) const;
  /// `/// R1, line 12: Stable := ...`
  void remark(const std::string& name, const SourceSpan& span, CppText& out) const;

  const Protocol& protocol_;
  const std::vector<SourceText>& files_;
  Records records_;
  CppNames names_;
};

}  // namespace parley::properties
