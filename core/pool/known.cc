// SPDX-License-Identifier: Apache-2.0
#include "core/pool/known.h"

#include "core/base/limits.h"

namespace parley {
namespace {

/// What a statement costs besides its record.
constexpr std::uint64_t statement_overhead = 256;

}  // namespace

Known::Learned Known::learn(const Role& role, PrincipalId issuer, StatementType type,
                            ByteView record, Changes& changes) {
  const Sorted<ByteView> sought{type, record};
  const auto place = by_record_.lower_bound(sought);
  const bool is_known = place != by_record_.end() && !RecordOrder{}(sought, place->first);
  if (is_known && facts_[place->second].issuers.contains(issuer)) {
    return {Outcome::Duplicate, place->second};
  }
  SharedRecord decoded = is_known ? facts_[place->second].record : role.decode(type, record);
  if (decoded == nullptr) return {Outcome::Malformed};
  std::optional<RecordKey> key = role.key(type, issuer, *decoded);
  if (key && is_forgotten(type, *key)) return {Outcome::Forgotten};
  if (!find_patterns(role, issuer, type, *decoded)) return {Outcome::Unused};
  const FactId id =
      is_known
          ? place->second
          : add_fact({.type = type, .bytes = SharedBytes{record}, .record = std::move(decoded)},
                     place);
  vouch(role, id, issuer, changes);
  if (key) shelve(*std::move(key), id, issuer);
  return {Outcome::New, id};
}

bool Known::is_forgotten(StatementType type, const RecordKey& key) const {
  const auto shelf = shelves_.find(std::pair{type, ByteView{key.prefix}});
  return shelf != shelves_.end() && key.number < shelf->second.below;
}

/// Effect: `wanting_` are the patterns that the statement matches. Returns whether there are any.
bool Known::find_patterns(const Role& role, PrincipalId issuer, StatementType type,
                          const Record& record) {
  wanting_.clear();
  for (const std::uint16_t pattern : tables_->patterns_of(type)) {
    if (role.admits(pattern, issuer, record)) wanting_.push_back(pattern);
  }
  return !wanting_.empty();
}

/// `place` is where it belongs among the others.
FactId Known::add_fact(Fact fact, Records::iterator place) {
  const Sorted<SharedBytes> sorted{fact.type, fact.bytes};
  return by_record_.emplace_hint(place, sorted, facts_.add(std::move(fact)))->second;
}

/// Effect: the issuer says so, too, in all matches of the patterns that want it.
void Known::vouch(const Role& role, FactId id, PrincipalId issuer, Changes& changes) {
  facts_[id].issuers.insert(issuer);
  if (issuer.value >= bytes_of_.size()) bytes_of_.resize(issuer.value + std::size_t{1});
  bytes_of_[issuer.value] += facts_[id].bytes.size() + statement_overhead;
  for (const std::uint16_t pattern : wanting_) {
    const bool merges = tables_->shape.patterns[pattern].merges;
    MatchId match = merges ? merged_match(role, id, pattern) : MatchId{};
    if (match == MatchId{}) match = add_match(role, id, issuer, pattern);
    add_issuers(role, match, PrincipalSet{issuer}, changes);
  }
}

MatchId Known::add_match(const Role& role, FactId id, PrincipalId issuer, std::uint16_t pattern) {
  const SharedRecord& record = facts_[id].record;
  const MatchId match =
      matches_.add({.pattern = pattern, .match = {{}, record}, .fact = id, .serial = ++created_});
  facts_[id].matches.push_back(match);
  if (tables_->shape.patterns[pattern].groups) {
    Bytes group;
    role.group_key(pattern, *record, group);
    groups_.emplace(std::pair{pattern, std::move(group)}, match);
  }
  for (const std::uint16_t index : tables_->patterns[pattern].indexes) {
    Bytes key;
    role.index_key(index, issuer, *record, key);
    indexes_[index][std::move(key)].push_back(match);
  }
  return match;
}

/// Effect: they vouch for the match, which may make it true.
void Known::add_issuers(const Role& role, MatchId id, const PrincipalSet& issuers,
                        Changes& changes) {
  HeldMatch& match = matches_[id];
  match.match.issuers |= issuers;
  changes.patterns.push_back(match.pattern);
  const bool merges = tables_->shape.patterns[match.pattern].merges;
  if (match.since > 0 || (merges && !role.enough(match.pattern, match.match.issuers))) return;
  match.since = ++clock_;
  changes.matches.push_back(id);
}

/// The match that the record adds issuers to, if there is one.
MatchId Known::merged_match(const Role& role, FactId id, std::uint16_t pattern) {
  for (const MatchId match : facts_[id].matches) {
    if (matches_[match].pattern == pattern) return match;
  }
  if (!tables_->shape.patterns[pattern].groups) return {};
  Bytes group;
  role.group_key(pattern, *facts_[id].record, group);
  const auto same = groups_.find({pattern, std::move(group)});
  if (same == groups_.end()) return {};
  join_group(same->second, id);
  return same->second;
}

/// Effect: the match has one more record; the least one stands for all.
void Known::join_group(MatchId id, FactId fact) {
  HeldMatch& match = matches_[id];
  match.others.push_back(fact);
  if (facts_[fact].bytes < facts_[match.fact].bytes) {
    std::swap(match.fact, match.others.back());
    ++reordered_;
    match.match.record = facts_[fact].record;
  }
  facts_[fact].matches.push_back(id);
}

void Known::shelve(RecordKey key, FactId id, PrincipalId issuer) {
  Shelf& shelf = shelves_[{facts_[id].type, std::move(key.prefix)}];
  if (key.number < shelf.below) {
    facts_[id].forgotten.insert(issuer);
  } else {
    shelf.statements.emplace(key.number, std::pair{id, issuer});
  }
}

std::vector<FactId> Known::forgettable(StatementType type, ByteView prefix,
                                       std::uint64_t below) const {
  std::vector<FactId> facts;
  const auto shelf = shelves_.find(std::pair{type, prefix});
  if (shelf == shelves_.end()) return facts;
  for (const auto& [number, statement] : shelf->second.statements) {
    if (number >= below) break;
    facts.push_back(statement.first);
  }
  return facts;
}

void Known::forget(const Role& role, StatementType type, ByteView prefix, std::uint64_t below) {
  Shelf& shelf = shelves_[{type, to_bytes(prefix)}];
  shelf.below = std::max(shelf.below, below);
  while (!shelf.statements.empty() && shelf.statements.begin()->first < below) {
    const auto [id, issuer] = shelf.statements.begin()->second;
    shelf.statements.erase(shelf.statements.begin());
    Fact& fact = facts_[id];
    fact.forgotten.insert(issuer);
    if (fact.forgotten == fact.issuers) drop(role, id);
  }
}

/// Effect: the record is no longer KNOWN.
void Known::drop(const Role& role, FactId id) {
  for (const MatchId match : std::exchange(facts_[id].matches, {})) leave(role, match, id);
  const Fact& fact = facts_[id];
  fact.issuers.for_each([&](PrincipalId issuer) {
    bytes_of_[issuer.value] -= fact.bytes.size() + statement_overhead;
  });
  by_record_.erase(by_record_.find(Sorted<ByteView>{fact.type, fact.bytes}));
  facts_.remove(id);
}

/// Effect: the match is without that record, and gone with the last one.
void Known::leave(const Role& role, MatchId id, FactId fact) {
  HeldMatch& match = matches_[id];
  if (!match.others.empty()) {
    if (match.fact == fact) {
      const auto least = std::min_element(
          match.others.begin(), match.others.end(),
          [&](FactId left, FactId right) { return facts_[left].bytes < facts_[right].bytes; });
      std::swap(match.fact, *least);
      ++reordered_;
      match.match.record = facts_[match.fact].record;
    }
    std::erase(match.others, fact);
    return;
  }
  const Record& record = *match.match.record;
  if (tables_->shape.patterns[match.pattern].groups) {
    Bytes group;
    role.group_key(match.pattern, record, group);
    groups_.erase({match.pattern, std::move(group)});
  }
  const PrincipalId issuer = first_of(match.match.issuers);
  for (const std::uint16_t index : tables_->patterns[match.pattern].indexes) {
    Bytes key;
    role.index_key(index, issuer, record, key);
    const auto bucket = indexes_[index].find(key);
    std::erase(bucket->second, id);
    if (bucket->second.empty()) indexes_[index].erase(bucket);
  }
  matches_.remove(id);
  ++dropped_;
}

MatchId Known::add_event(PrincipalId self, SharedRecord arguments) {
  return matches_.add({.match = {PrincipalSet{self}, std::move(arguments)},
                       .since = ++clock_,
                       .serial = ++created_});
}

std::vector<MatchId> Known::look_up(std::uint16_t index, ByteView key) const {
  const auto bucket = indexes_[index].find(key);
  if (bucket == indexes_[index].end()) return {};
  std::vector<MatchId> found = bucket->second;
  std::sort(found.begin(), found.end(),
            [&](MatchId left, MatchId right) { return compare(left, right) < 0; });
  return found;
}

std::vector<Match> Known::find(std::uint16_t index, ByteView key) const {
  std::vector<Match> found;
  for (const MatchId id : look_up(index, key)) found.push_back(matches_[id].match);
  return found;
}

bool Known::holds(std::uint16_t index, ByteView key) const {
  const auto bucket = indexes_[index].find(key);
  return bucket != indexes_[index].end() &&
         std::any_of(bucket->second.begin(), bucket->second.end(),
                     [&](MatchId id) { return matches_[id].since > 0; });
}

MatchId Known::match_of(std::uint16_t pattern, FactId fact, PrincipalId issuer) const {
  for (const MatchId id : facts_[fact].matches) {
    const HeldMatch& match = matches_[id];
    if (match.pattern != pattern) continue;
    if (tables_->shape.patterns[pattern].merges || match.match.issuers.contains(issuer)) return id;
  }
  PARLEY_ASSERT(false && "no such match");
  return {};
}

std::vector<FactId> Known::facts_of(MatchId id) const {
  std::vector<FactId> facts = matches_[id].others;
  facts.push_back(matches_[id].fact);
  std::sort(facts.begin(), facts.end(), [&](FactId left, FactId right) {
    return BytesOrder{}(facts_[left].bytes, facts_[right].bytes);
  });
  return facts;
}

bool Known::has(const BindingIds& binding) const {
  return std::all_of(binding.parts.begin(), binding.parts.end(),
                     [&](MatchId id) { return matches_.has(id); });
}

void Known::read(const BindingIds& binding, std::vector<Match>& out) const {
  out.clear();
  for (const MatchId id : binding.parts) out.push_back(matches_[id].match);
}

std::weak_ordering Known::compare(MatchId left, MatchId right) const {
  if (left == right) return std::weak_ordering::equivalent;
  const HeldMatch& a = matches_[left];
  const HeldMatch& b = matches_[right];
  if (a.pattern == HeldMatch::event) return a.since <=> b.since;
  const std::strong_ordering records = facts_[a.fact].bytes <=> facts_[b.fact].bytes;
  return records != 0 ? records : a.match.issuers <=> b.match.issuers;
}

bool Known::before(const BindingIds& left, const BindingIds& right) const {
  for (std::size_t i = 0; i < left.parts.size(); ++i) {
    const std::weak_ordering order = compare(left.parts[i], right.parts[i]);
    if (order != 0) return order < 0;
  }
  return false;
}

std::vector<FactId> Known::facts() const {
  std::vector<FactId> all;
  for (const auto& [record, fact] : by_record_) all.push_back(fact);
  return all;
}

void Known::encode(StateWriter& out) const {
  const auto bounds = [](const auto& shelf) { return shelf.second.below > 0; };
  out.varint(static_cast<std::uint64_t>(std::count_if(shelves_.begin(), shelves_.end(), bounds)));
  for (const auto& shelf : shelves_) {
    if (!bounds(shelf)) continue;
    out.varint(shelf.first.first.value);
    out.bytes(shelf.first.second);
    out.varint(shelf.second.below);
  }
  out.varint(by_record_.size());
  for (const auto& [record, id] : by_record_) {
    const Fact& fact = facts_[id];
    out.varint(fact.type.value);
    out.bytes(fact.bytes);
    out.varint(fact.number);
    out.principals(fact.issuers);
    out.principals(fact.logged);
  }
  // A group remembers who said what of it is forgotten by now.
  out.varint(groups_.size());
  for (const auto& [group, match] : groups_) {
    out.varint(group.first);
    out.bytes(group.second);
    out.principals(matches_[match].match.issuers);
  }
}

std::vector<FactId> Known::restore(const Role& role, Reader& in, Changes& changes) {
  constexpr auto issuers_max = static_cast<std::uint32_t>(limits::principals_count_max);
  const auto read_type = [&] { return StatementType{static_cast<std::uint16_t>(in.varint())}; };
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const StatementType type = read_type();
    Shelf& shelf = shelves_[{type, to_bytes(in.bytes())}];
    shelf.below = in.varint();
  }
  std::vector<FactId> all;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const StatementType type = read_type();
    const SharedBytes bytes{in.bytes()};
    const SharedRecord record = role.decode(type, bytes);
    PARLEY_ASSERT(record != nullptr && "the snapshot is of another program");
    const std::uint64_t number = in.varint();
    const FactId id = add_fact({.type = type, .bytes = bytes, .record = record, .number = number},
                               by_record_.end());
    in.principals(issuers_max).for_each([&](PrincipalId issuer) {
      const bool wanted = find_patterns(role, issuer, type, *record);
      PARLEY_ASSERT(wanted && "the snapshot is of another program");
      vouch(role, id, issuer, changes);
      if (std::optional<RecordKey> key = role.key(type, issuer, *record)) {
        shelve(*std::move(key), id, issuer);
      }
    });
    facts_[id].logged = in.principals(issuers_max);
    all.push_back(id);
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const auto pattern = static_cast<std::uint16_t>(in.varint());
    const auto group = groups_.find({pattern, to_bytes(in.bytes())});
    PARLEY_ASSERT(group != groups_.end() && "the snapshot is of another program");
    add_issuers(role, group->second, in.principals(issuers_max), changes);
  }
  return all;
}

}  // namespace parley
