// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hash/commands.h"

#include <string>
#include <utility>

#include "plugins/object/kv/numbers.h"

namespace parley::kv::hashes {
namespace {

/// Null if the key or the field is absent.
const Entry* field_of(const Call& call, const Found<Hash>& hash, std::string_view field) {
  return hash.value == nullptr ? nullptr : hash.value->find_live(field, call.keys.expired_to_ms());
}

/// Calls `reply` with the command's field, or with null if it is absent.
template <class Reply>
CommandReply with_field(Call& call, Reply&& reply) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  return hash.wrong_type ? wrong_type() : reply(field_of(call, hash, call.words[2]));
}

using Value = std::optional<std::string_view>;

/// The same for a command that needs only the field's value.
template <class Reply>
CommandReply with_value(Call& call, Reply&& reply) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return reply(Value{});
  if (type_of(*entry) != Type::Hash) return wrong_type();
  return reply(Hash::value_in(*entry, call.words[2], call.keys.expired_to_ms()));
}

/// Precondition: the command's key is absent or holds a hash.
/// The field keeps the deadline of `old`, which is null for a new field.
void put_field(Call& call, const Entry* old, std::string_view value, std::string_view event) {
  const std::int64_t deadline_ms = old == nullptr ? no_deadline : old->deadline_ms();
  call.keys.edit<Hash>(call.words[1], event)->put(call.words[2], value, deadline_ms);
}

/// The hash of a read that would have to pass its expired fields. If there are many, they are
/// removed first, so that later reads do not pay for them again. Only a logged method can do that.
Found<Hash> hash_to_traverse(Call& call) {
  constexpr std::size_t passed_fields_max = 256;
  Moment& moment = call.moment;
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  if (hash.value == nullptr || call.state.cluster_version < version_with_independent_costs ||
      moment.method.empty() ||
      hash.value->expired_count(call.keys.expired_to_ms()) <= passed_fields_max)
    return hash;
  moment.wants_tick = moment.wants_tick || only_reads(moment.method, call.state.cluster_version);
  if (moment.wants_tick) return {};
  call.meter.record(cost::insertion * hash.value->expired_count(call.keys.expired_to_ms()));
  call.keys.begin_write();
  call.keys.reclaim_fields(call.words[1]);
  return call.keys.find_as<Hash>(call.words[1]);
}

Elements all_fields(Call& call, const Found<Hash>& hash) {
  if (hash.value == nullptr) return {};
  Elements fields = hash.value->in_order(call.meter);
  const std::int64_t now_ms = call.keys.expired_to_ms();
  if (hash.value->expired_count(now_ms) > 0)
    std::erase_if(fields, [&](const Entry* field) { return field->deadline_ms() <= now_ms; });
  return fields;
}

CommandReply list_fields(Call& call, Shown shown) {
  const Found<Hash> hash = hash_to_traverse(call);
  return hash.wrong_type ? wrong_type() : elements_reply(call, all_fields(call, hash), shown);
}

}  // namespace

CommandReply run_hset(Call& call) {
  if (call.words.size() % 2 != 0) return wrong_arity(call.name);
  Edit<Hash> hash = call.keys.edit<Hash>(call.words[1], "hset");
  if (hash.wrong_type()) return wrong_type();
  const std::size_t size_before = hash->size();
  for (std::size_t i = 2; i < call.words.size(); i += 2)
    hash->put(call.words[i], call.words[i + 1]);
  return number_reply(hash->size() - size_before);
}

CommandReply run_hmset(Call& call) {
  const CommandReply reply = run_hset(call);
  return is_failure(reply) ? reply : ok_reply();
}

CommandReply run_hsetnx(Call& call) {
  return with_field(call, [&](const Entry* field) {
    if (field != nullptr) return number_reply(0);
    put_field(call, field, call.words[3], "hset");
    return number_reply(1);
  });
}

CommandReply run_hincrby(Call& call) {
  const std::optional<std::int64_t> increment = parse_integer(call.words[3]);
  if (!increment) return not_an_integer();
  return with_field(call, [&](const Entry* field) {
    const std::optional<std::int64_t> value = field == nullptr ? 0 : parse_integer(field->value());
    if (!value) return error("hash value is not an integer");
    std::int64_t sum = 0;
    if (__builtin_add_overflow(*value, *increment, &sum)) {
      return error("increment or decrement would overflow");
    }
    put_field(call, field, std::to_string(sum), call.name);
    return CommandReply{sum};
  });
}

CommandReply run_hincrbyfloat(Call& call) {
  if (!call.meter.spend(2 * float_steps(call.words[3]))) return {};
  const FloatSum::Status increment = add_floats("0", call.words[3]).status;
  if (increment == FloatSum::Status::BadIncrement) return not_a_float();
  if (increment == FloatSum::Status::NotFinite) return error("value is NaN or Infinity");
  return with_field(call, [&](const Entry* field) {
    if (field != nullptr && !call.meter.spend(float_steps(field->value()))) return CommandReply{};
    const FloatSum sum = add_floats(field == nullptr ? "0" : field->value(), call.words[3]);
    if (sum.status == FloatSum::Status::BadValue) return error("hash value is not a float");
    if (sum.status != FloatSum::Status::Ok) return error("increment would produce NaN or Infinity");
    CommandReply reply = element_reply(call, sum.text);
    if (!is_failure(reply)) put_field(call, field, sum.text, call.name);
    return reply;
  });
}

CommandReply run_hget(Call& call) {
  return with_value(
      call, [&](Value value) { return value ? element_reply(call, *value) : CommandReply{}; });
}

CommandReply run_hexists(Call& call) {
  return with_value(call, [](Value value) { return number_reply(value ? 1 : 0); });
}

CommandReply run_hstrlen(Call& call) {
  return with_value(call, [](Value value) { return number_reply(value.value_or("").size()); });
}

CommandReply run_hmget(Call& call) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  if (hash.wrong_type) return wrong_type();
  Elements fields;
  std::size_t size = 0;
  for (const std::string_view name : call.words.subspan(2)) {
    const Entry* const field = fields.emplace_back(field_of(call, hash, name));
    size += reply_item_charge + (field == nullptr ? 0 : field->value().size());
  }
  if (!call.take_room(size, fields.size())) return call.no_room();
  CommandReply::Array values;
  values.reserve(fields.size());
  for (const Entry* const field : fields) {
    values.push_back(field == nullptr ? CommandReply{} : text_reply(field->value()));
  }
  return {std::move(values)};
}

CommandReply run_hkeys(Call& call) {
  return list_fields(call, Shown::Key);
}

CommandReply run_hvals(Call& call) {
  return list_fields(call, Shown::Value);
}

CommandReply run_hgetall(Call& call) {
  const Found<Hash> hash = hash_to_traverse(call);
  if (hash.wrong_type) return wrong_type();
  const Elements fields = all_fields(call, hash);
  if (!take_room_for(call, fields, Shown::KeyAndValue)) return call.no_room();
  CommandReply::Map map;
  map.reserve(fields.size());
  for (const Entry* const field : fields) {
    map.emplace_back(text_reply(field->key()), text_reply(field->value()));
  }
  return {std::move(map)};
}

CommandReply run_hrandfield(Call& call) {
  RandomChoice choice;
  if (Refusal refusal = choice.parse(call.words, "withvalues", Shown::KeyAndValue)) return *refusal;
  const Found<Hash> hash = hash_to_traverse(call);
  if (hash.wrong_type) return wrong_type();
  if (hash.value == nullptr) return choice.reply(call, nullptr);
  // A read must not change the hash, so it chooses from a copy without the expired fields.
  Hash live = *hash.value;
  const std::size_t expired = live.expired_count(call.keys.expired_to_ms());
  if (!call.meter.spend(2 * cost::insertion * expired) ||
      !call.meter.hold(element_charge * std::min(live.size(), 32 * expired)))
    return {};
  live.erase_expired(call.keys.expired_to_ms());
  if (!choice.takes_all(live.size())) return choice.reply(call, &live.tree());
  return elements_reply(call, live.in_order(call.meter), choice.shown);
}

CommandReply run_hscan(Call& call) {
  const Found<Hash> hash = hash_to_traverse(call);
  if (hash.value == nullptr) return scan_elements(call, {.wrong_type = hash.wrong_type});
  return scan_elements(
      call, {.by_hash = &hash.value->tree(),
             .all = hash.value->is_small() ? hash.value->in_order(call.meter) : Elements{},
             .second = [](const Entry& field) { return std::string{field.value()}; },
             .keys_only_option = "novalues"});
}

}  // namespace parley::kv::hashes
