// SPDX-License-Identifier: Apache-2.0
//
// Small random programs over tiny records, as roles that the engine can run. Whatever a
// transition may ask of the pool occurs: single issuers and quorums, ANY, joins by fields and
// by issuers, keys that wait for a variable, KNOWN and UNLESS KNOWN, inputs, CHOOSE, FORGET.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/role.h"
#include "core/base/prng.h"

namespace parley::testing {

inline constexpr std::uint32_t principals_count = 3;  // ME is 0.
inline constexpr std::uint8_t types_count = 2;
inline constexpr std::uint8_t values_count = 3;  // Of a field, and of a variable.
inline constexpr std::uint8_t fields_count = 2;
inline constexpr std::uint8_t issuer_field = fields_count;
inline constexpr std::uint8_t variables_count = 3;

struct TinyRecord final : Record {
  std::array<std::uint8_t, fields_count> fields{};
};

/// A field of a clause, or its single issuer.
struct Place {
  std::uint8_t clause = 0;
  std::uint8_t field = 0;
};

struct RandomPattern {
  std::uint8_t type = 0;
  PrincipalSet among{};
  std::uint8_t quorum = 0;              ///< 0: any one of them.
  std::optional<std::uint8_t> any{};    ///< `field == ANY`; of a quorum.
  std::optional<std::uint8_t> first{};  ///< The first field has this value.
};

/// KNOWN, or not, of a pattern whose first field is a variable.
struct Sight {
  std::uint16_t index = 0;
  std::uint8_t variable = 0;
  bool absent = false;
};

struct RandomTransition {
  bool has_input = false;
  std::vector<std::uint16_t> patterns{};
  std::vector<std::pair<Place, Place>> equal{};
  std::optional<std::pair<Place, std::uint8_t>> waits{};    ///< place == variable
  std::optional<std::pair<Place, std::uint8_t>> at_most{};  ///< place <= variable
  std::optional<Sight> sees{};
  std::optional<Sight> counts{};            ///< The body adds how many there are to a variable,
  std::optional<Place> copies{};            ///< or this, or 1,
  bool chooses = false;                     ///< and something chosen.
  std::uint8_t writes = 0;                  ///< That variable.
  std::optional<std::uint8_t> publishes{};  ///< A record of the variables.
  std::optional<std::uint8_t> forgets{};    ///< A type, below a variable.

  struct Step {
    std::uint8_t clause = 0;
    std::uint16_t index = 0;
    std::vector<Place> sought{};
  };
  std::vector<std::vector<Step>> steps{};  ///< By the clause that begins.
};

class RandomProgram {
 public:
  struct Index {
    std::uint16_t pattern = 0;
    std::vector<std::uint8_t> fields{};
  };
  std::vector<RandomPattern> patterns{};
  std::vector<Index> indexes{};
  std::vector<RandomTransition> transitions{};
  bool forgets = false;
  RoleShape shape{};

  RandomProgram(Prng& random, bool with_forget) : forgets(with_forget), random_(random) {
    for (int i = 0; i < 5; ++i) patterns.push_back(pattern());
    for (int i = 0; i < 5; ++i) transitions.push_back(transition());
    for (RandomTransition& one : transitions) plan(one);
    make_shape();
  }

 private:
  std::uint8_t below(std::uint64_t bound) {
    return static_cast<std::uint8_t>(random_.below(bound));
  }
  bool one_in(std::uint64_t count) { return random_.below(count) == 0; }

  RandomPattern pattern() {
    RandomPattern made{.type = below(types_count)};
    while (made.among.size() < 2) made.among.insert(PrincipalId{below(principals_count)});
    if (one_in(2)) made.quorum = static_cast<std::uint8_t>(1 + below(2));
    if (made.quorum > 0 && one_in(2)) made.any = below(fields_count);
    if (made.any != 0 && one_in(4)) made.first = below(values_count);
    return made;
  }

  RandomTransition transition() {
    RandomTransition made{.has_input = one_in(4), .writes = below(variables_count)};
    const std::size_t clauses = 1 + random_.below(one_in(4) ? 3 : 2);
    for (std::size_t i = 0; i < clauses; ++i) {
      made.patterns.push_back(static_cast<std::uint16_t>(random_.below(patterns.size())));
    }
    for (std::uint8_t i = 1; i < clauses; ++i) {
      if (!one_in(4)) made.equal.emplace_back(place(made, below(i)), place(made, i));
    }
    const auto some_clause = [&] { return below(clauses); };
    if (one_in(3)) made.waits = {place(made, some_clause()), below(variables_count)};
    if (one_in(4)) made.at_most = {place(made, some_clause()), below(variables_count)};
    if (one_in(4)) made.sees = sight();
    if (one_in(4)) made.counts = sight();
    if (one_in(2)) made.copies = place(made, some_clause());
    made.chooses = one_in(6);
    if (one_in(3)) made.publishes = below(types_count);
    if (forgets && one_in(3)) made.forgets = below(types_count);
    return made;
  }

  /// A place that has one value in a match of the clause.
  Place place(const RandomTransition& transition, std::uint8_t clause) {
    const bool is_event = transition.has_input && clause == 0;
    const RandomPattern& of = patterns[transition.patterns[clause]];
    const bool has_issuer = is_event || of.quorum == 0;
    for (;;) {
      const std::uint8_t field = below(has_issuer ? fields_count + 1 : fields_count);
      if (is_event || of.any != field) return {clause, field};
    }
  }

  /// A program must not forget what it wants to see absent.
  Sight sight() {
    auto pattern = static_cast<std::uint16_t>(random_.below(patterns.size()));
    while (patterns[pattern].any == 0) pattern = below(patterns.size());
    return {index({pattern, {0}}), below(variables_count), !forgets && one_in(2)};
  }

  std::uint16_t index(Index wanted) {
    indexes.push_back(std::move(wanted));
    return static_cast<std::uint16_t>(indexes.size() - 1);
  }

  /// Effect: the transition has the steps that complete its bindings.
  void plan(RandomTransition& transition) {
    for (std::uint8_t begun_by = 0; begun_by < transition.patterns.size(); ++begun_by) {
      std::vector<RandomTransition::Step>& steps = transition.steps.emplace_back();
      if (transition.has_input && begun_by > 0) continue;
      std::vector<bool> bound(transition.patterns.size());
      bound[begun_by] = true;
      for (std::uint8_t clause = 0; clause < transition.patterns.size(); ++clause) {
        if (bound[clause]) continue;
        Index wanted{transition.patterns[clause], {}};
        std::vector<Place> sought;
        for (auto [left, right] : transition.equal) {
          if (left.clause == clause) std::swap(left, right);
          if (right.clause != clause || !bound[left.clause]) continue;
          wanted.fields.push_back(right.field);
          sought.push_back(left);
        }
        bound[clause] = true;
        steps.push_back({clause, index(std::move(wanted)), std::move(sought)});
      }
    }
  }

  void make_shape() {
    for (const RandomPattern& one : patterns) {
      shape.patterns.push_back({.type = StatementType{one.type},
                                .merges = one.quorum > 0,
                                .groups = one.any.has_value()});
    }
    for (const Index& one : indexes) shape.indexes.push_back({one.pattern});
    for (std::uint16_t t = 0; t < transitions.size(); ++t) {
      const RandomTransition& one = transitions[t];
      TransitionShape& made = shape.transitions.emplace_back();
      made.trigger = one.has_input ? TriggerKind::Submit : TriggerKind::Statements;
      if (one.has_input) made.port = PortId{t};
      made.patterns = one.patterns;
      for (const auto& steps : one.steps) {
        std::vector<JoinStep>& joins = made.joins.emplace_back();
        for (const auto& step : steps) joins.push_back({step.clause, step.index});
      }
      for (const auto* condition : {&one.waits, &one.at_most}) {
        if (*condition) made.reads |= std::uint64_t{1} << (*condition)->second;
      }
      if (one.sees) {
        made.reads |= std::uint64_t{1} << one.sees->variable;
        made.watches.push_back(indexes[one.sees->index].pattern);
      }
      made.waits_on_key = one.waits.has_value();
      made.chooses = one.chooses;
    }
  }

  Prng& random_;
};

/// Runs a RandomProgram. It tells every firing as an Output, whose port is the transition.
class RandomRole final : public Role {
 public:
  explicit RandomRole(const RandomProgram& program) : program_(&program) {}

  const RoleShape& shape() const override { return program_->shape; }

  SharedRecord decode(StatementType type, ByteView record) const override {
    if (type.value >= types_count || record.size() != fields_count) return nullptr;
    auto decoded = std::make_shared<TinyRecord>();
    std::copy(record.begin(), record.end(), decoded->fields.begin());
    return decoded;
  }
  SharedRecord decode_input(PortId port, ByteView arguments) const override {
    const bool known =
        port.value < program_->transitions.size() && program_->transitions[port.value].has_input;
    return known ? decode(StatementType{0}, arguments) : nullptr;
  }
  std::optional<RecordKey> key(StatementType type, PrincipalId issuer,
                               const Record& record) const override {
    if (!program_->forgets) return std::nullopt;
    return RecordKey{prefix(type, issuer), fields_of(record)[0]};
  }

  bool admits(std::uint16_t pattern, PrincipalId issuer, const Record& record) const override {
    const RandomPattern& of = program_->patterns[pattern];
    return of.among.contains(issuer) && (!of.first || fields_of(record)[0] == *of.first);
  }
  bool enough(std::uint16_t pattern, const PrincipalSet& issuers) const override {
    return issuers.size() >= program_->patterns[pattern].quorum;
  }
  void group_key(std::uint16_t pattern, const Record& record, Bytes& out) const override {
    for (std::uint8_t field = 0; field < fields_count; ++field) {
      if (program_->patterns[pattern].any != field) out.push_back(fields_of(record)[field]);
    }
  }
  void index_key(std::uint16_t index, PrincipalId issuer, const Record& record,
                 Bytes& out) const override {
    for (const std::uint8_t field : program_->indexes[index].fields) {
      out.push_back(value({PrincipalSet{issuer}, fields_of(record)}, field));
    }
  }

  void probe_key(std::uint16_t transition, std::uint16_t begun_by, std::uint16_t step,
                 Binding partial, Bytes& out) const override {
    for (const Place place : program_->transitions[transition].steps[begun_by][step].sought) {
      out.push_back(value(partial, place));
    }
  }
  void waiting_key(std::uint16_t transition, Binding binding, Bytes& out) const override {
    out.push_back(value(binding, program_->transitions[transition].waits->first));
  }
  void current_key(std::uint16_t transition, Bytes& out) const override {
    out.push_back(variables_[program_->transitions[transition].waits->second]);
  }
  bool enabled(std::uint16_t transition, Binding binding, const Pool& pool) const override {
    const RandomTransition& of = program_->transitions[transition];
    if (of.at_most && value(binding, of.at_most->first) > variables_[of.at_most->second]) {
      return false;
    }
    return !of.sees || (sighted(*of.sees, pool) > 0) != of.sees->absent;
  }

  std::uint64_t fire(std::uint16_t transition, Binding binding, Actions& actions) override {
    const RandomTransition& of = program_->transitions[transition];
    tell(transition, binding, actions);
    std::uint64_t sum = of.copies ? value(binding, *of.copies) : 1;
    if (of.counts) sum = sighted(*of.counts, actions.pool());
    if (of.chooses) sum += actions.choose(2);
    if (of.chooses) sum += actions.choose(values_count);
    std::uint8_t& variable = variables_[of.writes];
    variable = static_cast<std::uint8_t>((variable + sum) % values_count);
    if (of.publishes) {
      actions.publish({.type = StatementType{*of.publishes},
                       .verifiers = {PrincipalId{0}, PrincipalId{1}},
                       .record = SharedBytes{ByteView{variables_}.first(fields_count)}});
    }
    if (of.forgets) {
      const StatementType type{*of.forgets};
      actions.forget(type, prefix(type, PrincipalId{1}), variables_[2]);
    }
    return std::uint64_t{1} << of.writes;
  }

  void crash() override {}
  void encode(StateWriter& out) const override { out.raw(variables_); }
  void restore(Reader& in) override {
    const ByteView bytes = in.raw(variables_count);
    std::copy(bytes.begin(), bytes.end(), variables_.begin());
  }
  std::unique_ptr<Role> clone() const override { return std::make_unique<RandomRole>(*this); }

  /// Whether the clauses fit together: what the engine finds out by its indexes.
  bool joined(std::uint16_t transition, Binding binding) const {
    const auto& equal = program_->transitions[transition].equal;
    return std::all_of(equal.begin(), equal.end(), [&](const auto& pair) {
      return value(binding, pair.first) == value(binding, pair.second);
    });
  }

 private:
  using Fields = std::array<std::uint8_t, fields_count>;
  struct Valued {
    PrincipalSet issuers;
    Fields fields;
  };

  static const Fields& fields_of(const Record& record) {
    return static_cast<const TinyRecord&>(record).fields;
  }
  static std::uint8_t value(const Valued& match, std::uint8_t field) {
    if (field < fields_count) return match.fields[field];
    return static_cast<std::uint8_t>(match.issuers.members().front().value);
  }
  static std::uint8_t value(Binding binding, Place place) {
    const Match& match = binding[place.clause];
    return value({match.issuers, fields_of(*match.record)}, place.field);
  }
  /// Some types have their ISSUER in the KEY.
  static Bytes prefix(StatementType type, PrincipalId issuer) {
    return type.value == 0 ? Bytes{} : Bytes{static_cast<std::uint8_t>(issuer.value)};
  }

  std::uint64_t sighted(const Sight& sight, const Pool& pool) const {
    const Bytes key{variables_[sight.variable]};
    const std::uint16_t pattern = program_->indexes[sight.index].pattern;
    const std::vector<Match> found = pool.find(sight.index, key);
    return static_cast<std::uint64_t>(
        std::count_if(found.begin(), found.end(), [&](const Match& match) {
          return !program_->shape.patterns[pattern].merges || enough(pattern, match.issuers);
        }));
  }

  void tell(std::uint16_t transition, Binding binding, Actions& actions) const {
    actions.output(PortId{transition}, written([&](Writer& out) {
                     for (const Match& match : binding) {
                       out.raw(fields_of(*match.record));
                       out.principals(match.issuers);
                     }
                   }));
  }

  const RandomProgram* program_;
  std::array<std::uint8_t, variables_count> variables_{};
};

}  // namespace parley::testing
