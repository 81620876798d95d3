// SPDX-License-Identifier: Apache-2.0
//
// A role as a class over plugins/kit/role/compiled_role.h. For the cpp*.cc files only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/mommie/cpp/cpp_expressions.h"
#include "apps/lang/mommie/plan.h"
#include "apps/lang/mommie/uses.h"

namespace parley::mommie {

class CppRole {
 public:
  /// `source`: what errors in BODY CPP call the program's file.
  CppRole(const Program& program, const CppNames& names, std::uint32_t role, std::string source);

  /// The class, and in front of it what it points to.
  CppText write();

 private:
  // What there is (cpp_role.cc).
  void write_notes();
  void write_inputs();
  void write_timer_keys();
  void write_named_principals();
  void write_key();
  void write_shape();
  void write_definitions();
  void write_events();
  void write_forgetting();
  void write_variables();
  void write_declarations();

  // Patterns and bindings (cpp_matches.cc).
  void write_admits();
  void write_enough();
  void write_agreements();
  void write_group_keys();
  void write_index_keys();
  void write_binding_keys();
  void write_until();
  void write_quorums(std::uint16_t transition);
  void write_conditions();
  std::string known(const Expr& expression, const CppExpressions& in) const;
  std::string matches(const Pattern& pattern, const CppExpressions& in) const;
  std::string enough(const Pattern& pattern, const CppExpressions& in,
                     const std::string& issuers) const;
  std::vector<Expr> unsought(const Pattern& pattern) const;
  /// What is bound outside of the key's expressions.
  std::set<std::uint32_t> slots_of(const KeyPlan& key) const;

  // Proofs (cpp_proofs.cc).
  void write_proofs();
  void write_proves();

  // Bodies (cpp_bodies.cc).
  void write_bodies();
  void write_body(std::uint16_t transition);
  void block(const std::vector<Statement>& block, const CppExpressions& in, CppText& out);
  void statement(const Statement& statement, const CppExpressions& in, bool used, CppText& out);
  std::string let(const Statement& statement, const CppExpressions& in, bool used) const;
  /// `target` is a variable or an updated local, and `type` is what its value must fit.
  void assign(const Statement& statement, const Expr& target, const Type& type,
              const CppExpressions& in, CppText& out);
  std::string timer(const Statement& statement, const CppExpressions& in) const;
  /// Whether the program has a condition transition, which must not be woken without a change. It
  /// may belong to another role on the same node.
  bool reports_exact_changes() const;
  std::string publish(const Statement& statement, const CppExpressions& in) const;
  std::string forget(const Statement& statement, const CppExpressions& in) const;

  CppExpressions expressions(const Frame& frame, std::set<std::uint32_t> updated = {}) const;
  /// The body behind the names that it uses: out of the matches `from`, without those of one
  /// clause.
  CppText unpacked(std::uint16_t transition, const CppExpressions& in, const CppText& body,
                   const std::string& from = "match", const Pattern* but = nullptr) const;
  /// The same with the names of one pattern alone, out of one match.
  CppText unpacked(const Pattern& pattern, const CppExpressions& in, const std::string& from,
                   const CppText& body) const;

  const Program& program_;
  const CppNames& names_;
  const Role& role_;
  const CppNames::RoleNames& own_;
  std::uint32_t number_;
  std::string source_;
  UsesOf uses_of_;
  RolePlan plan_;
  CppText out_;
};

}  // namespace parley::mommie
