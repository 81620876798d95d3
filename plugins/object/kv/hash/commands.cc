// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hash/commands.h"

#include <string>
#include <utility>

#include "plugins/object/kv/numbers.h"

namespace parley::kv::hashes {
namespace {

/// Null if the key or the field is absent.
const Entry* field_of(const Found<Hash>& hash, std::string_view field) {
  return hash.value == nullptr ? nullptr : hash.value->find(field);
}

/// Calls `reply` with the command's field, or with null if it is absent.
template <class Reply>
CommandReply with_field(Call& call, Reply&& reply) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  return hash.wrong_type ? wrong_type() : reply(field_of(hash, call.words[2]));
}

/// Precondition: the command's key is absent or holds a hash.
void put_field(Call& call, std::string_view value) {
  call.keys.edit<Hash>(call.words[1])->put(call.words[2], value);
}

Elements all_fields(Call& call, const Found<Hash>& hash) {
  return hash.value == nullptr ? Elements{} : hash.value->in_order(call.meter);
}

CommandReply list_fields(Call& call, Shown shown) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  return hash.wrong_type ? wrong_type() : elements_reply(call, all_fields(call, hash), shown);
}

}  // namespace

CommandReply run_hset(Call& call) {
  if (call.words.size() % 2 != 0) return wrong_arity(call.name);
  Edit<Hash> hash = call.keys.edit<Hash>(call.words[1]);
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
    put_field(call, call.words[3]);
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
    put_field(call, std::to_string(sum));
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
    if (!is_failure(reply)) put_field(call, sum.text);
    return reply;
  });
}

CommandReply run_hget(Call& call) {
  return with_field(call, [&](const Entry* field) {
    return field == nullptr ? CommandReply{} : element_reply(call, field->value());
  });
}

CommandReply run_hexists(Call& call) {
  return with_field(call,
                    [](const Entry* field) { return number_reply(field == nullptr ? 0 : 1); });
}

CommandReply run_hstrlen(Call& call) {
  return with_field(call, [](const Entry* field) {
    return number_reply(field == nullptr ? 0 : field->value().size());
  });
}

CommandReply run_hmget(Call& call) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  if (hash.wrong_type) return wrong_type();
  Elements fields;
  std::size_t size = 0;
  for (const std::string_view name : call.words.subspan(2)) {
    const Entry* const field = fields.emplace_back(field_of(hash, name));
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
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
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
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  if (hash.wrong_type) return wrong_type();
  if (hash.value == nullptr) return choice.reply(call, nullptr);
  if (!choice.takes_all(hash.value->size())) return choice.reply(call, &hash.value->tree());
  return elements_reply(call, hash.value->in_order(call.meter), choice.shown);
}

CommandReply run_hscan(Call& call) {
  const Found<Hash> hash = call.keys.find_as<Hash>(call.words[1]);
  if (hash.value == nullptr) return scan_elements(call, {.wrong_type = hash.wrong_type});
  return scan_elements(
      call, {.by_hash = &hash.value->tree(),
             .all = hash.value->is_small() ? hash.value->in_order(call.meter) : Elements{},
             .second = [](const Entry& field) { return std::string{field.value()}; }});
}

}  // namespace parley::kv::hashes
