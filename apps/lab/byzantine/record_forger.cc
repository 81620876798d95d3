// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/byzantine/record_forger.h"

#include <algorithm>
#include <array>
#include <utility>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/evaluate.h"

namespace parley {
namespace {

using mommie::Type;
using mommie::TypeKind;
using mommie::Value;

constexpr std::size_t recent_values_max = 12;

Type record_type(StatementType type) {
  return {.kind = TypeKind::Record, .index = type.value};
}

bool is_scalar(const Type& type) {
  return type.kind == TypeKind::Bool || type.kind == TypeKind::Int ||
         type.kind == TypeKind::Principal || type.kind == TypeKind::Enum;
}

/// Ranges and proofs distinguish types, except in the argument of a digest.
void add_type(Fingerprint& sum, const Type& type, bool is_digested = false) {
  sum.add((std::uint64_t{type.index} << 8) | static_cast<std::uint64_t>(type.kind));
  if (!is_digested) {
    sum.add(static_cast<std::uint64_t>(type.low));
    sum.add(static_cast<std::uint64_t>(type.high));
    sum.add(type.proof);
  }
  for (const Type& argument : type.arguments) {
    add_type(sum, argument, is_digested || type.kind == TypeKind::Digest);
  }
}

/// Restores the order of a set or a map whose members have changed.
Value canonical(const Type& type, Value::List members) {
  if (type.kind == TypeKind::Set) return Value::set(std::move(members));
  if (type.kind != TypeKind::Map) return Value{std::move(members)};
  Value map{Value::List{}};
  for (const Value& pair : members) mommie::put_pair(map, pair.list()[0], pair.list()[1]);
  return map;
}

}  // namespace

RecordForger::Place RecordForger::place_of(const Type& type, std::string_view field) {
  Fingerprint sum;
  add_type(sum, type);
  if (type.kind == TypeKind::Int) sum.add(view_of(field));
  return {type, sum.value()};
}

std::optional<TypedRecord> RecordForger::decode(StatementType type, ByteView bytes) const {
  if (type.value >= target_.program.records.size()) return std::nullopt;
  Reader in{bytes};
  Value value = mommie::decode(target_.program, record_type(type), in);
  return in.finished(TypedRecord{type, std::move(value)});
}

SharedBytes RecordForger::encode(const TypedRecord& record) const {
  return written([&](Writer& out) {
    mommie::encode(target_.program, record_type(record.type), record.value, out);
  });
}

Value RecordForger::digest_of(const Type& type, const Value& value) const {
  return mommie::digest_value(hash_(written([&](Writer& out) {
    mommie::encode(target_.program, mommie::without_ranges(type), value, out);
  })));
}

void RecordForger::replace(const Type& type, const Value& truth, const Value& told,
                           std::uint32_t story) {
  if (!stories_.try_emplace({story, place_of(type).kind, truth}, told).second) return;
  const Type digest{.kind = TypeKind::Digest, .arguments = {type}};
  stories_.try_emplace({story, place_of(digest).kind, digest_of(type, truth)},
                       digest_of(type, told));
}

void RecordForger::observe(const TypedRecord& record) {
  const Type type = record_type(record.type);
  observe(place_of(type), record.value);
}

void RecordForger::observe(const Place& place, const Value& value) {
  Recent& recent = seen_[place.kind];
  if (std::ranges::find(recent.values, value) != recent.values.end()) return;
  if (recent.values.size() < recent_values_max) recent.values.emplace_back();
  recent.values[recent.next] = value;
  recent.next = (recent.next + 1) % recent_values_max;
  const Type& type = place.type;
  for (std::size_t i = 0; i < value.list().size(); ++i) {
    const Value& part = value.list()[i];
    if (type.kind == TypeKind::Record) {
      observe(place_of(fields(type)[i].type, fields(type)[i].name), part);
    } else if (type.kind == TypeKind::Map) {
      observe(place_of(type.arguments[0]), part.list()[0]);
      observe(place_of(type.arguments[1]), part.list()[1]);
    } else {
      observe(place_of(type.arguments[0]), part);
    }
  }
}

/// A proof may also be made of a statement that was seen on its own, and the reverse.
std::optional<Value> RecordForger::recall(const Place& place) {
  auto found = seen_.find(place.kind);
  if (place.type.kind == TypeKind::Record && (found == seen_.end() || prng_.below(3) == 0)) {
    const Type plain{.kind = TypeKind::Record, .index = place.type.index};
    if (const auto own = seen_.find(place_of(plain).kind); own != seen_.end()) found = own;
  }
  if (found == seen_.end()) return std::nullopt;
  return found->second.values[prng_.below(found->second.values.size())];
}

TypedRecord RecordForger::retell(const TypedRecord& record, std::uint32_t story) {
  return {record.type, retell(record_type(record.type), record.value, story)};
}

Value RecordForger::retell(const Type& type, const Value& value, std::uint32_t story) {
  if (is_scalar(type) || stories_.empty()) return value;
  const auto told = stories_.find({story, place_of(type).kind, value});
  if (told != stories_.end()) return told->second;
  // A change inside a proof would invalidate its signatures.
  if (!value.is_list() || type.kind == TypeKind::Map || type.proof != mommie::nowhere) return value;
  Value::List parts = value.list();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Type& part = type.kind == TypeKind::Record ? fields(type)[i].type : type.arguments[0];
    parts[i] = retell(part, parts[i], story);
  }
  Value retold = canonical(type, std::move(parts));
  if (retold != value) replace(type, value, retold, story);
  return retold;
}

/// Prefers the payload to the numbers and names that place a statement in its protocol, because
/// only two statements for the same place contradict each other.
std::size_t RecordForger::pick_field(const Type& record) {
  const std::vector<mommie::Slot>& slots = fields(record);
  std::size_t field = prng_.below(slots.size());
  for (int tries = is_inventing_ ? 0 : 4; tries > 0 && is_scalar(slots[field].type); --tries) {
    field = prng_.below(slots.size());
  }
  return field;
}

TypedRecord RecordForger::falsify(const TypedRecord& record, std::uint32_t story) {
  const Type type = record_type(record.type);
  if (fields(type).empty()) return record;
  const std::size_t field = pick_field(type);
  const mommie::Slot& slot = fields(type)[field];
  const Place place = place_of(slot.type, slot.name);
  const Value& truth = record.value.list()[field];
  const Value told = other(place, truth);
  if (is_scalar(slot.type)) {
    Value whole = record.value;
    whole.own_list()[field] = told;
    replace(type, record.value, whole, story);
  } else {
    replace(slot.type, truth, told, story);
  }
  return retell(record, story);
}

TypedRecord RecordForger::invent() {
  const StatementType number{
      static_cast<std::uint16_t>(prng_.below(target_.program.records.size()))};
  const Type type = record_type(number);
  is_inventing_ = true;
  Value value = any(place_of(type));
  for (std::uint64_t changes = prng_.below(3); changes > 0; --changes) {
    value = other_record(type, std::move(value));
  }
  is_inventing_ = false;
  return {number, std::move(value)};
}

TypedRecord RecordForger::recombine(StatementType type) {
  const Type record = record_type(type);
  return {type, any(place_of(record))};
}

TypedRecord RecordForger::vary(TypedRecord record) {
  const std::vector<mommie::Slot>& slots = target_.program.records[record.type.value].fields;
  if (slots.empty()) return record;
  const std::size_t field = prng_.below(slots.size());
  Value changed = other(place_of(slots[field].type, slots[field].name), record.value.list()[field]);
  record.value.own_list()[field] = std::move(changed);
  return record;
}

std::optional<TypedRecord> RecordForger::reassemble(TypedRecord record, PrincipalId signer) {
  const std::vector<mommie::Slot>& slots = target_.program.records[record.type.value].fields;
  std::vector<std::size_t> collections;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const Type& type = slots[i].type;
    if ((type.kind == TypeKind::Set || type.kind == TypeKind::Seq) &&
        type.arguments[0].proof != mommie::nowhere)
      collections.push_back(i);
  }
  if (collections.empty()) return std::nullopt;
  const std::size_t field = collections[prng_.below(collections.size())];
  const Type& proof = slots[field].type.arguments[0];
  const StatementType inner{static_cast<std::uint16_t>(proof.index)};
  const Value::List original = record.value.list()[field].list();
  const std::size_t count = original.empty() || prng_.below(4) == 0
                                ? 1 + prng_.below(target_.hosts.size())
                                : original.size();
  Value chosen{Value::List{}};
  for (std::size_t tries = 0; tries < 4 * count && chosen.list().size() < count; ++tries) {
    Value member = original.empty() || prng_.below(4) == 0 ? any(place_of(proof))
                                                           : original[prng_.below(original.size())];
    const std::uint64_t changes = prng_.below(3);
    if (changes == 2) member = other_record(proof, std::move(member));
    if (changes > 0) member = claimed_by({inner, std::move(member)}, signer).value;
    Value::List members = chosen.list();
    members.push_back(std::move(member));
    chosen = canonical(slots[field].type, std::move(members));
  }
  record.value.own_list()[field] = std::move(chosen);
  return record;
}

TypedRecord RecordForger::renamed(TypedRecord record, PrincipalId from, PrincipalId to) const {
  const std::vector<mommie::Slot>& slots = target_.program.records[record.type.value].fields;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    if (slots[i].type.kind != TypeKind::Principal) continue;
    if (record.value.list()[i].as_principal() == from) {
      record.value.own_list()[i] = Value::principal(to);
    }
  }
  return record;
}

TypedRecord RecordForger::claimed_by(TypedRecord record, PrincipalId issuer) const {
  const std::vector<mommie::Slot>& slots = target_.program.records[record.type.value].fields;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    if (slots[i].type.kind != TypeKind::Principal) continue;
    record.value.own_list()[i] = Value::principal(issuer);
    break;
  }
  return record;
}

Value RecordForger::any(const Place& place) {
  const Type& type = place.type;
  if (type.kind != TypeKind::Record || prng_.below(4) != 0) {
    if (std::optional<Value> seen = recall(place)) return *std::move(seen);
  }
  if (type.kind == TypeKind::Record) {
    Value::List values;
    for (const mommie::Slot& field : fields(type)) {
      values.push_back(any(place_of(field.type, field.name)));
    }
    return Value{std::move(values)};
  }
  const Value least = type.kind == TypeKind::Int
                          ? Value{std::clamp<std::int64_t>(0, type.low, type.high)}
                          : mommie::least_value(target_.program, type);
  return type.kind != TypeKind::Principal && prng_.below(2) == 0 ? least : other(place, least);
}

Value RecordForger::other(const Place& place, const Value& old) {
  const Type& type = place.type;
  for (int tries = 0; tries < 2 && prng_.below(is_scalar(type) ? 2 : 4) != 0; ++tries) {
    std::optional<Value> seen = recall(place);
    if (seen && *seen != old) return *std::move(seen);
  }
  switch (type.kind) {
    case TypeKind::Bool:
      return Value::boolean(!old.truth());
    case TypeKind::Int:
      return other_number(type, old.number());
    case TypeKind::Principal: {
      if (is_inventing_ && prng_.below(8) == 0) return Value{limits::principals_count_max - 1};
      const std::vector<PrincipalId> hosts = target_.hosts.members();
      return Value::principal(hosts[prng_.below(hosts.size())]);
    }
    case TypeKind::Enum:
      return Value{static_cast<std::int64_t>(
          prng_.below(target_.program.enumerations[type.index].members.size()))};
    case TypeKind::Bytes:
    case TypeKind::Digest:
      return other_bytes(type, old);
    case TypeKind::Record:
      return other_record(type, old);
    case TypeKind::Set:
    case TypeKind::Map:
    case TypeKind::Seq:
    case TypeKind::Option:
      return other_collection(type, old);
    case TypeKind::Unknown:
      break;
  }
  return old;
}

Value RecordForger::other_number(const Type& type, std::int64_t old) {
  if (is_inventing_ && prng_.below(3) == 0) {
    const std::array extremes{type.low, type.high, std::max(type.low + 1, type.high) - 1,
                              std::int64_t{1} << (4 + prng_.below(59))};
    return Value{std::clamp(extremes[prng_.below(extremes.size())], type.low, type.high)};
  }
  std::int64_t number = old;
  const bool rises = old == type.low || prng_.below(3) != 0;
  for (std::uint64_t steps = prng_.below(2) == 0 ? 1 : 1 + prng_.below(4); steps > 0; --steps) {
    if (number != (rises ? type.high : type.low)) number += rises ? 1 : -1;
  }
  return Value{number};
}

Value RecordForger::other_bytes(const Type& type, const Value& old) {
  if (type.kind == TypeKind::Digest && prng_.below(4) != 0) {
    const std::optional<Value> seen = recall(place_of(type.arguments[0]));
    if (seen) return digest_of(type.arguments[0], *seen);
  }
  Bytes bytes = to_bytes(old.bytes().view());
  if (type.kind == TypeKind::Digest) return mommie::digest_value(hash_(bytes));
  if (bytes.empty()) return Value::text("forged");
  if (prng_.below(8) == 0) return Value::text("");
  // The end of an encoded value is its content more often than its structure.
  const std::size_t at = prng_.below(2) == 0 ? bytes.size() - 1 : prng_.below(bytes.size());
  bytes[at] = static_cast<std::uint8_t>(bytes[at] ^ (1U << prng_.below(2)));
  return Value{SharedBytes{bytes}};
}

Value RecordForger::other_record(const Type& type, Value old) {
  if (fields(type).empty()) return old;
  const std::size_t field = pick_field(type);
  const mommie::Slot& slot = fields(type)[field];
  Value changed = other(place_of(slot.type, slot.name), old.list()[field]);
  old.own_list()[field] = std::move(changed);
  return old;
}

Value RecordForger::other_collection(const Type& type, const Value& old) {
  Value::List members = old.list();
  const bool is_map = type.kind == TypeKind::Map;
  const Place member = place_of(type.arguments.back());
  const std::uint64_t change = prng_.below(5);
  if (members.empty() || (change == 0 && type.kind != TypeKind::Option)) {
    Value added = any(member);
    if (is_map) added = Value{Value::List{any(place_of(type.arguments[0])), std::move(added)}};
    members.push_back(std::move(added));
    return canonical(type, std::move(members));
  }
  const std::size_t at = prng_.below(members.size());
  if (change <= 1) {
    members.clear();
  } else if (change == 2) {
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(at));
  } else if (change == 3 && type.kind == TypeKind::Seq && at > 0) {
    std::swap(members[at], members[0]);
  } else {
    Value& changed = is_map ? members[at].own_list()[1] : members[at];
    changed = other(member, changed);
  }
  return canonical(type, std::move(members));
}

}  // namespace parley
