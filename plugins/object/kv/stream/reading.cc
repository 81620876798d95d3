// SPDX-License-Identifier: Apache-2.0
//
// XREAD and XREADGROUP. They never block here: the port waits after a nil reply and repeats the
// command, for which it replaces `$` with the answer of PARLEY.LASTID.
#include <string>
#include <vector>

#include "plugins/object/kv/quota.h"
#include "plugins/object/kv/savepoint.h"
#include "plugins/object/kv/stream/commands.h"

namespace parley::kv::streams {
namespace {

struct Reading {
  bool in_group = false;
  bool like_valkey = false;
  std::optional<std::string_view> group{};
  std::string_view consumer{};
  std::size_t count = SIZE_MAX;
  bool acknowledges = true;
  Words keys{};
  Words ids{};
};

CommandReply only_in_group(const char* option) {
  return error(std::string{"The "} + option +
               " option is only supported by XREADGROUP. You called XREAD instead.");
}

CommandReply unbalanced_streams(const Reading& reading) {
  const bool names_group = reading.like_valkey && reading.in_group;
  const std::string name = names_group ? "'xreadgroup'" : reading.like_valkey ? "'xread'" : "XREAD";
  return error("Unbalanced " + name + " list of streams: for each stream key an ID or '" +
               (names_group ? '>' : '$') + "' must be specified.");
}

std::optional<CommandReply> parse_reading(Words words, Reading& reading) {
  for (Words rest = words.subspan(1); reading.keys.empty();) {
    if (rest.empty()) return syntax_error();
    std::size_t taken = 2;
    if (rest.size() > 1 && is_word(rest[0], "block")) {
      const std::optional<std::int64_t> timeout = parse_integer(rest[1]);
      if (!timeout) return error("timeout is not an integer or out of range");
      if (*timeout < 0) return error("timeout is negative");
    } else if (rest.size() > 1 && is_word(rest[0], "count")) {
      const std::optional<std::int64_t> count = parse_integer(rest[1]);
      if (!count) return not_an_integer();
      reading.count = *count > 0 ? static_cast<std::size_t>(*count) : SIZE_MAX;
    } else if (rest.size() > 1 && is_word(rest[0], "streams")) {
      if (rest.size() % 2 == 0) return unbalanced_streams(reading);
      reading.keys = rest.subspan(1, rest.size() / 2);
      reading.ids = rest.last(rest.size() / 2);
    } else if (rest.size() > 2 && is_word(rest[0], "group")) {
      if (!reading.in_group) return only_in_group("GROUP");
      reading.group = rest[1];
      reading.consumer = rest[2];
      taken = 3;
    } else if (is_word(rest[0], "noack")) {
      if (!reading.in_group) return only_in_group("NOACK");
      reading.acknowledges = false;
      taken = 1;
    } else {
      return syntax_error();
    }
    rest = rest.subspan(taken);
  }
  if (reading.in_group && !reading.group) return error("Missing GROUP option for XREADGROUP");
  if (reading.consumer.size() > name_size_max) return name_too_large();
  return std::nullopt;
}

std::optional<CommandReply> check_source(const Call& call, const Reading& reading,
                                         std::string_view key, std::string_view id) {
  const Found<Stream> stream = call.keys.find_as<Stream>(key);
  if (stream.wrong_type) return wrong_type();
  if (reading.group && (stream.value == nullptr || !stream.value->find_group(*reading.group))) {
    return no_key_or_group(key, *reading.group, " in XREADGROUP with GROUP option");
  }
  if (id == "$" && reading.in_group) {
    return error(
        "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of "
        "this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID "
        "would just return an empty result set.");
  }
  if (id == ">" && !reading.in_group) {
    return error(
        "The > ID can be specified only when calling XREADGROUP using the GROUP <group> "
        "<consumer> option.");
  }
  if (id == "+" && !reading.in_group && call.state.has_newer_options()) return std::nullopt;
  if (id != "$" && id != ">" && !is_id(id)) return invalid_id();
  return std::nullopt;
}

/// How many of these new entries the quota lets a consumer take. If they do not all fit, half of
/// the space is left for other streams and consumers.
std::size_t deliverable(const State& state, const Reading& reading, std::size_t count) {
  if (!reading.acknowledges || state.cluster_version < version_with_budgets) return count;
  const std::uint64_t limit = quota_with_reserve(state);
  const std::uint64_t with_consumer =
      state.memory_used() + pending_charge + 2 * reading.consumer.size();
  const std::uint64_t fitting = (limit - std::min(limit, with_consumer)) / pending_charge;
  return count <= fitting ? count : std::max<std::uint64_t>(fitting / 2, 1);
}

// Each of the next three functions answers for one stream: with its entries, an error, or nil if
// the stream is left out of the reply. Only the first of these changes the stream.

CommandReply read_after(Call& call, const Stream& stream, Id after, std::size_t count) {
  const std::optional<Id> start = successor(after);
  if (!start) return {};
  const Run<Item> items = stream.items(*start).first(count);
  return items.empty() ? CommandReply{} : items_reply(call, items);
}

CommandReply deliver_new(Call& call, const Reading& reading, Stream& stream, Group group) {
  const std::optional<Id> start = successor(group.last_delivered);
  if (!start) return {};
  const Run<Item> wanted = stream.items(*start).first(reading.count);
  const Run<Item> items = wanted.first(deliverable(call.state, reading, wanted.size()));
  if (items.empty()) return {};
  CommandReply reply = items_reply(call, items);
  if (is_failure(reply)) return reply;
  if (reading.acknowledges && !call.may_grow(pending_charge * items.size())) return {};
  const std::int64_t now_ms = call.keys.now_ms();
  const std::uint64_t consumer = stream.see_consumer(group.number, reading.consumer, now_ms);
  for (const Item item : items) {
    stream.count_delivery(group, item.id, trimmed_under(call.state.cluster_version));
    if (reading.acknowledges) stream.put_pending(group.number, {item.id, consumer, now_ms, 1});
  }
  stream.put_group(group);
  return reply;
}

CommandReply deliver_again(Call& call, const Reading& reading, Stream& stream, const Group& group,
                           Id start) {
  CommandReply::Array replies;
  std::vector<Pending> delivered;
  if (const std::optional<Consumer> known = stream.find_consumer(group.number, reading.consumer)) {
    for (const Pending each :
         stream.pending_of_consumer(known->number, start).first(reading.count)) {
      const std::optional<Item> item = stream.find(each.id);
      if (!(item ? take_item_room(call, *item) : take_record_room(call))) return call.no_room();
      if (!call.meter.hold(pending_charge) || !call.meter.spend(2 * cost::insertion))
        return call.no_room();
      replies.push_back(item ? item_reply(*item) : array_of(id_reply(each.id), null_array_reply()));
      if (item) delivered.push_back(each);
    }
  }
  const std::int64_t now_ms = call.keys.now_ms();
  if (!call.moment.like_valkey) stream.see_consumer(group.number, reading.consumer, now_ms);
  for (const Pending& each : delivered) {
    stream.put_pending(group.number, {each.id, each.consumer, now_ms, each.deliveries + 1});
  }
  return {std::move(replies)};
}

/// Precondition: check_source accepts the key and the ID.
CommandReply read_source(Call& call, const Reading& reading, std::string_view key,
                         std::string_view id) {
  // No entry follows `$`, and Redis treats the last ID like `>`.
  const Id after = parse_id(id).value_or(id_max);
  if (!reading.group) {
    const Stream* const stream = call.keys.find_as<Stream>(key).value;
    if (id == "+" && stream != nullptr && stream->size() > 0)
      return items_reply(call, stream->items().without_first(stream->size() - 1));
    return stream == nullptr ? CommandReply{} : read_after(call, *stream, after, reading.count);
  }
  Edit<Stream> stream = call.keys.edit<Stream>(key);
  const Group group = stream->find_group(*reading.group).value_or(Group{});
  const NewConsumerNotifier notifier{stream, group.number};
  const std::optional<Id> start = successor(after);
  CommandReply reply = start ? deliver_again(call, reading, *stream, group, *start)
                             : deliver_new(call, reading, *stream, group);
  stream.set_changed(std::holds_alternative<CommandReply::Array>(reply.value));
  if (!is_failure(reply)) note_poll(call, stream, group.number, reading.consumer);
  return reply;
}

}  // namespace

Sources sources_of(Words words) {
  Reading reading{.in_group = is_word(words[0], "xreadgroup")};
  if (parse_reading(words, reading)) return {};
  return {reading.group, reading.keys, reading.ids};
}

CommandReply run_xread(Call& call) {
  Reading reading{.in_group = call.name == "xreadgroup", .like_valkey = call.moment.like_valkey};
  if (auto wrong = parse_reading(call.words, reading)) return *std::move(wrong);
  const std::size_t names_size = reading.group.value_or("").size() + reading.consumer.size();
  if (!call.meter.spend(cost::of_bytes(names_size) * reading.keys.size())) return {};
  for (std::size_t i = 0; i < reading.keys.size(); ++i) {
    if (auto wrong = check_source(call, reading, reading.keys[i], reading.ids[i])) {
      return *std::move(wrong);
    }
  }
  // A later stream may not fit into the reply after an earlier one has delivered its entries.
  std::optional<Savepoint> before;
  if (reading.in_group && reading.keys.size() > 1) before.emplace(call);
  CommandReply::Map replies;
  for (std::size_t i = 0; i < reading.keys.size(); ++i) {
    if (call.meter.is_limited() && call.moment.over_ceiling) return {};
    const std::string_view key = reading.keys[i];
    CommandReply reply = call.take_room(key.size(), 4)
                             ? read_source(call, reading, key, reading.ids[i])
                             : call.no_room();
    if (is_failure(reply)) {
      if (before) before->roll_back();
      return reply;
    }
    if (std::holds_alternative<CommandReply::Nil>(reply.value)) continue;
    replies.emplace_back(text_reply(key), std::move(reply));
  }
  if (replies.empty()) return null_array_reply();
  return {std::move(replies), CommandReply::Shape::NestedMap};
}

CommandReply run_parley_lastid(Call& call) {
  CommandReply::Array ids;
  for (const std::string_view key : call.words.subspan(1)) {
    const Found<Stream> stream = call.keys.find_as<Stream>(key);
    if (stream.wrong_type) return wrong_type();
    if (!call.take_room(record_room)) return call.no_room();
    ids.push_back(id_reply(stream.value == nullptr ? Id{} : stream.value->counters().last_id));
  }
  return {std::move(ids)};
}

}  // namespace parley::kv::streams
