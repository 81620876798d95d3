// SPDX-License-Identifier: Apache-2.0
//
// The commands on the entries that a group has received and not acknowledged.
#include <algorithm>
#include <string>
#include <vector>

#include "plugins/object/kv/stream/commands.h"

namespace parley::kv::streams {
namespace {

constexpr std::size_t default_claim_count = 100;
/// XAUTOCLAIM looks at so many pending entries for each one that it may claim.
constexpr std::size_t looks_per_claim = 10;

CommandReply pending_summary(Call& call, const Stream& stream, const Group& group) {
  const Run<Pending> all = stream.pending_of_group(group.number);
  if (all.empty()) {
    return array_of(number_reply(0), CommandReply{}, CommandReply{}, null_array_reply());
  }
  CommandReply::Array consumers;
  for (const Consumer consumer : stream.consumers(group.number)) {
    if (!call.meter.spend(2 * cost::lookup)) return {};
    const std::size_t count = stream.pending_of_consumer(consumer.number).size();
    if (count == 0) continue;
    if (!take_record_room(call, consumer.name)) return call.no_room();
    consumers.push_back(array_of(text_reply(consumer.name), text_reply(std::to_string(count))));
  }
  return array_of(number_reply(all.size()), id_reply(all[0].id), id_reply(all.back().id),
                  CommandReply{std::move(consumers)});
}

struct PendingRange {
  std::int64_t idle_min_ms = 0;
  Id start{};
  Id end{};
  std::size_t count = 0;
  std::optional<std::string_view> consumer{};
};

std::optional<CommandReply> parse_pending_range(Words words, PendingRange& range) {
  if (words.size() < 3 || words.size() > 6) return syntax_error();
  if (is_word(words[0], "idle")) {
    const std::optional<std::int64_t> idle = parse_integer(words[1]);
    if (!idle) return not_an_integer();
    if (words.size() < 5) return syntax_error();
    range.idle_min_ms = *idle;
    words = words.subspan(2);
  }
  const std::optional<std::int64_t> count = parse_integer(words[2]);
  if (!count) return not_an_integer();
  range.count = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  if (words.size() > 3) range.consumer = words[3];
  if (auto wrong = parse_start(words[0], range.start)) return wrong;
  return parse_end(words[1], range.end);
}

std::int64_t idle_time(const Pending& pending, std::int64_t now_ms) {
  return std::max<std::int64_t>(now_ms - pending.delivered_ms, 0);
}

CommandReply pending_list(Call& call, const Stream& stream, const Run<Pending>& candidates,
                          const PendingRange& range) {
  CommandReply::Array replies;
  for (const Pending pending : candidates) {
    if (replies.size() == range.count) break;
    if (!call.meter.spend(2)) return {};
    const std::int64_t idle = idle_time(pending, call.keys.now_ms());
    if (idle < range.idle_min_ms) continue;
    const std::string_view name = stream.consumer_name(pending.consumer);
    if (!take_record_room(call, name)) return call.no_room();
    replies.push_back(array_of(id_reply(pending.id), text_reply(name), CommandReply{idle},
                               number_reply(pending.deliveries)));
  }
  return {std::move(replies)};
}

/// How XCLAIM and XAUTOCLAIM hand over entries.
struct Claim {
  std::string_view consumer;
  std::int64_t now_ms;
  std::int64_t delivered_ms = now_ms;
  std::int64_t idle_min_ms = 0;
  std::int64_t deliveries = -1;  ///< Negative: the count goes on.
  bool forces = false;
  bool only_ids = false;
  Id last_delivered{};

  bool takes(const Pending& pending) const { return idle_time(pending, now_ms) >= idle_min_ms; }
  /// Charges the reply and the work for handing over one entry.
  bool charge(Call& call, const Item& item) const {
    return (only_ids ? take_record_room(call) : take_item_room(call, item)) &&
           call.meter.hold(pending_charge) &&
           call.meter.spend(2 * cost::insertion + cost::of_bytes(consumer.size()));
  }
};

/// Returns the entry as the reply has it.
CommandReply hand_over(Stream& stream, std::uint64_t group, const Claim& claim, const Item& item,
                       std::uint64_t deliveries) {
  if (!claim.only_ids) ++deliveries;
  if (claim.deliveries >= 0) deliveries = static_cast<std::uint64_t>(claim.deliveries);
  const std::uint64_t consumer = stream.see_consumer(group, claim.consumer, claim.now_ms);
  stream.put_pending(group, {item.id, consumer, claim.delivered_ms, deliveries});
  return claim.only_ids ? id_reply(item.id) : item_reply(item);
}

std::optional<CommandReply> parse_claim_number(std::string_view option, std::string_view word,
                                               Claim& claim) {
  const std::optional<std::int64_t> number = parse_integer(word);
  if (!number) return error("Invalid " + std::string{option} + " option argument for XCLAIM");
  // A time that is not between 1970 and now stands for now.
  const bool is_past = *number >= 0 && *number <= claim.now_ms;
  if (option == "RETRYCOUNT") {
    claim.deliveries = *number;
  } else if (option == "TIME") {
    claim.delivered_ms = is_past ? *number : claim.now_ms;
  } else {
    claim.delivered_ms = is_past ? claim.now_ms - *number : claim.now_ms;
  }
  return std::nullopt;
}

std::optional<CommandReply> parse_claim_options(Words words, Claim& claim) {
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::string_view option = words[at];
    const auto is = [&](std::string_view name) {
      return at + 1 < words.size() && is_word(option, name);
    };
    if (is_word(option, "force")) {
      claim.forces = true;
    } else if (is_word(option, "justid")) {
      claim.only_ids = true;
    } else if (is("idle") || is("time") || is("retrycount")) {
      const char* const name = is("idle") ? "IDLE" : is("time") ? "TIME" : "RETRYCOUNT";
      if (auto wrong = parse_claim_number(name, words[++at], claim)) return wrong;
    } else if (is("lastid")) {
      const std::optional<Id> id = parse_id(words[++at]);
      if (!id) return invalid_id();
      claim.last_delivered = *id;
    } else {
      return error("Unrecognized XCLAIM option '" + printable(option) + '\'');
    }
  }
  return std::nullopt;
}

CommandReply claim_listed(Call& call, Edit<Stream>& stream, Group group, const Claim& claim,
                          const std::vector<Id>& ids) {
  for (const Id id : ids) {
    const std::optional<Item> item = stream->find(id);
    if (item && !claim.charge(call, *item)) return call.no_room();
  }
  if (claim.last_delivered > group.last_delivered) {
    group.last_delivered = claim.last_delivered;
    stream->put_group(group);
    stream.set_changed(true);
  }
  CommandReply::Array replies;
  for (const Id id : ids) {
    const std::optional<Item> item = stream->find(id);
    const std::optional<Pending> pending = stream->find_pending(group.number, id);
    if (!item) {
      if (stream->erase_pending(group.number, id)) stream.set_changed(true);
    } else if (pending ? claim.takes(*pending) : claim.forces) {
      replies.push_back(
          hand_over(*stream, group.number, claim, *item, pending ? pending->deliveries : 1));
      stream.set_changed(true);
    }
  }
  return {std::move(replies)};
}

CommandReply claim_idle(Call& call, Edit<Stream>& stream, std::uint64_t group, const Claim& claim,
                        std::pair<Id, std::size_t> start_and_count) {
  const auto [start, count] = start_and_count;
  std::vector<Pending> found;
  std::size_t looks = 0;
  Id next;
  for (const Pending pending : stream->pending_of_group(group, start)) {
    if (found.size() == count || looks++ == count * looks_per_claim) {
      next = pending.id;
      break;
    }
    if (!call.meter.spend(cost::lookup)) return {};
    const std::optional<Item> item = stream->find(pending.id);
    if (item && !claim.takes(pending)) continue;
    if (!(item ? claim.charge(call, *item) : take_record_room(call))) return call.no_room();
    found.push_back(pending);
  }
  CommandReply::Array claimed;
  CommandReply::Array deleted;
  for (const Pending& pending : found) {
    if (const std::optional<Item> item = stream->find(pending.id)) {
      claimed.push_back(hand_over(*stream, group, claim, *item, pending.deliveries));
    } else {
      stream->erase_pending(group, pending.id);
      deleted.push_back(id_reply(pending.id));
    }
  }
  stream.set_changed(!found.empty());
  return array_of(id_reply(next), CommandReply{std::move(claimed)},
                  CommandReply{std::move(deleted)});
}

}  // namespace

CommandReply run_xack(Call& call) {
  Edit<Stream> stream = call.keys.edit<Stream>(call.words[1]);
  if (stream.wrong_type()) return wrong_type();
  stream.set_changed(false);
  const std::optional<Group> group = stream->find_group(call.words[2]);
  if (!group) return number_reply(0);
  const Words ids = call.words.subspan(3);
  if (!std::ranges::all_of(ids, is_id)) return invalid_id();
  std::size_t count = 0;
  for (const std::string_view word : ids) {
    if (stream->erase_pending(group->number, parse_id(word).value_or(Id{}))) ++count;
  }
  stream.set_changed(count > 0);
  return number_reply(count);
}

CommandReply run_xpending(Call& call) {
  const Words words = call.words;
  const bool summarizes = words.size() == 3;
  PendingRange range;
  if (!summarizes) {
    if (auto wrong = parse_pending_range(words.subspan(3), range)) return *std::move(wrong);
  }
  const Found<Stream> found = call.keys.find_as<Stream>(words[1]);
  if (found.wrong_type) return wrong_type();
  if (found.value == nullptr) return no_key_or_group(words[1], words[2]);
  const Stream& stream = *found.value;
  const std::optional<Group> group = stream.find_group(words[2]);
  if (!group) return no_key_or_group(words[1], words[2]);
  if (summarizes) return pending_summary(call, stream, *group);
  if (!range.consumer) {
    return pending_list(call, stream,
                        stream.pending_of_group(group->number, range.start, range.end), range);
  }
  const std::optional<Consumer> consumer = stream.find_consumer(group->number, *range.consumer);
  if (!consumer) return array_of();
  return pending_list(call, stream,
                      stream.pending_of_consumer(consumer->number, range.start, range.end), range);
}

CommandReply run_xclaim(Call& call) {
  const Words words = call.words;
  Edit<Stream> stream = call.keys.edit<Stream>(words[1]);
  if (stream.wrong_type()) return wrong_type();
  stream.set_changed(false);
  const std::optional<Group> group = stream->find_group(words[2]);
  if (!group) return no_key_or_group(words[1], words[2]);
  const std::optional<std::int64_t> idle_min = parse_integer(words[4]);
  if (!idle_min) return error("Invalid min-idle-time argument for XCLAIM");
  std::vector<Id> ids;
  for (const std::string_view word : words.subspan(5)) {
    const std::optional<Id> id = parse_id(word);
    if (!id) break;
    ids.push_back(*id);
  }
  Claim claim{.consumer = words[3], .now_ms = call.keys.now_ms(), .idle_min_ms = *idle_min};
  if (auto wrong = parse_claim_options(words.subspan(5 + ids.size()), claim)) {
    return *std::move(wrong);
  }
  if (claim.consumer.size() > name_size_max) return name_too_large();
  const NewConsumerNotifier notifier{stream, group->number};
  CommandReply reply = claim_listed(call, stream, *group, claim, ids);
  if (!is_failure(reply)) note_poll(call, stream, group->number, claim.consumer);
  return reply;
}

CommandReply run_xautoclaim(Call& call) {
  const Words words = call.words;
  const std::optional<std::int64_t> idle_min = parse_integer(words[4]);
  if (!idle_min) return error("Invalid min-idle-time argument for XAUTOCLAIM");
  Claim claim{.consumer = words[3], .now_ms = call.keys.now_ms(), .idle_min_ms = *idle_min};
  Id start;
  if (auto wrong = parse_start(words[5], start)) return *std::move(wrong);
  std::size_t count = default_claim_count;
  for (std::size_t at = 6; at < words.size(); ++at) {
    if (is_word(words[at], "count") && at + 1 < words.size()) {
      const std::int64_t given = parse_integer(words[++at]).value_or(0);
      if (given < 1 || given > INT64_MAX / 16) return error("COUNT must be > 0");
      count = static_cast<std::size_t>(given);
    } else if (is_word(words[at], "justid")) {
      claim.only_ids = true;
    } else {
      return syntax_error();
    }
  }
  Edit<Stream> stream = call.keys.edit<Stream>(words[1]);
  if (stream.wrong_type()) return wrong_type();
  stream.set_changed(false);
  const std::optional<Group> group = stream->find_group(words[2]);
  if (!group) return no_key_or_group(words[1], words[2]);
  if (claim.consumer.size() > name_size_max) return name_too_large();
  const NewConsumerNotifier notifier{stream, group->number};
  CommandReply reply = claim_idle(call, stream, group->number, claim, {start, count});
  if (!is_failure(reply)) note_poll(call, stream, group->number, claim.consumer);
  return reply;
}

}  // namespace parley::kv::streams
