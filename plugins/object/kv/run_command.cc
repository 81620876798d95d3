// SPDX-License-Identifier: Apache-2.0
//
// What happens to every command around its own work, and several commands as one.
#include <algorithm>
#include <array>
#include <string>

#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/dry_run.h"
#include "plugins/object/kv/eviction.h"
#include "plugins/object/kv/garbage.h"
#include "plugins/object/kv/key_positions.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/quota.h"
#include "plugins/object/kv/read_counts.h"
#include "plugins/object/kv/returning.h"
#include "plugins/object/kv/savepoint.h"
#include "plugins/object/kv/server/permissions.h"
#include "plugins/object/kv/waiting.h"

namespace parley::kv {
namespace {

constexpr std::size_t reply_overhead = 16;    ///< Of one string.
constexpr std::size_t echoed_size_max = 128;  ///< Of a client's words in an error.

CommandReply unknown_command(Words words) {
  std::string arguments;
  for (const std::string_view word : words.subspan(1)) {
    if (arguments.size() >= echoed_size_max) break;
    const std::string part = printable(word.substr(0, echoed_size_max - arguments.size()));
    arguments += '\'' + part + "' ";
  }
  return error("unknown command '" + printable(words[0]) +
               "', with args beginning with: " + arguments);
}

CommandReply nested_call(std::string_view name) {
  std::string upper{name};
  std::transform(upper.begin(), upper.end(), upper.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return error(upper + " calls can not be nested");
}

/// What of a writing command is larger than may be kept; nullopt if nothing is.
std::optional<CommandReply> too_large(const CommandSpec& spec, Words words, std::size_t value_max) {
  const std::size_t longest = std::ranges::max(words, {}, &std::string_view::size).size();
  if (longest <= key_size_max) return std::nullopt;
  bool large_key = false;
  for_each_key(spec, words,
               [&](std::string_view key) { large_key = large_key || key.size() > key_size_max; });
  if (large_key) return key_too_large();
  if (longest > value_max) {
    return error("value exceeds maximum allowed size (" + std::to_string(value_max) + " bytes)");
  }
  return std::nullopt;
}

/// Whether the command did nothing only because others of its method had taken so much.
bool came_too_late(const Call& batch, const CommandReply& reply) {
  return is_failure(reply) && (reply == batch.no_room() || reply == search_too_long());
}

/// The specification, if the words keep to it.
const CommandSpec* usable(Words words, std::uint32_t cluster_version = version_with_waits) {
  const CommandSpec* const spec = known_command(cluster_version, words[0]);
  return spec != nullptr && has_arity(*spec, words.size()) ? spec : nullptr;
}

bool may_run_within(const CommandSpec& spec, Within within, std::uint32_t cluster_version) {
  return within == Within::Nothing || (spec.flags & nests) == 0 ||
         (within == Within::Batch && spec.run == run_parley_exec &&
          cluster_version >= version_with_batched_transactions);
}

bool only_reads_within(Words words, Within within, std::uint32_t cluster_version) {
  words = address_of(cluster_version, words).words;
  const CommandSpec* const spec = usable(words, cluster_version);
  if (spec == nullptr || (spec->flags & reads) != 0 ||
      !may_run_within(*spec, within, cluster_version))
    return true;
  if (spec->run != run_parley_exec && spec->run != run_parley_batch) return false;
  const Within inner = spec->run == run_parley_exec ? Within::Transaction : Within::Batch;
  const std::optional<Transaction> transaction = parse_transaction(words, cluster_version);
  return !transaction || std::ranges::all_of(transaction->commands, [&](Words nested) {
    return only_reads_within(nested, inner, cluster_version);
  });
}

std::optional<std::size_t> parse_database(std::string_view word) {
  const auto number = static_cast<std::size_t>(parse_integer(word).value_or(-1));
  return number < databases_count ? std::optional{number} : std::nullopt;
}

void take_database(Addressed& command) {
  if (command.words.size() < 3 || !is_word(command.words[0], "parley.db")) return;
  if (const std::optional<std::size_t> database = parse_database(command.words[1])) {
    command.database = *database;
    command.words = command.words.subspan(2);
  }
}

/// The error if the command's user may not run it. A script has other words in the log than at the
/// leader, so script::Execution checks it.
std::optional<CommandReply> check_permission(Call& call, const CommandSpec& spec) {
  if (spec.group == "scripting") return std::nullopt;
  std::uint64_t steps = 0;
  const Words words = call.words.subspan(spec.run == run_parley_wait ? wait_words_count : 0);
  const std::optional<server::Denial> denial =
      server::denial_of(call, words, call.keys.database(), steps);
  call.meter.record(steps);
  if (!denial) return std::nullopt;
  return denial->for_client(call.moment);
}

/// `version`, or `database:version`.
std::optional<Transaction::Watched> parse_watched(std::string_view key, std::string_view word,
                                                  std::uint32_t cluster_version) {
  std::optional<std::size_t> database = 0;
  const std::size_t colon = word.find(':');
  if (colon != std::string_view::npos && cluster_version >= version_with_collections) {
    database = parse_database(word.substr(0, colon));
    word.remove_prefix(colon + 1);
  }
  const std::optional<std::int64_t> version = parse_integer(word);
  if (!database || !version) return std::nullopt;
  return Transaction::Watched{key, *version, *database};
}

/// PARLEY.WATCH answers for an absent key with a negative number, which holds the last version
/// that any key was given. This is its own inverse.
std::int64_t absence_token(std::int64_t number) {
  return -1 - number;
}

bool watched_key_changed(const Call& call, const Transaction& transaction) {
  std::vector<Deletions::Record> absent;
  for (const auto& [key, version, database] : transaction.watched) {
    const Keys keys = call.keys.in(database);
    if (version >= 0 || call.state.cluster_version < version_with_quota) {
      if (keys.version_of(key) != static_cast<std::uint64_t>(version)) return true;
      continue;
    }
    const auto since = static_cast<std::uint64_t>(absence_token(version));
    if (call.state.swap_version > since) return true;
    // After a swap, the key may have come from or gone to any other swapped database.
    const auto is_swapped = [&](std::size_t number) {
      return call.state.swap_version_of(number) > since;
    };
    for (std::size_t number = 0; number < databases_count; ++number) {
      if (number != database && !(is_swapped(database) && is_swapped(number))) continue;
      // An entry that has expired counts too, if it was written or swapped after the watch.
      const Entry* const entry = keys.in(number).tree().find(hash_of(key), key);
      if (entry != nullptr &&
          (entry->version() > since || is_swapped(number) || keys.is_live(*entry)))
        return true;
      absent.emplace_back(keys.in(number).deletion_hash(key), since);
    }
  }
  return call.state.deletions.any_after(std::move(absent));
}

/// Under PARLEY.WITH, a reply that has no room rolls the transaction back, so that the caller can
/// repeat it. Otherwise only that command fails. An exceeded budget always rolls it back, and so
/// does a limit that earlier members of its batch have helped to reach.
CommandReply run_transaction(Call& call, const Transaction& transaction) {
  std::optional<Savepoint> before;
  Meter& meter = call.meter;
  if (!meter.hold(cost::word * 2 * transaction.watched.size())) return over_budget(meter);
  if (call.moment.has_reply_limit || meter.is_limited()) before.emplace(call);
  if (transaction.commands.size() > 1) prefetch_keys(call.state, transaction.commands);
  CommandReply::Array replies;
  replies.reserve(std::min<std::uint64_t>(transaction.commands.size(),
                                          meter.memory_max() / cost::reply_item + 1));
  for (const Words words : transaction.commands) {
    if (call.moment.over_ceiling) break;
    call.moment.script_refused = false;
    const std::size_t room = meter.reply_room();
    const CommandReply& reply = replies.emplace_back(
        run_command(call.state, call.moment, words, Within::Transaction, call.keys.database()));
    const bool is_postponed = call.moment.batch_position > 0 && came_too_late(call, reply);
    if ((call.moment.script_refused || is_postponed) && before) {
      before->roll_back();
      return reply;
    }
    const bool is_kept = meter.hold(memory_to_keep(reply, room - meter.reply_room()));
    if (!is_kept || (call.moment.has_reply_limit && is_failure(reply) && reply == call.no_room())) {
      before.value().roll_back();
      return is_kept ? call.no_room() : over_budget(meter);
    }
  }
  return {std::move(replies)};
}

CommandReply malformed_transaction(const Call& call, const std::string& syntax) {
  const std::size_t most = call.state.limits().transaction_commands;
  return error("syntax error: expected " + syntax +
               (most == SIZE_MAX ? "" : " with at most " + std::to_string(most) + " commands"));
}

/// Whether SORT stores its result in another key, or has a pattern that names keys.
bool sorts_with_other_keys(Words words) {
  for (std::size_t i = 2; i + 1 < words.size(); ++i) {
    if (is_word(words[i], "store")) {
      if (words[++i] != words[1]) return true;
    } else if (is_word(words[i], "by") || is_word(words[i], "get")) {
      if (words[++i].find('*') != std::string_view::npos) return true;
    }
  }
  return false;
}

/// What keys a command is about: a conjunction over all its parts.
struct KeysSeen {
  std::optional<std::string_view> key{};
  bool several = false;
  bool has_command = false;

  void see(std::string_view seen) {
    several = several || (key && *key != seen);
    key = seen;
  }
  void see_command(Words words) {
    words = address_of(version_with_returns, words).words;
    const CommandSpec* const spec = usable(words);
    if (spec == nullptr) return;  // An error, whatever the state.
    has_command = true;
    if (spec->run == run_parley_rewind && words.size() == 2) return see(words[1]);
    const bool of_all = spec->first_key == 0 && spec->key_count_at == 0 &&
                        spec->run != run_command_command && spec->run != run_time;
    // Libraries of functions belong to the whole store.
    several = several || of_all || spec->name.starts_with("fcall") ||
              (spec->name.starts_with("sort") && sorts_with_other_keys(words));
    for_each_key(*spec, words, [this](std::string_view one) { see(one); });
  }
};

}  // namespace

bool Call::take_room(std::size_t bytes, std::size_t items) {
  return meter.take_reply(bytes + reply_overhead, items);
}

CommandReply Call::no_room() const {
  if (!moment.has_reply_limit)
    return reply_too_large(std::max(state.limits().reply_size, moment.raised_reply_size));
  return {CommandReply::Failure{
      "REPLYLIMIT the reply exceeds the limit of PARLEY.WITH. Nothing was applied"}};
}

bool Call::may_grow(std::uint64_t bytes) {
  const std::uint64_t ceiling = moment.memory_ceiling;
  if (ceiling != no_memory_quota && bytes > ceiling - std::min(ceiling, state.memory_used())) {
    moment.over_ceiling = true;
  }
  return !moment.over_ceiling;
}

std::vector<std::string_view> keys_of(const CommandSpec& spec, Words words) {
  std::vector<std::string_view> keys;
  for_each_key(spec, words, [&](std::string_view key) { keys.push_back(key); });
  return keys;
}

Addressed address_of(std::uint32_t cluster_version, Words words, std::size_t database) {
  Addressed command{database, words};
  if (cluster_version < version_with_collections) return command;
  command.has_take = cluster_version >= version_with_returns && words.size() > take_words_count &&
                     is_word(words[0], "parley.take");
  if (command.has_take) command.words = words.subspan(take_words_count);
  take_database(command);
  if (command.words.size() > 3 && is_word(command.words[0], "parley.as") &&
      cluster_version >= version_with_users) {
    command.caller = command.words.subspan(1, 2);
    command.words = command.words.subspan(3);
    take_database(command);
  }
  return command;
}

Words without_options(std::uint32_t cluster_version, Words words) {
  const bool has_options = words.size() > 3 && is_word(words[0], "parley.with") &&
                           cluster_version >= version_with_collections;
  return has_options ? words.subspan(3) : words;
}

bool only_reads(Words words, std::uint32_t cluster_version) {
  return only_reads_within(without_options(cluster_version, words), Within::Nothing,
                           cluster_version);
}

std::optional<std::string_view> only_key(Words words) {
  KeysSeen seen;
  words = address_of(version_with_returns, without_options(version_with_waits, words)).words;
  const CommandSpec* spec = usable(words);
  if (spec != nullptr && spec->run == run_parley_tick) {
    words = address_of(version_with_waits, words.subspan(1)).words;
    spec = usable(words);
  }
  if (spec == nullptr || (spec->run != run_parley_exec && spec->run != run_parley_batch)) {
    seen.see_command(words);
  } else if (const auto transaction = parse_transaction(words)) {
    for (const auto& watched : transaction->watched) seen.see(watched.key);
    for (const Words nested : transaction->commands) seen.see_command(nested);
  }
  // An error, or a batch without commands, concerns no partition.
  if (seen.several || (!seen.key && !seen.has_command)) return std::nullopt;
  return seen.key.value_or("");
}

std::optional<std::string_view> only_key_before_version_5(Words words) {
  KeysSeen seen;
  const auto see_command = [&](Words command) {
    const CommandSpec* const known = usable(command, version_with_collections);
    if (known == nullptr || known->run == run_command_command) return;
    if (known->run == run_parley_rewind && command.size() == 2) return seen.see(command[1]);
    seen.several = seen.several || known->first_key == 0;
    for_each_key(*known, command, [&](std::string_view key) { seen.see(key); });
  };
  const CommandSpec* spec = usable(words, version_with_collections);
  if (spec != nullptr && spec->run == run_parley_tick) {
    words = words.subspan(1);
    spec = usable(words, version_with_collections);
  }
  if (spec == nullptr || (spec->flags & nests) == 0) {
    see_command(words);
  } else if (const auto transaction = parse_transaction(words)) {
    for (const auto& watched : transaction->watched) seen.see(watched.key);
    std::ranges::for_each(transaction->commands, see_command);
  }
  return seen.several ? std::nullopt : seen.key;
}

bool stays_within(std::string_view partition, Words words) {
  KeysSeen seen;
  seen.see_command(words);
  return !seen.several && (!seen.key || partition_of(*seen.key) == partition);
}

CommandReply run_command(State& state, Moment& moment, Words words, Within within,
                         std::size_t database) {
  const Addressed inner = address_of(state.cluster_version, words, database);
  if (inner.has_take) return run_taking(state, moment, words, within, database);
  const server::CallerScope scope{moment, inner.caller};
  words = inner.words;
  database = inner.database;
  const CommandSpec* const spec = known_command(state.cluster_version, words[0]);
  if (spec == nullptr) return unknown_command(words);
  if (!has_arity(*spec, words.size())) return wrong_arity(spec->name);
  const bool itself_writes = (spec->flags & (writes | nests)) == writes;
  if (!may_run_within(*spec, within, state.cluster_version)) return nested_call(spec->name);
  if (moment.dry_run != nullptr && !continues_dry_run(*moment.dry_run, *spec))
    return dry_run_has_ended();
  Call call{state, moment, Keys{state, moment, database}, words, spec->name};
  if (within == Within::Nothing && (spec->flags & reads) != 0) call.writer = moment.writer;
  if (!moment.user.empty()) {
    if (auto denied = check_permission(call, *spec)) return *std::move(denied);
  }
  const Garbage::Scope freeing{(spec->flags & reads) == 0 ? moment.garbage_to_use() : nullptr,
                               state};
  if (itself_writes) {
    call.keys.begin_write();
    if (auto wrong = too_large(*spec, words, limits_of(state.cluster_version).value_size))
      return *std::move(wrong);
  }
  if (moment.accesses != nullptr) record_accesses(call, *spec);
  const ReadScope counting{call, *spec};
  // A transaction is charged and deferred as a whole. PARLEY.WAIT leaves both to its command.
  if (spec->run == run_parley_wait) {
    return within == Within::Transaction ? nested_call(spec->name) : spec->run(call);
  }
  if (within == Within::Transaction) return run_metered(call, *spec);
  const auto run = [&call, spec] {
    if ((spec->flags & nests) != 0) return spec->run(call);
    if ((spec->flags & writes) == 0) return run_metered(call, *spec);
    const std::uint64_t growth_max = growth_max_of(call.state, *spec, call.words);
    if (call.state.memory_used() + growth_max <= call.state.quota) return run_metered(call, *spec);
    return run_within_quota(call, growth_max, [&] { return run_metered(call, *spec); });
  };
  const bool may_change = (spec->flags & (reads | nests)) == 0 || spec->run == run_parley_exec;
  const bool yields = moment.is_deferrable && !state.waits.empty() && may_change;
  const auto run_in_turn = [&] { return yields ? run_after_waiters(call, *spec, run) : run(); };
  return state.settings.has_caches() && may_change ? run_with_eviction(call, *spec, run_in_turn)
                                                   : run_in_turn();
}

// PARLEY.EXEC pairs_count (key version)* (words_count word+)*
// PARLEY.BATCH (words_count word+)*
std::optional<Transaction> parse_transaction(Words words, std::uint32_t cluster_version) {
  const std::size_t commands_max = limits_of(cluster_version).transaction_commands;
  Transaction transaction;
  transaction.commands.reserve(std::min<std::size_t>(words.size() / 3, 1024));
  const auto take_count = [&words]() -> std::optional<std::size_t> {
    const std::optional<std::int64_t> count = parse_integer(words.front());
    words = words.subspan(1);
    if (!count || *count < 0 || static_cast<std::size_t>(*count) > words.size()) return {};
    return static_cast<std::size_t>(*count);
  };
  const bool watches = !is_word(words[0], "parley.batch");
  words = words.subspan(1);
  const std::optional<std::size_t> pairs = watches ? take_count() : 0;
  if (!pairs || *pairs > words.size() / 2) return std::nullopt;
  for (std::size_t left = *pairs; left > 0; --left) {
    const auto watched = parse_watched(words[0], words[1], cluster_version);
    if (!watched) return std::nullopt;
    transaction.watched.push_back(*watched);
    words = words.subspan(2);
  }
  while (!words.empty()) {
    const std::optional<std::size_t> count = take_count();
    if (!count || *count == 0) return std::nullopt;
    if (transaction.commands.size() == commands_max) return std::nullopt;
    transaction.commands.push_back(words.first(*count));
    words = words.subspan(*count);
  }
  return transaction;
}

CommandReply run_parley_exec(Call& call) {
  const std::optional<Transaction> transaction =
      parse_transaction(call.words, call.state.cluster_version);
  if (!transaction) {
    return malformed_transaction(call, "PARLEY.EXEC pairs (key version)* (words word+)*");
  }
  if (watched_key_changed(call, *transaction)) return {};
  std::uint64_t growth_max = 0;
  for (const Words command : transaction->commands) {
    const Words words = address_of(call.state.cluster_version, command).words;
    const CommandSpec* const spec = usable(words, call.state.cluster_version);
    if (spec == nullptr) continue;
    growth_max = std::min(growth_max + growth_max_of(call.state, *spec, words), growth_unbounded);
  }
  return run_within_quota(call, growth_max, [&] { return run_transaction(call, *transaction); });
}

/// A command that finds no room has changed nothing and may have it alone, so it
/// and what follows is left to the caller. Each command has a budget of its own, so the batch also
/// ends once they have used an eighth of one.
CommandReply run_parley_batch(Call& call) {
  const std::optional<Transaction> batch =
      parse_transaction(call.words, call.state.cluster_version);
  if (!batch) return malformed_transaction(call, "PARLEY.BATCH (words word+)*");
  CommandReply::Array replies;
  replies.reserve(batch->commands.size());
  Meter& meter = call.meter;
  const std::size_t room = meter.reply_room();
  std::uint64_t steps = 0;
  std::uint64_t kept = 0;
  BatchedTakes takes{call};
  for (std::span rest{batch->commands}; !rest.empty(); rest = rest.subspan(1)) {
    const std::size_t room_before = meter.reply_room();
    if (room - room_before >= batch_reply_size) break;
    if (steps > meter.steps_max() / 8 || kept > meter.memory_max() / 8) break;
    meter.restart();
    call.moment.batch_position = replies.size();
    if (replies.size() % Tree::prefetch_max == 0) prefetch_keys(call.state, rest);
    CommandReply reply = takes.run(rest.front());
    if (call.moment.is_deferred) {
      call.moment.is_deferred = replies.empty();
      break;
    }
    if (!replies.empty() && came_too_late(call, reply)) break;
    if (call.moment.has_reply_limit && is_failure(reply) && reply == call.no_room()) return reply;
    steps += meter.steps();
    kept += memory_to_keep(reply, room_before - meter.reply_room());
    replies.push_back(std::move(reply));
  }
  return {std::move(replies)};
}

// PARLEY.TICK word+
CommandReply run_parley_tick(Call& call) {
  const Words words = call.words.subspan(1);
  // One level, so that no words make it recurse.
  if (is_word(address_of(call.state.cluster_version, words).words[0], call.name)) {
    return nested_call(call.name);
  }
  call.keys.begin_write();
  return run_command(call.state, call.moment, words, Within::Nothing, call.keys.database());
}

// PARLEY.WITH reply_size seed word+
CommandReply run_parley_with(Call& call) {
  if (call.moment.has_reply_limit || call.moment.raised_reply_size > 0)
    return nested_call(call.name);
  const std::int64_t size = parse_integer(call.words[1]).value_or(-1);
  const std::int64_t seed = parse_integer(call.words[2]).value_or(-1);
  if (size < 0 || seed < 0) return not_an_integer();
  // An enclosing command would expect the room only to shrink.
  const bool is_outermost = call.words.size() == call.moment.method.size();
  if (size == raised_reply_request && is_outermost &&
      call.state.cluster_version >= version_with_raised_replies) {
    call.moment.raised_reply_size = raised_reply_size(call.state);
    call.meter.set_reply_room(call.moment.raised_reply_size);
  } else {
    call.moment.has_reply_limit = true;
  }
  call.moment.seed = static_cast<std::uint64_t>(seed);
  const std::size_t room = call.meter.reply_room();
  const std::size_t withheld = room - std::min(room, static_cast<std::size_t>(size));
  call.meter.set_reply_room(room - withheld);
  CommandReply reply = run_command(call.state, call.moment, call.words.subspan(3), Within::Nothing,
                                   call.keys.database());
  call.meter.set_reply_room(call.meter.reply_room() + withheld);
  return reply;
}

// PARLEY.DB number word+. run_command takes a valid prefix off, so this one is wrong.
CommandReply run_parley_db(Call& call) {
  return parse_database(call.words[1]) ? nested_call(call.name) : database_out_of_range();
}

CommandReply run_parley_version(Call& call) {
  CommandReply::Array versions;
  for (const std::string_view key : call.words.subspan(1)) {
    if (!call.take_room(0)) return call.no_room();
    versions.push_back({static_cast<std::int64_t>(call.keys.version_of(key))});
  }
  return {std::move(versions)};
}

CommandReply run_parley_watch(Call& call) {
  // Another member may begin this partition at a lower version, unless this one is committed.
  call.moment.ahead_of_state |= call.state.has_unlogged_version;
  CommandReply reply = run_parley_version(call);
  auto* const versions = std::get_if<CommandReply::Array>(&reply.value);
  if (versions == nullptr) return reply;
  for (CommandReply& each : *versions) {
    std::int64_t& version = std::get<std::int64_t>(each.value);
    if (version == 0) version = absence_token(static_cast<std::int64_t>(call.state.version));
  }
  return reply;
}

}  // namespace parley::kv
