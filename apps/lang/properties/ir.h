// SPDX-License-Identifier: Apache-2.0
//
// A protocol over properties that is known to be sound: bases are merged into it, every name
// is looked up, every expression has a type, and the rules of each kind of entity stand in the
// order in which they run. Interpreter and the emitters of C++ and TLA+ read this and nothing
// before it. It is a value, and is never changed after analyze() made it.
//
// Names are numbers here: positions in the tables of Protocol. What is bound by triggers,
// foreach and free indexes lives in the slots of a frame.
//
// Every value may be undefined. Operators are undefined where an operand is, except Defined and
// the branch of If that is not taken. To update with an undefined value changes nothing. To
// update an undefined property assigns, but Remove, Intersect, Without, Minus and Times leave it
// undefined: what is not known cannot become less.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/text/diagnostics.h"
#include "core/api/agent.h"
#include "core/base/duration.h"
#include "plugins/kit/agent/agent_values.h"

namespace parley::checks {
struct Checks;
}

namespace parley::properties {

enum class TypeKind : std::uint8_t {
  Unknown,  ///< Of what was reported, and of `undefined`.
  Bool,
  Int,      ///< 64 bits without sign; arithmetic stops at 0 and at the greatest.
  IntSet,   ///< IntegerSet: known up to some number.
  Address,  ///< EntityId of a component.
  AddressSet,
  String,
  Pair,  ///< Ordered lexicographically. arguments: first, second
};

struct Type {
  TypeKind kind = TypeKind::Unknown;
  std::vector<Type> arguments{};
  friend bool operator==(const Type&, const Type&) = default;
};

/// A set of EntityKind.
struct Kinds {
  std::uint8_t bits = 0;
  constexpr bool has(EntityKind kind) const {
    return (bits >> static_cast<unsigned>(kind) & 1U) != 0;
  }
  constexpr void add(EntityKind kind) {
    bits = static_cast<std::uint8_t>(bits | 1U << static_cast<unsigned>(kind));
  }
  friend constexpr bool operator==(Kinds, Kinds) = default;
};
inline constexpr std::size_t kinds_count = 3;

enum class FlowKind : std::uint8_t {
  Children,  ///< Members contribute; read by their entity.
  Group,     ///< The same fold, announced; read by the members.
  Peer,      ///< Members contribute; the table by seat is announced, and read by the members.
  Peers,     ///< The same table; a reader gets the fold of all others.
  Parent,    ///< The entity announces; read by its members.
};

/// A property on its way between an entity and its members. All flows of a protocol are sampled
/// at one instant, and taken over together. Of an indexed property the whole table travels, and
/// is folded entry by entry.
struct Flow {
  FlowKind kind = FlowKind::Children;
  SourceSpan span{};           ///< Where it is read first.
  std::uint32_t property = 0;  ///< Of who contributes or announces.
  Fold fold = Fold::None;      ///< None: Peer, and Parent without `erase`.
  Mono mono = Mono::None;
  /// Every full member must have contributed a defined value; else the round changes nothing.
  bool all = false;
  bool strict = false;  ///< Candidates do not contribute.
  /// Intersect, Min, And: the best value that more than half of the full members support. Other
  /// folds: of whoever contributed, if these are more than half.
  bool quorum = false;
  /// Parent: each element goes to one member, which takes it away from the entity. The value is
  /// what was taken and, where there are members, not yet taken on by them.
  bool erase = false;
  Kinds readers{};
};

enum class Surrounding : std::uint8_t { Epoch, View, Self, Peers, Size, Now };

enum class Op : std::uint8_t {
  Number,  ///< number
  Bool,    ///< number: 0 or 1
  Text,    ///< text
  Undefined,
  FullSet,      ///< All integers.
  Slot,         ///< index
  Property,     ///< index; operands: its indexes. Of the entity where it is evaluated.
  Flow,         ///< index; operands: of Peer the peer's address, then the property's indexes
  Surrounding,  ///< index. Now counts ticks.
  Ask,          ///< index: an upcall that returns bool; operands: arguments. Only in bindings.
  Set,          ///< operands: members; of an IntSet also Range
  Range,        ///< first, last, both in it; empty if last < first
  Pair,
  Not,
  And,
  Or,
  Equal,
  Less,
  AtMost,
  In,  ///< member, set
  SubsetEq,
  Union,
  Intersect,
  Without,
  Plus,
  Minus,
  Times,
  Divide,      ///< Undefined for 0.
  If,          ///< condition, then, otherwise
  Defined,     ///< Of one operand; itself always defined.
  Delay,       ///< operands[0], seen through Protocol::delays[index]
  Card,        ///< card(set)
  Contiguous,  ///< maxcontig(set, from): IntegerSet::contiguous_from
  Below,       ///< below(k): 1..k
  Above,       ///< above(set, k): its members greater than k
  First,       ///< fst(pair)
  Second,      ///< snd(pair)
  Whole,       ///< whole(set): IntegerSet::is_whole
};

struct Expr {
  Op op = Op::Undefined;
  Type type{};
  SourceSpan span{};
  std::uint32_t index = 0;
  std::uint64_t number = 0;
  std::string text{};
  std::vector<Expr> operands{};
};

/// [delay]. Of a set: each element is seen once it has been in the set for so long, and is gone
/// when it goes. Other values: the last that stayed for so long. One of the two is zero.
struct Delay {
  std::uint32_t rounds = 0;
  Duration time{};
  Type type{};                ///< Of what is seen.
  std::vector<Type> slots{};  ///< Of the rule's frame: each of its values has its own past.
};

struct Slot {
  std::string name;
  Type type{};
};
using Frame = std::vector<Slot>;

/// Over what a rule's free index runs.
enum class Domain : std::uint8_t {
  Siblings,  ///< All but the entity itself.
  Views,     ///< The present one, and those for which the rule's properties have entries.
  Keys,      ///< For which what the rule reads has entries.
};

/// Entries that a free index has its values from.
struct IndexSource {
  bool of_flow = false;
  std::uint32_t index = 0;     ///< Of the property or flow.
  std::uint32_t position = 0;  ///< Among the indexes of the property.
  friend auto operator<=>(const IndexSource&, const IndexSource&) = default;
};

struct Binder {
  std::uint32_t slot = 0;
  Domain domain = Domain::Siblings;
  std::vector<IndexSource> sources{};  ///< Of Siblings none.
};

/// `property[indexes] op value`, for all values of its binders.
struct Rule {
  std::string name;  ///< Its label, or `line 12`; unique in the protocol.
  SourceSpan span{};
  Kinds kinds{};
  std::uint32_t property = 0;
  std::vector<Expr> indexes{};
  /// A rule that takes with [erase] merges by its flow's fold, and is never an Assign.
  UpdateOp op = UpdateOp::Assign;
  Mono mono = Mono::None;  ///< The target's value against the one before.
  bool once = false;       ///< The first defined value stays, for each index.
  bool strict = false;     ///< Not while the entity is a candidate.
  bool bootstrap = false;  ///< Only while the entity is a candidate.
  Expr value{};
  /// [erase]: which elements this entity may take: those that it can do something about. None: all.
  std::optional<Expr> takes{};
  std::vector<Binder> binders{};
  Frame frame{};
};

/// What must hold before a candidate becomes a full member.
struct Condition {
  SourceSpan span{};
  Kinds kinds{};  ///< Never Root.
  Expr value{};
};

enum class TriggerKind : std::uint8_t {
  Initialization,
  Callback,  ///< index: callback; slots: its parameters
  Added,     ///< index: property; slots: its indexes, then the set of what is new in it
  Removed,   ///< The same with what is gone.
  Assigned,  ///< slots: its indexes, the value before if `old`, the new value
};

enum class ActionKind : std::uint8_t {
  Update,    ///< index: property; indexes, op, values[0]
  Call,      ///< index: upcall; values: arguments
  CallEach,  ///< index: upcall of one parameter; values[0]: an IntSet. Application::call_each
  If,        ///< values[0], body, otherwise
  ForEach,   ///< index: slot; values[0]: a set; body
};

struct Action {
  ActionKind kind = ActionKind::Update;
  SourceSpan span{};
  std::uint32_t index = 0;
  UpdateOp op = UpdateOp::Assign;
  std::vector<Expr> indexes{};
  std::vector<Expr> values{};
  std::vector<Action> body{};
  std::vector<Action> otherwise{};
};

/// What happens at components, between a protocol and its application.
struct Binding {
  SourceSpan span{};
  TriggerKind trigger = TriggerKind::Initialization;
  std::uint32_t index = 0;
  bool old = false;
  std::vector<std::uint32_t> slots{};
  std::vector<Action> body{};
  Frame frame{};
};

struct Method {
  std::string name;
  SourceSpan span{};
  bool returns_bool = false;  ///< Upcalls only.
  std::vector<Slot> parameters{};
};

struct Property {
  std::string name;
  SourceSpan span{};
  Type type{};                  ///< Of one entry.
  std::vector<Type> indexes{};  ///< None: one value. Those of a map<k, v> are here as well.
  /// Of a component, over literals; elsewhere it starts undefined. Sets of components begin empty.
  std::optional<Expr> first{};
  Kinds kinds{};                           ///< Where it is read or written at all.
  std::optional<std::uint32_t> by_view{};  ///< This index is a View: old ones go (agent_memory.h).
  bool durable = false;                    ///< What a component has of it outlives its crash.
  bool stalls = false;                     ///< [durable(stall)]
  bool revocable = false;                  ///< It is meant to decrease, which silences P0501.
};

/// Properties that settle together: one, or several that depend on each other at once.
struct Stage {
  /// Assignments, then what increases, then what decreases.
  std::vector<std::uint32_t> rules{};
  bool repeats = false;  ///< Until nothing changes: all rules accumulate, so this ends.
  /// Their bindings run after the rules, and see the net change.
  std::vector<std::uint32_t> properties{};
};

struct Protocol {
  std::string name;
  SourceSpan span{};
  bool is_base = false;  ///< Of another one in its source, which runs in its place.
  std::vector<Method> callbacks{};
  std::vector<Method> upcalls{};
  std::vector<Property> properties{};
  std::vector<Flow> flows{};
  std::vector<Delay> delays{};
  std::vector<Rule> rules{};
  std::vector<Binding> bindings{};
  std::vector<Condition> conditions{};
  /// By EntityKind. Whatever changed, one pass through the stages settles it.
  std::array<std::vector<Stage>, kinds_count> stages{};
  /// Null: it has no `checks` section. They affect neither a running node nor the fingerprint.
  std::shared_ptr<const checks::Checks> checks{};

  /// Whether its hierarchy waits for the last full member instead of going on without it.
  bool stalls() const { return std::ranges::any_of(properties, &Property::stalls); }
};

/// A source: several protocols, of which those run that are no bases.
struct Unit {
  std::vector<Protocol> protocols{};
};

}  // namespace parley::properties
