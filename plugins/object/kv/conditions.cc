// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/conditions.h"

#include <xxhash.h>

#include "core/base/digest.h"
#include "plugins/object/kv/budget.h"

namespace parley::kv {
namespace {

constexpr std::size_t value_digest_size = 16;

std::string value_digest(StringValue value) {
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> hash{XXH3_createState(),
                                                                      XXH3_freeState};
  PARLEY_ASSERT(hash != nullptr);
  XXH3_64bits_reset(hash.get());
  value.for_each_piece(
      [&](std::string_view piece) { XXH3_64bits_update(hash.get(), piece.data(), piece.size()); });
  XXH64_canonical_t big_endian{};
  XXH64_canonicalFromHash(&big_endian, XXH3_64bits_digest(hash.get()));
  return to_hex(ByteView{big_endian.digest});
}

CommandReply delete_if(Call& call, const Entry* entry, const ValueCondition& condition) {
  bool holds = false;
  if (auto wrong = condition.test(call, entry, holds)) return *std::move(wrong);
  return number_reply(holds && call.keys.erase_and_notify(call.words[1]) ? 1 : 0);
}

}  // namespace

std::optional<ValueCondition> ValueCondition::parse(std::string_view word,
                                                    std::string_view operand) {
  for (const std::string_view name : {"ifeq", "ifne", "ifdeq", "ifdne"}) {
    if (is_word(word, name))
      return ValueCondition{operand, name.starts_with("ifd"), name.ends_with("eq")};
  }
  return std::nullopt;
}

std::optional<CommandReply> ValueCondition::test(Call& call, const Entry* entry,
                                                 bool& holds) const {
  if (holds_collection(entry)) return wrong_type();
  bool is_equal = false;
  if (entry != nullptr && of_digest) {
    if (operand.size() != value_digest_size)
      return error("must be exactly 16 hexadecimal characters");
    if (!call.meter.spend(cost::of_bytes(entry->string().size()))) return over_budget(call.meter);
    is_equal = is_word(operand, value_digest(entry->string()));
  } else if (entry != nullptr) {
    is_equal = entry->string() == StringValue{operand};
  }
  holds = is_equal == wants_equal;
  return std::nullopt;
}

CommandReply run_digest(Call& call) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (holds_collection(entry)) return wrong_type();
  if (entry == nullptr || !call.meter.spend(cost::of_bytes(entry->string().size()))) return {};
  return {value_digest(entry->string())};
}

CommandReply run_delifeq(Call& call) {
  return delete_if(call, call.keys.find(call.words[1]), {call.words[2]});
}

CommandReply run_delex(Call& call) {
  if (call.words.size() == 2) return run_del(call);
  if (call.words.size() != 4) return wrong_arity(call.name);
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return number_reply(0);
  if (holds_collection(entry))
    return error("Key should be of string type if conditions are specified");
  const std::optional<ValueCondition> condition =
      ValueCondition::parse(call.words[2], call.words[3]);
  if (!condition) return error("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  return delete_if(call, entry, *condition);
}

}  // namespace parley::kv
