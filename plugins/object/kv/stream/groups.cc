// SPDX-License-Identifier: Apache-2.0
//
// XGROUP, which manages the consumer groups of a stream and their consumers.
#include <algorithm>
#include <string>

#include "plugins/object/kv/stream/commands.h"

namespace parley::kv::streams {
namespace {

constexpr std::string_view xgroup_help[] = {
    "XGROUP <subcommand> [<argument> ...]. The subcommands are:",
    "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    "    Adds a group that reads the entries after the ID. MKSTREAM creates an absent stream.",
    "CREATECONSUMER <key> <group> <consumer>",
    "    Adds a consumer to the group.",
    "DELCONSUMER <key> <group> <consumer>",
    "    Removes the consumer and its pending entries.",
    "DESTROY <key> <group>",
    "    Removes the group.",
    "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
    "    Makes the group continue after the ID.",
    "HELP",
    "    Prints this text."};

struct GroupOptions {
  bool creates_stream = false;
  std::int64_t entries_read = unknown_count;
};

/// One subcommand at work on a stream. `group` is the one that the command names, if it exists.
struct GroupChange {
  Call& call;
  Edit<Stream>& stream;
  std::optional<Group> group;
  GroupOptions options;
};

/// A count above the entries that were added would make the lag negative.
std::int64_t given_entries_read(const GroupChange& change) {
  const std::int64_t given = change.options.entries_read;
  const std::uint64_t added = change.stream->counters().entries_added;
  const bool is_capped = change.call.state.has_newer_options() && std::cmp_greater(given, added);
  return is_capped ? static_cast<std::int64_t>(added) : given;
}

CommandReply create_group(GroupChange& change) {
  const Words words = change.call.words;
  if (words.size() > 8) return subcommand_syntax_error("XGROUP", words[1]);
  const std::optional<Id> id =
      words[4] == "$" ? change.stream->counters().last_id : parse_id(words[4]);
  if (!id) return invalid_id();
  if (change.group) return {CommandReply::Failure{"BUSYGROUP Consumer Group name already exists"}};
  if (words[3].size() > name_size_max) return name_too_large();
  change.stream->put_group({words[3], *id, given_entries_read(change)});
  change.stream.set_changed(true);
  return ok_reply();
}

CommandReply set_group_id(GroupChange& change) {
  const Words words = change.call.words;
  if (!change.group) return no_group(words[2], words[3]);
  if (words.size() > 7) return subcommand_syntax_error("XGROUP", words[1]);
  const std::optional<Id> id =
      words[4] == "$" ? change.stream->counters().last_id : parse_bound(words[4]);
  if (!id) return invalid_id();
  change.stream->put_group({words[3], *id, given_entries_read(change), change.group->number});
  change.stream.set_changed(true);
  change.call.keys.signal(words[2]);
  return ok_reply();
}

CommandReply destroy_group(GroupChange& change) {
  if (!change.group) return number_reply(0);
  change.stream->erase_group(*change.group);
  change.stream.set_changed(true);
  change.call.keys.signal(change.call.words[2]);
  return number_reply(1);
}

CommandReply create_consumer(GroupChange& change) {
  const Words words = change.call.words;
  if (!change.group) return no_group(words[2], words[3]);
  if (words[4].size() > name_size_max) return name_too_large();
  if (change.stream->find_consumer(change.group->number, words[4])) return number_reply(0);
  const std::int64_t now_ms = change.call.keys.now_ms();
  change.stream->see_consumer(change.group->number, words[4], now_ms,
                              change.call.moment.like_valkey ? never_active : now_ms);
  change.stream.set_changed(true);
  return number_reply(1);
}

CommandReply delete_consumer(GroupChange& change) {
  const Words words = change.call.words;
  if (!change.group) return no_group(words[2], words[3]);
  const std::uint64_t group = change.group->number;
  const std::optional<Consumer> consumer = change.stream->find_consumer(group, words[4]);
  if (!consumer) return number_reply(0);
  const std::size_t pending = change.stream->pending_of_consumer(consumer->number).size();
  change.stream->erase_consumer(group, *consumer);
  change.stream.set_changed(true);
  return number_reply(pending);
}

struct GroupSubcommand {
  std::string_view name;
  std::size_t words_count;
  bool has_options;
  CommandReply (*run)(GroupChange& change);
};

constexpr GroupSubcommand group_subcommands[] = {{"create", 5, true, create_group},
                                                 {"createconsumer", 5, false, create_consumer},
                                                 {"delconsumer", 5, false, delete_consumer},
                                                 {"destroy", 4, false, destroy_group},
                                                 {"help", 2, false, nullptr},
                                                 {"setid", 5, true, set_group_id}};

std::optional<CommandReply> parse_group_options(Words words, GroupOptions& options) {
  for (std::size_t at = 5; at < words.size(); ++at) {
    if (is_word(words[at], "mkstream") && is_word(words[1], "create")) {
      options.creates_stream = true;
    } else if (is_word(words[at], "entriesread") && at + 1 < words.size()) {
      const std::optional<std::int64_t> count = parse_integer(words[++at]);
      if (!count) return not_an_integer();
      if (*count < unknown_count) return error("value for ENTRIESREAD must be positive or -1");
      options.entries_read = *count;
    } else {
      return subcommand_syntax_error("XGROUP", words[1]);
    }
  }
  return std::nullopt;
}

}  // namespace

CommandReply run_xgroup(Call& call) {
  const Words words = call.words;
  const auto* const subcommand = std::ranges::find_if(
      group_subcommands, [&](const GroupSubcommand& each) { return is_word(words[1], each.name); });
  if (subcommand == std::end(group_subcommands)) return unknown_subcommand("XGROUP", words[1]);
  if (words.size() < subcommand->words_count ||
      (words.size() > subcommand->words_count && !subcommand->has_options)) {
    return wrong_arity("xgroup|" + std::string{subcommand->name});
  }
  if (subcommand->run == nullptr) return help_reply(call, xgroup_help);
  GroupOptions options;
  if (auto wrong = parse_group_options(words, options)) return *std::move(wrong);
  const std::string event = "xgroup-" + std::string{subcommand->name};
  Edit<Stream> stream = call.keys.edit<Stream>(words[2], event);
  if (stream.wrong_type()) return wrong_type();
  stream.set_changed(false);
  if (!stream.existed() && !options.creates_stream) {
    return error(
        "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use "
        "the MKSTREAM option to create an empty stream automatically.");
  }
  GroupChange change{call, stream, stream->find_group(words[3]), options};
  return subcommand->run(change);
}

}  // namespace parley::kv::streams
