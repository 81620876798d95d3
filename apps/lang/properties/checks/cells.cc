// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/cells.h"

#include <algorithm>
#include <set>

#include "apps/lang/mommie/walk.h"

namespace parley::checks {
namespace {

using mommie::Expr;
using mommie::Op;

/// Variables of the program.
using Reads = std::set<std::pair<View, std::uint32_t>>;

class CellAllotter {
 public:
  explicit CellAllotter(Checks& checks) : checks_(checks) {
    // A definition uses only those before it.
    for (const mommie::Definition& definition : checks.program.definitions) {
      reads_.push_back(reads_of(definition.value));
    }
  }

  void run() {
    for (Invariant& invariant : checks_.invariants) {
      for (const Clause& clause : invariant.clauses) {
        allot(reads_[clause.definition], false);
        if (invariant.unless_loss) allot(reads_[clause.definition], true);
      }
      if (invariant.state == nowhere) continue;
      allot(reads_[invariant.state], false);
      invariant.is_pointwise = is_pointwise(checks_.program.definitions[invariant.state]);
    }
    for (const mommie::Property& property : checks_.program.properties) {
      for (const Expr& part : property.parts) allot(reads_of(part), false);
    }
    for (const Derived& derived : checks_.derived) {
      for (const Clause& clause : derived.clauses) allot(reads_[clause.definition], false);
    }
    for (const Reaction& reaction : checks_.reactions) {
      allot(reads_[reaction.clause.definition], false);
    }
    for (const Test& test : checks_.tests) {
      for (const std::uint32_t bound : test.bounds) allot(reads_[bound], false);
      for (const Test::Input& input : test.inputs) {
        if (input.values != nowhere) allot(reads_[input.values], false);
      }
    }
  }

 private:
  Reads reads_of(const Expr& whole) const {
    Reads reads;
    mommie::for_each_expression(whole, [&](const Expr& part) {
      if (part.op == Op::VariableOf) reads.emplace(static_cast<View>(part.role), part.index);
      if (part.op == Op::Happened) reads.emplace(View::Component, checks_.method_of(part).history);
      if (part.op == Op::Definition) {
        reads.insert(reads_[part.index].begin(), reads_[part.index].end());
      }
    });
    return reads;
  }

  void allot(const Reads& reads, bool after_loss) {
    for (const auto& [view, variable] : reads) {
      if (view == View::Hierarchy) {
        checks_.reads_fresh |= static_cast<HierarchySet>(variable) == HierarchySet::Fresh;
        continue;
      }
      if (variable >= checks_.histories.size()) {
        const auto status = static_cast<ComponentStatus>(variable - checks_.histories.size());
        checks_.reads_joined_after |= status == ComponentStatus::JoinedAfter;
        checks_.reads_joins |= status == ComponentStatus::Joins;
        continue;
      }
      checks_.reads_member |= view == View::Member;
      const bool forgets = after_loss && view != View::Component && view != View::Latest;
      std::uint32_t& cell =
          checks_.histories[variable].cells[static_cast<std::size_t>(view)][forgets ? 1 : 0];
      if (cell != nowhere) continue;
      cell = static_cast<std::uint32_t>(checks_.cells.size());
      checks_.cells.push_back({variable, view, forgets});
    }
  }

  /// Whether a call can change what is read, apart from the membership.
  static bool depends_on_calls(const Reads& reads) {
    return std::ranges::any_of(reads, [](const auto& read) {
      return read.first != View::Hierarchy ||
             static_cast<HierarchySet>(read.second) == HierarchySet::Fresh;
    });
  }

  bool is_pointwise(const mommie::Definition& definition) const {
    std::set<std::uint32_t> bound;
    for (const Expr* part = &definition.value; part->op == Op::ForAll;
         part = &part->operands.front()) {
      for (const mommie::Binding& binding : part->binders) {
        if (definition.frame[binding.slot].type.kind != mommie::TypeKind::Principal) continue;
        if (depends_on_calls(reads_of(binding.value.front()))) return false;
        bound.insert(binding.slot);
      }
    }
    bool is_local = !bound.empty();
    mommie::for_each_expression(definition.value, [&](const Expr& part) {
      if (part.op == Op::Definition && depends_on_calls(reads_[part.index])) is_local = false;
      if (part.op != Op::VariableOf && part.op != Op::Happened) return;
      const Expr& who = part.operands.front();
      const bool is_shared =
          part.op == Op::VariableOf && (static_cast<View>(part.role) == View::Anywhere ||
                                        part.index >= checks_.histories.size());
      if (is_shared || who.op != Op::Local || !bound.contains(who.index)) is_local = false;
    });
    return is_local;
  }

  Checks& checks_;
  std::vector<Reads> reads_{};  ///< By definition.
};

}  // namespace

void allot_cells(Checks& checks) {
  CellAllotter{checks}.run();
}

}  // namespace parley::checks
