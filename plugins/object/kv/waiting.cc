// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/waiting.h"

#include <algorithm>
#include <utility>

#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/list/commands.h"
#include "plugins/object/kv/savepoint.h"
#include "plugins/object/kv/stream/commands.h"

namespace parley::kv {
namespace {

constexpr std::size_t wait_client_size_max = 64;

// The first byte of Wait::wanted. The name of the group or the ID follows the last two.
constexpr char wants_list = 'l';
constexpr char wants_sorted_set = 'z';
constexpr char wants_group = 'g';
constexpr char wants_after_id = 'i';

struct WaitSource {
  DatabaseKey key;
  std::string wanted;
};

std::vector<WaitSource> wait_sources(Call& call, const CommandSpec& spec, Words words) {
  constexpr std::uint64_t source_size = 72;
  const std::size_t database = call.keys.database();
  std::vector<WaitSource> sources;
  const auto add = [&](std::string_view key, char kind, std::string_view detail) {
    if (key.size() > key_size_max || detail.size() > key_size_max) return;
    // The names are copied here, and again when the wait is recorded.
    if (!call.meter.hold(cost::growing(source_size) + key_charge +
                         2 * (key.size() + detail.size())))
      return;
    sources.push_back({{database, std::string{key}}, std::string(1, kind).append(detail)});
  };
  if (spec.run == streams::run_xread) {
    const streams::Sources read = streams::sources_of(words);
    for (std::size_t i = 0; i < read.keys.size(); ++i) {
      add(read.keys[i], read.group ? wants_group : wants_after_id,
          read.group.value_or(read.ids[i]));
    }
    return sources;
  }
  for (const std::string_view key : keys_of(spec, words)) {
    add(key, spec.group == lists::group ? wants_list : wants_sorted_set, {});
    if ((spec.flags & grows) != 0) break;  // The second key of a move is its destination.
  }
  return sources;
}

const Entry* unless_expired(const Entry* entry, std::int64_t now_ms) {
  return entry != nullptr && entry->deadline_ms() > now_ms ? entry : nullptr;
}

const Entry* entry_at(const State& state, const DatabaseKey& key, std::int64_t now_ms) {
  return unless_expired(state.database(key.database).find(hash_of(key.key), key.key), now_ms);
}

/// The entries of a stream that a client with that wait would read.
streams::Run<streams::Item> unread_items(std::string_view wanted, const Entry& entry) {
  const auto& stream = static_cast<const streams::Stream&>(*entry.collection());
  streams::Id after = streams::id_max;
  if (wanted[0] == wants_after_id) {
    after = streams::parse_id(wanted.substr(1)).value_or(after);
  } else if (const std::optional<streams::Group> group = stream.find_group(wanted.substr(1))) {
    after = group->last_delivered;
  }
  const std::optional<streams::Id> first = streams::successor(after);
  return first ? stream.items(*first) : stream.items().first(0);
}

/// How many elements of the entry, which may be null, a client with that wait can take.
std::size_t elements_for(std::string_view wanted, const Entry* entry) {
  if (entry == nullptr || wanted.empty()) return 0;
  if (wanted[0] == wants_list || wanted[0] == wants_sorted_set) {
    const Type type = wanted[0] == wants_list ? Type::List : Type::SortedSet;
    return type_of(*entry) == type ? elements_count(*entry) : 0;
  }
  return type_of(*entry) == Type::Stream ? unread_items(wanted, *entry).size() : 0;
}

bool loses_element(std::string_view wanted, const Entry& had, const Entry* has) {
  const std::size_t before = elements_for(wanted, &had);
  if (before == 0) return false;
  if (has == nullptr || elements_for(wanted, has) < before) return true;
  // XADD with MAXLEN may drop an unread entry for each one that it adds.
  return type_of(had) == Type::Stream &&
         unread_items(wanted, had)[0].id != unread_items(wanted, *has)[0].id;
}

bool is_behind(const Waits::Wait& wait, const Entry* entry) {
  return entry != nullptr && entry->version() == wait.behind_version;
}

/// The key's hold, if its client still waits and can be served.
std::optional<Waits::Hold> current_hold(const Waits& waits, const DatabaseKey& key,
                                        const Entry* entry, std::int64_t now_ms) {
  const std::optional<Waits::Hold> hold = waits.hold_of(key);
  const auto wait = hold ? waits.find(key, hold->client) : std::nullopt;
  const bool lasts = wait && wait->until_ms > now_ms && elements_for(wait->wanted, entry) > 0;
  return lasts ? hold : std::nullopt;
}

std::optional<Waits::Hold> current_hold(const State& state, const DatabaseKey& key,
                                        std::int64_t now_ms) {
  return current_hold(state.waits, key, entry_at(state, key, now_ms), now_ms);
}

/// Accepts the waits that have fewer elements in `after` than in `had`. Empty if none can have.
Waits::Accepts deprived_waits(const Waits& waits, const Entry* had, const State& after,
                              const DatabaseKey& key, std::int64_t now_ms) {
  if (!holds_collection(had)) return {};
  const Entry* has = entry_at(after, key, now_ms);
  // A new deadline could remove the key before the client is served.
  if (has != nullptr && has->deadline_ms() < std::min(had->deadline_ms(), now_ms + hold_ms_max)) {
    has = nullptr;
  }
  // A push deprives no client.
  if (has != nullptr && type_of(*has) == type_of(*had) && type_of(*had) != Type::Stream &&
      elements_count(*has) >= elements_count(*had)) {
    return {};
  }
  const auto has_fewer = [had, has](const Waits::Wait& wait) {
    return loses_element(wait.wanted, *had, has);
  };
  if (!waits.first_by_wanted(key, has_fewer)) return {};
  return [has_fewer, had, now_ms](const Waits::Wait& wait) {
    return wait.until_ms > now_ms && !is_behind(wait, had) && has_fewer(wait);
  };
}

/// False only if the command certainly changes no key that has elements and a blocked client.
bool may_deprive(const State& state, const CommandSpec& spec, Addressed command) {
  if ((spec.flags & reads) != 0) return false;
  // These may change keys that their specification does not name.
  if (spec.first_key == 0 || (spec.flags & amplifies) != 0) return true;
  return std::ranges::any_of(keys_of(spec, command.words), [&](std::string_view key) {
    return state.waits.is_awaited(command.database, key) &&
           state.database(command.database).find(hash_of(key), key) != nullptr;
  });
}

bool transaction_may_deprive(const Call& call) {
  const std::uint32_t version = call.state.cluster_version;
  const Transaction transaction = parse_transaction(call.words, version).value_or(Transaction{});
  return std::ranges::any_of(transaction.commands, [&](Words words) {
    const Addressed command = address_of(version, words, call.keys.database());
    const CommandSpec* const spec = known_command(version, command.words[0]);
    return spec != nullptr && has_arity(*spec, command.words.size()) &&
           may_deprive(call.state, *spec, command);
  });
}

void end_wait(Call& call, const std::vector<WaitSource>& sources, std::string_view client) {
  for (const WaitSource& source : sources) {
    call.state.waits.erase(source.key, client);
    if (call.state.waits.hold_of(source.key) &&
        !current_hold(call.state, source.key, call.keys.now_ms()))
      call.state.waits.end_hold(source.key);
  }
}

std::string_view node_of_client(std::string_view client) {
  return client.substr(0, client.find(':'));
}

/// The earliest wait of another node, if all elements of the key are for such waits. A node chooses
/// among its own clients, so each of them has the turn of its earliest one.
std::optional<Waits::Wait> earlier_turn(const Call& call, const WaitSource& source,
                                        std::string_view client) {
  const Entry* const entry = call.keys.find(source.key.key);
  std::size_t elements = elements_for(source.wanted, entry);
  std::optional<Waits::Wait> earliest;
  bool has_turn = true;
  call.state.waits.first_by_arrival(source.key, source.wanted, [&](const Waits::Wait& wait) {
    if (wait.until_ms <= call.keys.now_ms() || is_behind(wait, entry)) return false;
    if (!earliest) earliest = wait;
    has_turn = elements-- > 0;
    return !has_turn || node_of_client(wait.client) == node_of_client(client);
  });
  return has_turn ? std::nullopt : earliest;
}

/// Null if there is none.
const WaitSource* first_with_elements(const Call& call, const std::vector<WaitSource>& sources) {
  const auto source = std::ranges::find_if(sources, [&](const WaitSource& each) {
    return elements_for(each.wanted, call.keys.find(each.key.key)) > 0;
  });
  return source == sources.end() ? nullptr : &*source;
}

/// Whether a blocked client must leave the elements to other nodes. A node that does not come for
/// its element within hold_ms_max loses its waits for that key.
bool yields_turn(Call& call, const std::vector<WaitSource>& sources, std::string_view client) {
  const WaitSource* const source = first_with_elements(call, sources);
  if (source == nullptr) return false;
  const std::optional<Waits::Wait> earlier = earlier_turn(call, *source, client);
  if (!earlier) return false;
  Waits& waits = call.state.waits;
  const std::int64_t now_ms = call.keys.now_ms();
  const std::optional<Waits::Hold> hold = current_hold(call.state, source->key, now_ms);
  if (!hold) waits.begin_hold(source->key, *earlier, now_ms);
  if (!hold || now_ms - hold->since_ms < hold_ms_max) return true;
  waits.erase_each(Waits{waits}, source->key,
                   [node = node_of_client(earlier->client)](const Waits::Wait& wait) {
                     return node_of_client(wait.client) == node;
                   });
  waits.end_hold(source->key);
  return false;
}

/// A client keeps its arrival over all attempts of one command.
std::uint64_t arrival_of(const State& state, const std::vector<WaitSource>& sources,
                         std::string_view client) {
  if (node_of_client(client) == client || sources.empty()) return 0;
  const std::optional<Waits::Wait> wait = state.waits.find(sources.front().key, client);
  return wait ? wait->arrival : state.version + 1;
}

void record_wait(Call& call, const std::vector<WaitSource>& sources, std::string_view client,
                 std::int64_t lease_ms, std::uint64_t arrival, bool comes_later) {
  const std::int64_t until_ms = call.keys.now_ms() + std::min(lease_ms, wait_lease_ms_max);
  // The next client gets a later arrival, even if no key changes in between.
  if (call.state.cluster_version >= version_with_ordered_arrivals &&
      arrival == call.state.version + 1)
    ++call.state.version;
  for (const WaitSource& source : sources) {
    const Entry* const entry = comes_later ? call.keys.find(source.key.key) : nullptr;
    call.state.waits.put(source.key, {client, source.wanted, until_ms,
                                      entry == nullptr ? 0 : entry->version(), arrival});
  }
}

CommandReply behind_others() {
  return {CommandReply::Failure{"BEHIND the elements are for earlier clients"}};
}

/// Whether the client is not recorded, and a recorded one waits for the element that it would take.
bool joins_behind(const Call& call, const std::vector<WaitSource>& sources,
                  std::string_view client) {
  const WaitSource* const source = first_with_elements(call, sources);
  if (source == nullptr || call.state.waits.find(source->key, client)) return false;
  const Entry* const entry = call.keys.find(source->key.key);
  const auto is_entitled = [&](const Waits::Wait& wait) {
    return wait.until_ms > call.keys.now_ms() && !is_behind(wait, entry);
  };
  return call.state.waits.first_by_arrival(source->key, source->wanted, is_entitled).has_value();
}

}  // namespace

CommandReply run_after_waiters(Call& call, const CommandSpec& spec,
                               const std::function<CommandReply()>& run) {
  State& state = call.state;
  const bool is_checked = spec.run == run_parley_exec
                              ? transaction_may_deprive(call)
                              : may_deprive(state, spec, {call.keys.database(), call.words});
  if (!is_checked) return run();
  Savepoint before{call};
  const std::size_t room_before = call.meter.reply_room();
  std::set<DatabaseKey> changed;
  call.moment.changed_awaited_keys = &changed;
  CommandReply reply = run();
  call.moment.changed_awaited_keys = nullptr;

  const std::int64_t now_ms = call.keys.now_ms();
  for (const DatabaseKey& key : changed) {
    const Entry* const had = unless_expired(before.find(key.database, key.key), now_ms);
    const Waits::Accepts is_deprived = deprived_waits(before.waits(), had, state, key, now_ms);
    const auto first = is_deprived ? before.waits().first_by_name(key, is_deprived) : std::nullopt;
    if (!first) continue;
    const std::optional<Waits::Hold> hold = current_hold(before.waits(), key, had, now_ms);
    if (!hold) state.waits.begin_hold(key, *first, now_ms);
    if (!hold || now_ms - hold->since_ms < hold_ms_max) {
      call.moment.is_deferred = true;
      continue;
    }
    state.waits.erase_each(before.waits(), key, is_deprived);
    state.waits.end_hold(key);
  }
  if (!call.moment.is_deferred) return reply;
  Waits waits = std::move(state.waits);
  before.roll_back();
  state.waits = std::move(waits);
  call.meter.set_reply_room(room_before);
  return {};
}

CommandReply run_parley_wait(Call& call) {
  const std::string_view client = call.words[1];
  const std::optional<std::int64_t> lease_ms = parse_integer(call.words[2]);
  const std::optional<std::int64_t> revision = parse_integer(call.words[3]);
  const std::optional<std::int64_t> fresh_until_ms = parse_integer(call.words[4]);
  const Words words = call.words.subspan(wait_words_count);
  const CommandSpec* const spec = known_command(call.state.cluster_version, words[0]);
  if (client.empty() || client.size() > wait_client_size_max || !lease_ms || !revision ||
      !fresh_until_ms || spec == nullptr || (spec->flags & blocks) == 0) {
    return error(
        "syntax error: expected PARLEY.WAIT client lease_ms revision fresh_until_ms, and a "
        "blocking command");
  }
  if (!has_arity(*spec, words.size())) return wrong_arity(spec->name);
  const std::vector<WaitSource> sources = wait_sources(call, *spec, words);
  if (call.meter.is_exceeded()) return over_budget(call.meter);
  if (*lease_ms < 0) return end_wait(call, sources, client), CommandReply{};

  const auto has_later_elements = [&](const WaitSource& source) {
    return std::cmp_greater(call.keys.version_of(source.key.key), *revision) &&
           elements_for(source.wanted, call.keys.find(source.key.key)) > 0;
  };
  if ((spec->flags & writes) != 0 && call.keys.now_ms() >= *fresh_until_ms &&
      std::ranges::any_of(sources, has_later_elements)) {
    // A fresh attempt would only be recorded too.
    if (call.state.cluster_version >= version_with_ordered_arrivals && call.moment.is_deferrable &&
        *lease_ms > 0 && joins_behind(call, sources, client)) {
      record_wait(call, sources, client, *lease_ms, arrival_of(call.state, sources, client), true);
      return behind_others();
    }
    return {CommandReply::Failure{"READY " + std::to_string(call.state.version)}};
  }
  // A client that was blocked before the element came is not deferred, and only awaits its turn.
  const bool was_blocked = std::ranges::all_of(sources, [&](const WaitSource& source) {
    const std::optional<Waits::Wait> wait = call.state.waits.find(source.key, client);
    return wait && !is_behind(*wait, call.keys.find(source.key.key));
  });
  const bool is_deferrable = call.moment.is_deferrable;
  const std::uint64_t arrival =
      (spec->flags & writes) != 0 ? arrival_of(call.state, sources, client) : 0;
  if (is_deferrable && was_blocked && arrival > 0 && yields_turn(call, sources, client))
    return behind_others();
  call.moment.is_deferrable = is_deferrable && !was_blocked;
  CommandReply reply =
      run_command(call.state, call.moment, words, Within::Batch, call.keys.database());
  call.moment.is_deferrable = is_deferrable;
  if (is_failure(reply) && reply == call.no_room()) return reply;
  // A newcomer waits behind the others, so that its batch goes on.
  const bool comes_later = std::exchange(call.moment.is_deferred, false);
  // A key of another type does not release a blocked client, so that client keeps its place.
  const bool waits_on = std::holds_alternative<CommandReply::Nil>(reply.value) ||
                        (was_blocked && call.state.cluster_version >= version_with_kept_waits &&
                         reply == wrong_type());
  end_wait(call, sources, client);
  if (is_deferrable && *lease_ms > 0 && waits_on) {
    record_wait(call, sources, client, *lease_ms, arrival, comes_later);
  }
  if (comes_later) return behind_others();
  return reply;
}

}  // namespace parley::kv
