// SPDX-License-Identifier: Apache-2.0
//
// The `checks` sections of one protocol, with those that it inherits, after analysis.
//
// They are lowered to a MOMMIE program without transitions. Its variables are the histories of the
// protocol's methods, and each of its roles is one view of them: `Ever[c].Commit` is the variable
// `Commit` of the role `Ever` at the component c. Every other expression is a DEFINE of that
// program. A Monitor (monitor.h) keeps the variables and evaluates the expressions.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/mommie/ir.h"
#include "apps/lang/properties/ir.h"

namespace parley::checks {

using mommie::nowhere;

/// The roles of the program, in order. In the first five, variable i is Checks::histories[i].
enum class View : std::uint8_t {
  Component,  ///< Since the component last started. Status variables follow the histories.
  Ever,       ///< At the component, in the whole run.
  Member,     ///< Since the component last became a full member.
  Latest,     ///< The last value since the component started, as an Option.
  Anywhere,   ///< At any component, in the whole run. The principal operand means nothing.
  Hierarchy,  ///< The variables of HierarchySet. The principal operand means nothing.
  Interface,  ///< Declares the INPUTs and OUTPUTs. Op::Happened reads the view Component.
};
inline constexpr std::size_t history_views = 5;

enum class ComponentStatus : std::uint8_t { JoinedAfter, Generation, Joins };
enum class HierarchySet : std::uint8_t { Up, Full, Fresh };

/// A set that a monitor stores. Only the sets that some expression reads have a cell.
struct Cell {
  std::uint32_t history = 0;
  View view = View::Component;
  bool forgets = false;  ///< It drops what was lost with the last full member, for UNLESS LOSS.
};

struct History {
  std::string name{};
  /// Positions in Checks::cells by view, and then by Cell::forgets; nowhere: nothing reads it.
  std::array<std::array<std::uint32_t, 2>, history_views> cells{};
};

/// An expression that is evaluated at each call of a method, before the call is recorded.
struct Clause {
  std::uint32_t method = 0;
  /// In the program. Its parameters are the component, and then the method's.
  std::uint32_t definition = 0;
};

struct Method {
  std::string name{};
  bool is_output = false;
  std::vector<properties::Type> encoded{};  ///< The types of the arguments in a port's bytes.
  std::vector<mommie::Slot> parameters{};
  /// Holds the argument, or the record of all arguments, or 1, 2, 3, ... if there is none.
  std::uint32_t history = 0;
  std::uint32_t refused = nowhere;  ///< The history of the calls that were answered with false.

  bool takes_number() const {
    return !encoded.empty() && encoded.front().kind == properties::TypeKind::Int;
  }
};

/// `HISTORY`: the value of each clause is a set, which is added to the history.
struct Derived {
  std::uint32_t history = 0;
  std::vector<Clause> clauses{};
};

struct Invariant {
  std::string name{};
  SourceSpan span{};
  std::vector<Clause> clauses{};  ///< Empty: it is a state invariant.
  std::uint32_t state = nowhere;  ///< The definition of a state invariant.
  bool unless_loss = false;
  /// It starts with FORALL, and reads histories only at the components that this binds. So a call
  /// can change only the cases that bind the calling component.
  bool is_pointwise = false;
};

/// `WORKLOAD INPUT M AT ALL AFTER 8`: the callback is given 1, 2, 3, ...
struct Feed {
  enum class Reach : std::uint8_t { All, Some, One };
  std::uint32_t method = 0;
  Reach reach = Reach::All;
  std::uint32_t after = 0;  ///< In periods of the topology.

  /// Whether a component always gets a number from this line after it got it from `earlier`. A
  /// simulation delays an input by AFTER to 2 * (AFTER + 1) periods.
  bool follows(const Feed& earlier) const { return after > 2 * (std::uint64_t{earlier.after} + 1); }
};

/// `WORKLOAD WHEN OUTPUT ... : INPUT M(...) AT x`. The clause's value is a record of the
/// destination and the arguments. With CHOOSE, it is a map from the choices to such records.
struct Reaction {
  Clause clause{};
  std::uint32_t input = 0;  ///< The method.
  bool chooses = false;
};

/// A small hierarchy for exhaustive exploration.
struct Test {
  /// Each component may be given each of the values once after each start, at most `limit` in all.
  struct Input {
    std::uint32_t method = 0;
    std::uint32_t values = nowhere;  ///< A definition; nowhere: 1..limit.
    std::optional<std::uint32_t> limit{};
  };
  std::string name{};
  SourceSpan span{};
  std::uint32_t components = 2;  ///< COMPONENTS = n
  std::uint32_t fanout = 2;      ///< FANOUT = n
  std::uint32_t crashes = 0;     ///< CRASH <= n
  std::uint32_t restarts = 0;    ///< RESTART <= n
  std::uint32_t exclusions = 0;  ///< EXCLUDE <= n: a running component is falsely suspected.
  std::uint32_t joins = 0;       ///< JOIN <= n: components that start after the others.
  std::uint32_t backlog = 4;     ///< BACKLOG <= n: different values in flight from one sender.
  std::vector<Input> inputs{};
  std::vector<std::uint32_t> bounds{};  ///< Definitions.
  std::vector<std::string> skipped{};   ///< SKIP name: properties that the test does not check.

  bool skips(std::string_view property) const {
    return std::ranges::find(skipped, property) != skipped.end();
  }
};

/// The implicit property that every running component becomes a full member, which a TEST checks
/// if the protocol has a LEADSTO.
inline constexpr std::string_view admission_property = "admission";

struct Checks {
  /// Constant 0 is `Components`. Its properties are the LEADSTO and SOMETIMES properties.
  mommie::Program program{};
  std::vector<Method> methods{};  ///< The callbacks, and then the upcalls, in the protocol's order.
  std::uint32_t callbacks = 0;
  std::vector<History> histories{};
  std::vector<Cell> cells{};
  std::vector<Derived> derived{};
  std::vector<Invariant> invariants{};
  std::vector<Feed> feeds{};
  std::vector<Reaction> reactions{};
  std::vector<Test> tests{};
  // A monitor keeps these only if an expression reads them.
  bool reads_joined_after = false;
  bool reads_joins = false;
  bool reads_fresh = false;

  bool stalls = false;  ///< They assume a hierarchy that waits for its last full member.
  bool reads_member = false;

  /// Whether there is an invariant or a property.
  bool claims_anything() const { return !invariants.empty() || !program.properties.empty(); }
  /// nowhere: there is no such method.
  std::uint32_t method(std::string_view name) const {
    for (std::uint32_t i = 0; i < methods.size(); ++i) {
      if (methods[i].name == name) return i;
    }
    return nowhere;
  }
  /// The method of an Op::Happened.
  const Method& method_of(const mommie::Expr& event) const {
    return methods[event.index + (event.is_output ? callbacks : 0)];
  }
};

}  // namespace parley::checks
