// SPDX-License-Identifier: Apache-2.0
//
// XINFO, which describes a stream, its groups and their consumers.
#include <algorithm>
#include <string>

#include "plugins/object/kv/stream/commands.h"

namespace parley::kv::streams {
namespace {

constexpr std::size_t default_info_count = 10;
/// The room in a reply of the fields of a group or a consumer, without its name.
constexpr std::size_t description_room = 384;
constexpr std::size_t description_items = 18;

constexpr std::string_view xinfo_help[] = {
    "XINFO <subcommand> [<argument> ...]. The subcommands are:",
    "CONSUMERS <key> <group>",
    "    Lists the consumers of the group.",
    "GROUPS <key>",
    "    Lists the groups of the stream.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Describes the stream. FULL adds entries, groups and consumers.",
    "HELP",
    "    Prints this text."};

/// Builds a map. Once a part has no room, nothing more is built and `finish` returns the error.
class Description {
 public:
  explicit Description(Call& call, std::string_view name = {})
      : call_(call), fits_(call.take_room(description_room + name.size(), description_items)) {}

  void add(std::string_view field, CommandReply value) {
    fits_ = fits_ && !is_failure(value);
    if (fits_) fields_.emplace_back(text_reply(field), std::move(value));
  }
  CommandReply finish() { return fits_ ? CommandReply{std::move(fields_)} : call_.no_room(); }

 private:
  Call& call_;
  bool fits_;
  CommandReply::Map fields_;
};

/// An array of what `describe` returns for each value, or the first error.
template <class Value, class Describe>
CommandReply describe_each(const Run<Value>& values, Describe&& describe) {
  CommandReply::Array replies;
  for (const Value value : values) {
    replies.push_back(describe(value));
    if (is_failure(replies.back())) return std::move(replies.back());
  }
  return {std::move(replies)};
}

void add_progress(const Call& call, Description& out, const Stream& stream, const Group& group) {
  const std::optional<std::int64_t> lag =
      stream.lag_of(group, trimmed_under(call.state.cluster_version));
  out.add("last-delivered-id", id_reply(group.last_delivered));
  out.add("entries-read",
          group.entries_read == unknown_count ? CommandReply{} : CommandReply{group.entries_read});
  out.add("lag", lag ? CommandReply{*lag} : CommandReply{});
}

CommandReply describe_consumers(Call& call, const Stream& stream) {
  const std::optional<Group> group = stream.find_group(call.words[3]);
  if (!group) return no_group(call.words[2], call.words[3]);
  return describe_each(stream.consumers(group->number), [&](const Consumer& consumer) {
    Description out{call, consumer.name};
    out.add("name", text_reply(consumer.name));
    out.add("pending", number_reply(stream.pending_of_consumer(consumer.number).size()));
    out.add("idle", {std::max<std::int64_t>(call.keys.now_ms() - consumer.seen_ms, 0)});
    if (call.moment.like_valkey) {
      out.add("inactive",
              {consumer.active_ms == never_active
                   ? never_active
                   : std::max<std::int64_t>(call.keys.now_ms() - consumer.active_ms, 0)});
    }
    return out.finish();
  });
}

CommandReply describe_groups(Call& call, const Stream& stream) {
  return describe_each(stream.groups(), [&](const Group& group) {
    Description out{call, group.name};
    out.add("name", text_reply(group.name));
    out.add("consumers", number_reply(stream.consumers(group.number).size()));
    out.add("pending", number_reply(stream.pending_of_group(group.number).size()));
    add_progress(call, out, stream, group);
    return out.finish();
  });
}

CommandReply describe_consumer_fully(Call& call, const Stream& stream, const Consumer& consumer,
                                     std::size_t count) {
  const Run<Pending> pending = stream.pending_of_consumer(consumer.number);
  Description out{call, consumer.name};
  out.add("name", text_reply(consumer.name));
  out.add("seen-time", {consumer.seen_ms});
  if (call.moment.like_valkey) out.add("active-time", {consumer.active_ms});
  out.add("pel-count", number_reply(pending.size()));
  out.add("pending", describe_each(pending.first(count), [&](const Pending& each) {
            if (!take_record_room(call)) return call.no_room();
            return array_of(id_reply(each.id), CommandReply{each.delivered_ms},
                            number_reply(each.deliveries));
          }));
  return out.finish();
}

CommandReply describe_group_fully(Call& call, const Stream& stream, const Group& group,
                                  std::size_t count) {
  const Run<Pending> pending = stream.pending_of_group(group.number);
  Description out{call, group.name};
  out.add("name", text_reply(group.name));
  add_progress(call, out, stream, group);
  out.add("pel-count", number_reply(pending.size()));
  out.add("pending", describe_each(pending.first(count), [&](const Pending& each) {
            const std::string_view name = stream.consumer_name(each.consumer);
            if (!take_record_room(call, name)) return call.no_room();
            return array_of(id_reply(each.id), text_reply(name), CommandReply{each.delivered_ms},
                            number_reply(each.deliveries));
          }));
  out.add("consumers", describe_each(stream.consumers(group.number), [&](const Consumer& each) {
            return describe_consumer_fully(call, stream, each, count);
          }));
  return out.finish();
}

CommandReply describe_end(Call& call, const Stream& stream, bool last) {
  if (stream.size() == 0) return {};
  const Item item = stream.items()[last ? stream.size() - 1 : 0];
  return take_item_room(call, item) ? item_reply(item) : call.no_room();
}

CommandReply describe_stream(Call& call, const Stream& stream) {
  const Words options = call.words.subspan(3);
  const bool full = !options.empty();
  const bool counted = options.size() == 3 && is_word(options[1], "count");
  if (full && (!is_word(options[0], "full") || (options.size() > 1 && !counted))) {
    return subcommand_syntax_error("XINFO", call.words[1]);
  }
  const std::optional<std::int64_t> given = counted ? parse_integer(options[2]) : -1;
  if (!given) return not_an_integer();
  std::size_t count = *given < 0 ? default_info_count : static_cast<std::size_t>(*given);
  if (count == 0) count = SIZE_MAX;
  // Clients expect these two fields, which describe the structure that Redis uses.
  const std::size_t blocks_count = (stream.size() + 99) / 100;
  Description out{call};
  out.add("length", number_reply(stream.size()));
  out.add("radix-tree-keys", number_reply(blocks_count));
  out.add("radix-tree-nodes", number_reply(blocks_count + 1));
  out.add("last-generated-id", id_reply(stream.counters().last_id));
  out.add("max-deleted-entry-id", id_reply(stream.counters().max_deleted_id));
  out.add("entries-added", number_reply(stream.counters().entries_added));
  out.add("recorded-first-entry-id", id_reply(stream.first_id()));
  if (full) {
    out.add("entries", items_reply(call, stream.items().first(count)));
    out.add("groups", describe_each(stream.groups(), [&](const Group& group) {
              return describe_group_fully(call, stream, group, count);
            }));
  } else {
    out.add("groups", number_reply(stream.groups().size()));
    out.add("first-entry", describe_end(call, stream, false));
    out.add("last-entry", describe_end(call, stream, true));
  }
  return out.finish();
}

}  // namespace

CommandReply run_xinfo(Call& call) {
  const Words words = call.words;
  const std::string what = lower_case(words[1].substr(0, 16));
  const bool of_stream = what == "stream";
  if (!of_stream && what != "groups" && what != "consumers" && what != "help") {
    return unknown_subcommand("XINFO", words[1]);
  }
  const std::size_t words_count = what == "help" ? 2 : what == "consumers" ? 4 : 3;
  if (words.size() < words_count || (words.size() > words_count && !of_stream)) {
    return wrong_arity("xinfo|" + what);
  }
  if (what == "help") return help_reply(call, xinfo_help);
  const Found<Stream> stream = call.keys.find_as<Stream>(words[2]);
  if (stream.wrong_type) return wrong_type();
  if (stream.value == nullptr) return no_such_key();
  if (of_stream) return describe_stream(call, *stream.value);
  return what == "groups" ? describe_groups(call, *stream.value)
                          : describe_consumers(call, *stream.value);
}

}  // namespace parley::kv::streams
