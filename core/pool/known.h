// SPDX-License-Identifier: Apache-2.0
//
// What one node KNOWS: records with all who vouch for them, and the matches that they make of
// a role's patterns. The inference is that of MOMMIE §4: equal records merge their issuers,
// and nothing else is derived. A match is looked at when a statement is new, never again.
//
// Records are dropped by FORGET alone, once all who vouched for them are forgotten; what comes
// later than its FORGET is not taken in.
#pragma once

#include <algorithm>
#include <compare>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/role.h"
#include "core/api/undefined_expression.h"
#include "core/pool/role_tables.h"
#include "core/pool/slots.h"

namespace parley {

struct Fact;
struct HeldMatch;
using FactId = SlotId<Fact>;
using MatchId = SlotId<HeldMatch>;

/// A record that is KNOWN.
struct Fact {
  StatementType type{};
  SharedBytes bytes{};
  SharedRecord record{};
  PrincipalSet issuers{};
  PrincipalSet forgotten{};  ///< Of the issuers.
  PrincipalSet logged{};     ///< Of the issuers: recovery will find their statements.
  std::uint64_t number = 0;  ///< By which the log refers to it; 0: not yet.
  std::vector<MatchId> matches{};
};

/// A pattern's match, or the event that a binding begins with.
struct HeldMatch {
  static constexpr std::uint16_t event = 0xFFFF;

  std::uint16_t pattern = event;
  Match match{};
  std::uint64_t since = 0;       ///< Grows with every match that comes true; 0: too few issuers.
  FactId fact{};                 ///< The least of its records.
  std::vector<FactId> others{};  ///< Of a group.
  std::uint64_t serial = 0;      ///< Known::created when its first statement or its event came.
};

/// By transition: a match for each of its clauses.
struct BindingIds {
  std::uint16_t transition = 0;
  std::vector<MatchId> parts{};
  friend auto operator<=>(const BindingIds&, const BindingIds&) = default;
};

/// Precondition: there is one.
inline PrincipalId first_of(const PrincipalSet& set) {
  std::optional<PrincipalId> first;
  set.for_each([&](PrincipalId member) {
    if (!first) first = member;
  });
  return *first;
}

struct BytesOrder {
  using is_transparent = void;
  bool operator()(ByteView left, ByteView right) const {
    const int order =
        left.empty() || right.empty()
            ? 0
            : std::memcmp(left.data(), right.data(), std::min(left.size(), right.size()));
    return order != 0 ? order < 0 : left.size() < right.size();
  }
};

/// Orders pairs of an id and bytes.
struct TaggedBytesOrder {
  using is_transparent = void;
  template <class Left, class Right>
  bool operator()(const Left& left, const Right& right) const {
    if (left.first != right.first) return left.first < right.first;
    return BytesOrder{}(left.second, right.second);
  }
};

class Known final : public Pool, public UndefinedListener {
 public:
  explicit Known(std::shared_ptr<const RoleTables> tables)
      : tables_(std::move(tables)), indexes_(tables_->shape.indexes.size()) {}

  enum class Outcome : std::uint8_t { New, Duplicate, Malformed, Forgotten, Unused };
  struct Learned {
    Outcome outcome = Outcome::New;
    FactId fact{};  ///< New, Duplicate: there is one.
  };
  /// What became different in one call.
  struct Changes {
    std::vector<std::uint16_t> patterns{};  ///< Have a new match, or an old one more issuers.
    std::vector<MatchId> matches{};         ///< Came true.
  };

  /// Effect: the statement is KNOWN, if it is one of the program and some pattern wants it.
  Learned learn(const Role& role, PrincipalId issuer, StatementType type, ByteView record,
                Changes& changes);
  /// Of what `forget` would take: the records, which others may say as well.
  std::vector<FactId> forgettable(StatementType type, ByteView prefix, std::uint64_t below) const;
  /// Effect: as Actions::forget.
  void forget(const Role& role, StatementType type, ByteView prefix, std::uint64_t below);
  /// Forgets everything that `other` has forgotten.
  void forget_like(const Role& role, const Known& other) {
    for (const auto& [key, shelf] : other.shelves_)
      forget(role, key.first, key.second, shelf.below);
  }

  /// Effect: something happened that bindings may begin with.
  MatchId add_event(PrincipalId self, SharedRecord arguments);
  void remove_event(MatchId event) {
    matches_.remove(event);
    ++dropped_;
  }

  /// Appends every binding of which `newest` is the latest part, each once.
  void complete(const Role& role, MatchId newest, std::vector<BindingIds>& bindings) const;
  /// Appends every binding that begins with the event.
  void complete_event(const Role& role, std::uint16_t transition, MatchId event,
                      std::vector<BindingIds>& bindings) const;

  std::vector<Match> find(std::uint16_t index, ByteView key) const override;
  /// The same as ids.
  std::vector<MatchId> look_up(std::uint16_t index, ByteView key) const;
  /// Whether a match that is true is there.
  bool holds(std::uint16_t index, ByteView key) const;

  const HeldMatch& match(MatchId id) const { return matches_[id]; }
  /// The match of a pattern that this issuer's statement is part of. Precondition: there is one.
  MatchId match_of(std::uint16_t pattern, FactId fact, PrincipalId issuer) const;
  Fact& fact(FactId id) { return facts_[id]; }
  const Fact& fact(FactId id) const { return facts_[id]; }
  /// The records that make a match, in canonical order.
  std::vector<FactId> facts_of(MatchId id) const;
  bool has(MatchId id) const { return matches_.has(id); }
  /// Whether nothing of it was forgotten.
  bool has(const BindingIds& binding) const;
  /// Effect: `out` is what the role sees.
  void read(const BindingIds& binding, std::vector<Match>& out) const;
  /// Canonical order: by records, then by issuers; events as they came.
  bool before(const BindingIds& left, const BindingIds& right) const;

  std::uint64_t bytes_of(PrincipalId issuer) const {
    return issuer.value < bytes_of_.size() ? bytes_of_[issuer.value] : 0;
  }
  /// Matches and events that were created so far.
  std::uint64_t created() const { return created_; }
  /// Matches that are gone, so far: bindings may have been made of them.
  std::uint64_t dropped() const { return dropped_; }

  /// How often a match has got another least record, so that its place in the order changed.
  std::uint64_t reordered() const { return reordered_; }

  void on_undefined(const UndefinedExpression& where) const override {
    if (!undefined_) undefined_ = where;
  }
  /// Returns the first condition that was undefined since the last call.
  std::optional<UndefinedExpression> take_undefined() {
    return std::exchange(undefined_, std::nullopt);
  }

  std::size_t size() const { return by_record_.size(); }
  /// In canonical order.
  std::vector<FactId> facts() const;
  void encode(StateWriter& out) const;
  /// Effect: knows what was encoded. Returns the facts in their order. Precondition: knows
  /// nothing; our own bytes.
  std::vector<FactId> restore(const Role& role, Reader& in, Changes& changes);

 private:
  /// A record by its type and bytes. Most comparisons end with the head: the type and the
  /// first bytes as one number.
  template <class Held>
  struct Sorted {
    Sorted(StatementType type, Held record) : bytes(std::move(record)) {
      const ByteView view = bytes;
      head = type.value;
      for (std::size_t i = 0; i < 6; ++i) head = head << 8 | (i < view.size() ? view[i] : 0);
    }
    std::uint64_t head;
    Held bytes;
  };
  struct RecordOrder {
    using is_transparent = void;
    template <class Left, class Right>
    bool operator()(const Left& left, const Right& right) const {
      if (left.head != right.head) return left.head < right.head;
      return BytesOrder{}(left.bytes, right.bytes);
    }
  };
  /// Statements whose KEYs differ in the last field alone.
  struct Shelf {
    std::uint64_t below = 0;  ///< Those are forgotten.
    std::multimap<std::uint64_t, std::pair<FactId, PrincipalId>> statements{};
  };
  using Index = std::map<Bytes, std::vector<MatchId>, BytesOrder>;
  using Records = std::map<Sorted<SharedBytes>, FactId, RecordOrder>;

  bool is_forgotten(StatementType type, const RecordKey& key) const;
  bool find_patterns(const Role& role, PrincipalId issuer, StatementType type,
                     const Record& record);
  FactId add_fact(Fact fact, Records::iterator place);
  void vouch(const Role& role, FactId id, PrincipalId issuer, Changes& changes);
  MatchId add_match(const Role& role, FactId id, PrincipalId issuer, std::uint16_t pattern);
  void add_issuers(const Role& role, MatchId id, const PrincipalSet& issuers, Changes& changes);
  MatchId merged_match(const Role& role, FactId id, std::uint16_t pattern);
  void join_group(MatchId match, FactId fact);
  void shelve(RecordKey key, FactId id, PrincipalId issuer);
  void drop(const Role& role, FactId id);
  void leave(const Role& role, MatchId match, FactId fact);
  std::weak_ordering compare(MatchId left, MatchId right) const;
  struct Completion;
  void begin(Completion completion, MatchId newest) const;
  void extend(Completion& completion, std::size_t step) const;

  std::shared_ptr<const RoleTables> tables_;
  Slots<Fact> facts_;
  Slots<HeldMatch> matches_;
  Records by_record_;
  std::vector<Index> indexes_;
  std::map<std::pair<std::uint16_t, Bytes>, MatchId> groups_;  ///< By pattern and group key.
  std::map<std::pair<StatementType, Bytes>, Shelf, TaggedBytesOrder> shelves_;
  std::vector<std::uint64_t> bytes_of_;  ///< By issuer.
  std::vector<std::uint16_t> wanting_;   ///< See find_patterns.
  std::uint64_t clock_ = 0;
  std::uint64_t created_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t reordered_ = 0;
  mutable std::optional<UndefinedExpression> undefined_;
};

}  // namespace parley
