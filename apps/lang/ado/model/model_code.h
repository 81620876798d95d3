// SPDX-License-Identifier: Apache-2.0
//
// Writes MOMMIE expressions and transition bodies directly in the IR, and copies the bodies of
// methods and procedures into them. Nothing here checks types.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "apps/lang/mommie/ir.h"

namespace parley::ado::model {

using mommie::Expr;
using mommie::Op;
using mommie::Type;
using mommie::TypeKind;
using Exprs = std::vector<Expr>;

inline Type set_of(const Type& member) {
  return {.kind = TypeKind::Set, .arguments = {member}};
}
inline Type seq_of(const Type& member) {
  return {.kind = TypeKind::Seq, .arguments = {member}};
}

Expr operation(Op op, Type type, Exprs operands);
Expr literal(const Type& type, std::int64_t value);
Expr boolean(bool value);
Expr integer(std::size_t value);
Expr bytes(std::string_view text);

Expr equal(Expr left, Expr right);
Expr differ(Expr left, Expr right);
Expr less(Expr left, Expr right);
Expr negation(Expr condition);
Expr all_of(Exprs conditions);
Expr any_of(Exprs conditions);
Expr one_of(const Expr& value, const Exprs& candidates);
Expr conditional(Expr condition, Expr then, Expr otherwise);
Expr successor(Expr number);
Expr predecessor(Expr number);
Expr size_of(Expr collection);
Expr is_empty(Expr collection);
Expr element(Expr sequence, Expr position);
Expr with_member(Expr set, Expr member);
/// `{member : bound IN set, condition}`, where `bound` is a local.
Expr comprehension(const Expr& bound, Expr set, Expr member, Expr condition = boolean(true));

/// Makes and reads the records of a program that is being built.
class Records {
 public:
  explicit Records(mommie::Program& program) : program_(program) {}

  /// Fields with equal names are numbered.
  Type declare(std::string name, const mommie::Frame& fields);
  Expr make(const Type& type, Exprs fields) const;
  Expr field(const Expr& record, std::size_t index) const;
  Exprs fields(const Expr& record) const;
  /// A copy of the record with these fields replaced.
  Expr changed(const Expr& record, const std::map<std::size_t, Expr>& changes) const;
  Expr least(const Type& type) const;
  /// The same value. It is undefined if it has a number outside of the ranges of `type`.
  Expr fitted(const Type& type, Expr value);

 private:
  mommie::Program& program_;
};

/// Appends the slot under a name that the frame does not have yet, and returns its position.
std::uint32_t add_slot(mommie::Frame& frame, mommie::Slot slot);

/// The body of one transition.
class Code {
 public:
  using Block = std::function<void()>;
  using OnOutput = std::function<void(std::uint32_t output, Exprs values)>;

  /// Both outlive it.
  Code(Records& records, mommie::Transition& transition)
      : records_(records),
        frame_(transition.frame),
        guards_(transition.guards),
        block_(&transition.body) {}

  const Records& records() const { return records_; }

  /// Adds a guard, which is evaluated before the body.
  void require(Expr condition) { guards_.push_back(std::move(condition)); }

  /// A local that a comprehension or a loop binds.
  Expr bound(const std::string& name, const Type& type);
  Expr let(const std::string& name, Expr value);
  Expr let(const mommie::Slot& slot, Expr value);
  Expr choose(const std::string& name, Expr set);
  /// `target` is a local or a variable.
  void assign(const Expr& target, Expr value);
  void output(std::uint32_t output, Exprs values);
  void when(Expr condition, const Block& then, const Block& otherwise = {});
  void each(const Expr& bound, Expr collection, const Block& body);

  /// Appends the body of a transition of `role`. The locals `variables` take the place of the
  /// role's variables, and `on_output` writes what takes the place of each OUTPUT.
  void include(const mommie::Role& role, std::uint32_t transition, const Exprs& arguments,
               const Exprs& variables, const OnOutput& on_output);

 private:
  struct Included;

  std::vector<mommie::Statement> nested(const Block& block);
  void copy(const std::vector<mommie::Statement>& block, Included& from);
  void copy(const mommie::Statement& statement, Included& from);
  Expr copy(Expr expression, Included& from);
  void rename(Expr& expression, Included& from);

  Records& records_;
  mommie::Frame& frame_;
  Exprs& guards_;
  std::vector<mommie::Statement>* block_;
};

}  // namespace parley::ado::model
