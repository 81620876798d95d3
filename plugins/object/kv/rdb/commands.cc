// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/rdb/commands.h"

#include <algorithm>
#include <string>

#include "plugins/object/kv/quota.h"
#include "plugins/object/kv/rdb/value.h"

namespace parley::kv::rdb {
namespace {

constexpr std::size_t payload_part_size = std::size_t{1} << 20;
/// A compressed payload can stand for much more data, and a store may have no quota.
constexpr std::uint64_t restored_charge_max = std::uint64_t{1} << 30;

struct RestoreOptions {
  bool replaces = false;
  bool absolute = false;
  std::string_view hint{};  ///< IDLETIME or FREQ, which exclude each other and have no effect.
};

std::optional<CommandReply> parse_restore_options(Words words, RestoreOptions& options) {
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::string_view hint = is_word(words[at], "idletime") ? "idletime"
                                  : is_word(words[at], "freq")   ? "freq"
                                                                 : "";
    if (is_word(words[at], "replace")) {
      options.replaces = true;
    } else if (is_word(words[at], "absttl")) {
      options.absolute = true;
    } else if (hint.empty() || at + 1 == words.size() ||
               (!options.hint.empty() && options.hint != hint)) {
      return syntax_error();
    } else {
      options.hint = hint;
      const std::optional<std::int64_t> number = parse_integer(words[++at]);
      if (!number) return not_an_integer();
      if (hint == "idletime" && *number < 0) return error("Invalid IDLETIME value, must be >= 0");
      if (hint == "freq" && (*number < 0 || *number > 255)) {
        return error("Invalid FREQ value, must be >= 0 and <= 255");
      }
    }
  }
  return std::nullopt;
}

/// nullopt: the version or the checksum is wrong.
std::optional<ValueRules> rules_of_payload(ByteView payload, const Call& call) {
  if (payload.size() < payload_footer_size) return std::nullopt;
  Input footer{payload.last(payload_footer_size)};
  const std::uint64_t version = footer.little_endian(payload_version_size);
  const bool is_current = call.state.cluster_version >= version_with_field_expiry;
  const ValueRules rules{version == version_of_valkey_9, is_current, is_current,
                         call.moment.like_valkey};
  const bool is_known =
      is_current ? version <= version_read_max || rules.is_valkey : version <= version_of_redis_7_4;
  if (!is_known || footer.little_endian(checksum_size) !=
                       crc64(0, payload.first(payload.size() - checksum_size)))
    return std::nullopt;
  return rules;
}

CommandReply restore_payload(Call& call, ByteView body, const ValueRules& rules,
                             std::int64_t deadline_ms) {
  const std::string_view key = call.words[1];
  // The value that is replaced makes room.
  const Entry* const old = call.keys.find(key);
  const std::uint64_t others =
      call.state.memory_used() - (old == nullptr ? 0 : call.state.charge_of(*old));
  const std::uint64_t room =
      std::max(call.state.quota_with_allowance(), call.state.memory_used()) - others;
  Input in{body, &call.meter};
  // Below that version, the others were converted before they were logged (wide_payloads.h).
  if (call.state.cluster_version < version_with_valkey_data) in.assume_wide_back_lengths();
  const auto encoding = static_cast<Encoding>(in.byte());
  Value value = read_value(
      in, encoding, {std::min(room, restored_charge_max), call.state.counts_savings()}, rules);
  if (value.had_idempotent_ids && !call.state.mirrors_redis)
    in.fail(Fault::Kind::Unsupported, "the stream has IDs of XADD IDMP, which would be lost");
  if (in.remaining() > 0) in.damaged("more data follows the value");
  if (value.is_empty()) in.damaged("the value has no elements");
  if (const std::optional<Fault>& fault = in.fault()) {
    if (fault->kind != Fault::Kind::TooLarge) return error("Bad data format: " + fault->cause);
    if (room <= restored_charge_max) return out_of_memory();
    return error("restored value exceeds maximum allowed size (" +
                 std::to_string(restored_charge_max) + " bytes)");
  }
  if (value.collection == nullptr) {
    call.keys.put(key, value.text, deadline_ms);
  } else {
    call.keys.store(key, std::move(value.collection), deadline_ms);
  }
  if (deadline_ms > call.keys.now_ms()) call.keys.notify(EventClass::Generic, "restore", key);
  return ok_reply();
}

}  // namespace

CommandReply run_dump(Call& call) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return {};
  // A collection is charged more than its payload takes. The room of the reply covers a part.
  const std::size_t size_max =
      std::min<std::uint64_t>(entry->bytes(), call.state.limits().reply_size) +
      2 * payload_footer_size;
  if (entry->string().size() > call.meter.reply_room()) return call.no_room();
  if (!call.meter.hold(size_max - std::min(size_max, call.meter.reply_room())) ||
      !call.meter.spend(cost::of_parsing(size_max)))
    return {};
  Bytes payload;
  payload.reserve(size_max);
  Output out{payload, call.moment.like_valkey ? BackLengths::Narrow : BackLengths::Wide};
  const Encoding encoding = encoding_of(*entry, call.moment.like_valkey);
  out.encoding(encoding);
  if (entry->is_string()) {
    out.string_value(entry->string());
  } else {
    const std::unique_ptr<ValueWriter> writer = collection_writer(*entry, encoding);
    while (writer->write(out, payload_part_size) && payload.size() <= call.meter.reply_room()) {
    }
  }
  if (!call.take_room(payload.size() + payload_footer_size)) return call.no_room();
  out.little_endian(version_with(encoding), payload_version_size);
  out.little_endian(crc64(0, payload), checksum_size);
  return text_reply(text_of(payload));
}

CommandReply run_restore(Call& call) {
  RestoreOptions options;
  if (auto wrong = parse_restore_options(call.words.subspan(4), options)) return *std::move(wrong);
  if (!options.replaces && call.keys.find(call.words[1]) != nullptr) {
    return {CommandReply::Failure{"BUSYKEY Target key name already exists."}};
  }
  const std::optional<std::int64_t> time = parse_integer(call.words[2]);
  if (!time) return not_an_integer();
  if (*time < 0) return error("Invalid TTL value, must be >= 0");
  const ByteView payload = view_of(call.words[3]);
  const std::optional<ValueRules> rules = rules_of_payload(payload, call);
  if (!rules) return error("DUMP payload version or checksum are wrong");
  const std::optional<std::int64_t> deadline_ms =
      *time == 0 ? no_deadline : deadline_of(*time, 1, options.absolute ? 0 : call.keys.now_ms());
  if (!deadline_ms) return invalid_expire_time(call.name);
  return restore_payload(call, payload.first(payload.size() - payload_footer_size), *rules,
                         *deadline_ms);
}

CommandReply run_parley_revision(Call& call) {
  return number_reply(call.state.version);
}

}  // namespace parley::kv::rdb
