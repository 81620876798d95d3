// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/kv.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "core/api/command.h"
#include "plugins/object/direct/resp_writer.h"
#include "plugins/object/kv/actions.h"
#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/cache_inquiry.h"
#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/dry_run.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/rdb/wide_payloads.h"
#include "plugins/object/kv/script/preparation.h"
#include "plugins/object/kv/server/compiled_rules.h"
#include "plugins/object/kv/words.h"

namespace parley::kv {
namespace {

constexpr std::uint64_t stamp_flags =
    stamp_provisional_bit | stamp_deferrable_bit | stamp_valkey_bit | script::stamp_prepared_bit;

/// A logged time that is this far in the future does not advance, so no lease or hold would end.
constexpr std::int64_t stopped_time_ms = 5'000;

/// A probe is PARLEY.WITH with its number as the seed, followed by this command. Earlier releases
/// understand it, and a node may have to forward it to one of them.
constexpr std::string_view probe_command = "PARLEY.REVISION";

/// What is wrong with a method before its words are looked at.
enum class Unusable { Malformed, TooLarge, BadStamp, Inquiry };

std::variant<CommandView, Unusable> read_method(ByteView method,
                                                std::size_t size_max = large_method_size_max) {
  if (method.size() > size_max) return Unusable::TooLarge;
  std::optional<CommandView> command = decode_command_view(method);
  if (!command) return Unusable::Malformed;
  if (command->stamp_ms == cache_inquiry_stamp) return Unusable::Inquiry;
  if ((command->stamp_ms & ~stamp_flags) > std::uint64_t{stamp_ms_max}) {
    return Unusable::BadStamp;
  }
  return *std::move(command);
}

CommandReply refusal(Unusable reason, std::size_t size_max) {
  switch (reason) {
    case Unusable::TooLarge:
      return error("command exceeds maximum allowed size (" + std::to_string(size_max) + " bytes)");
    case Unusable::BadStamp:
    case Unusable::Inquiry:
      return error("time of the command is out of range: the clock of the host that took it in");
    case Unusable::Malformed:
      break;
  }
  return error("method is not an encoded command");
}

/// Ends a run of provisional stamps at the first agreed one. The time jumps over however long
/// the cluster was idle or down before that run, which keys written during it have not lived.
void end_provisional_time(State& state, std::int64_t agreed_ms) {
  Moment last{state.now_ms};
  Keys keys{state, last};
  while (keys.reclaim_one()) {
  }
  keys.shift_times(agreed_ms - state.now_ms, state.provisional->after_version);
  state.provisional.reset();
  state.now_ms = agreed_ms;
}

CommandReply summary_of(const Entry& entry) {
  if (entry.is_string()) return {entry.string().copy()};
  return {CommandReply::Status{"(" + std::string{name_of(type_of(entry))} + " of " +
                               std::to_string(elements_count(entry)) + ")"}};
}

/// The first keys of the state with their values, as redis-cli prints a map.
std::string print_state(const State& state) {
  CommandReply::Map entries;
  std::size_t left = state.tree.size();
  std::size_t bytes = 0;
  for (Tree::Cursor at = state.tree.begin(); at && entries.size() < described_keys_max; at.next()) {
    bytes += at->key().size() + at->string().size();
    if (bytes > reply_size_max) break;
    --left;
    if (at->last_deadline_ms() <= state.now_ms) continue;
    entries.emplace_back(text_reply(at->key()), summary_of(*at));
  }
  const std::string more = left == 0 ? "" : "\n(and " + std::to_string(left) + " more)";
  return print_reply({std::move(entries)}) + more;
}

}  // namespace

Bytes KeyValues::apply(ByteView method) {
  const Limits limits = limits_of(state_.cluster_version);
  const auto read = read_method(method, limits.method_size);
  if (const auto* reason = std::get_if<Unusable>(&read)) {
    if (*reason != Unusable::Inquiry)
      return encode_command_reply(refusal(*reason, limits.method_size));
    const CommandView inquiry = decode_command_view(method).value();
    if (const std::optional<CommandReply> answer = answer_action_inquiry(state_, inquiry.words))
      return encode_command_reply(*answer);
    if (const std::optional<CommandReply> answer = answer_table_inquiry(inquiry.words))
      return encode_command_reply(*answer);
    return encode_command_reply(state_.cluster_version < version_with_eviction
                                    ? refusal(*reason, limits.method_size)
                                    : answer_cache_inquiry(state_, usage_.get(), logged_reads_,
                                                           read_counts_, inquiry.words[0]));
  }
  return run(std::get<CommandView>(read), nullptr);
}

bool KeyValues::needs_preparing(ByteView method) const {
  return script::may_have_scripts(method) || rdb::may_have_narrow_payloads(method);
}

Prepared KeyValues::prepare(ByteView method, std::size_t size_max, PreparationCache& cache) {
  size_max = std::min(size_max, state_.limits().method_size);
  const auto read = read_method(method);
  const auto* const command = std::get_if<CommandView>(&read);
  if (command == nullptr || method.size() + script::Preparation::room_min > size_max) {
    return {.result = apply(method)};
  }
  const std::size_t room = size_max - method.size() - script::Preparation::room_min;
  if (std::optional<Bytes> wide = rdb::may_have_narrow_payloads(method)
                                      ? rdb::with_wide_payloads(*command, room, meter_for(state_))
                                      : std::nullopt) {
    Prepared prepared = prepare(*wide, size_max, cache);
    if (!prepared.method) prepared.method = std::move(wide);
    return prepared;
  }
  script::Preparation preparation{*command, size_max - method.size(), cache, clock_};
  Bytes result = run(*command, &preparation);
  return {.method = preparation.prepared_method(), .result = std::move(result)};
}

KeyUsage* KeyValues::fitted_usage() const {
  if (!state_.settings.has_caches()) {
    usage_.reset();
    return nullptr;
  }
  if (usage_ == nullptr) usage_ = std::make_shared<KeyUsage>();
  usage_->fit(cache_size_of(state_).keys, state_.settings.eviction_policy().order);
  return usage_.get();
}

Bytes KeyValues::run(const CommandView& command, script::Preparation* preparation) {
  const Meter meter = meter_for(state_);
  state_.events.begin_method(meter.memory_max(),
                             state_.cluster_version >= version_with_ordered_arrivals);
  const bool is_prepared = (command.stamp_ms & script::stamp_prepared_bit) != 0;
  const bool is_deferrable = (command.stamp_ms & stamp_deferrable_bit) != 0;
  const bool like_valkey = (command.stamp_ms & stamp_valkey_bit) != 0;
  if ((is_prepared && !state_.has_collections()) ||
      (like_valkey && state_.cluster_version < valkey::cluster_version) ||
      (is_deferrable && state_.cluster_version < version_with_waits)) {
    return encode_command_reply(refusal(Unusable::BadStamp, state_.limits().method_size));
  }
  const bool provisional = (command.stamp_ms & stamp_provisional_bit) != 0;
  const auto stamp = static_cast<std::int64_t>(command.stamp_ms & ~stamp_flags);
  if (provisional != state_.provisional.has_value() && stamp >= state_.now_ms && stamp > 0) {
    if (only_reads(command.words, state_.cluster_version)) {
      if (!provisional) return encode_command_reply(time_not_logged());
    } else if (provisional) {
      state_.provisional = ProvisionalTime{state_.version};
    } else {
      end_provisional_time(state_, stamp);
    }
  }
  Moment moment{.now_ms = std::max(state_.now_ms, stamp),
                .agreed_stamp_ms = provisional ? 0 : stamp,
                .like_valkey = like_valkey,
                .preparation = preparation,
                .is_prepared = is_prepared,
                .is_deferrable = is_deferrable && stamp + stopped_time_ms > state_.now_ms,
                .meter = meter,
                .method = command.words,
                .garbage = garbage_.get()};
  std::optional<CacheAccesses> accesses;
  MethodReads counted;
  if (KeyUsage* const usage = fitted_usage()) {
    moment.accesses = &accesses.emplace(
        CacheAccesses{*usage, !only_reads(command.words, state_.cluster_version)});
  } else {
    moment.reads = &counted;
  }
  CommandReply reply = run_command(state_, moment, command.words);
  if (moment.is_deferred) return {};
  if (moment.wants_tick) return encode_command_reply(time_not_logged());
  if (moment.ahead_of_state && state_.now_ms < moment.now_ms) {
    if (only_reads(command.words, state_.cluster_version))
      return encode_command_reply(time_not_logged());
    // It might have written, and did not come to it.
    state_.now_ms = moment.now_ms;
  }
  if (moment.has_reply_limit && command.words.size() == 4 && command.words[3] == probe_command) {
    std::shift_right(probes_.begin(), probes_.end(), 1);
    probes_.front() = moment.seed;
  }
  // A method that the node repeats has returned above, so that its reads count once.
  if (accesses) {
    accesses->usage.unlogged.add(accesses->unlogged);
    logged_reads_.add(accesses->logged);
  }
  // only_reads parses a whole batch, which a method without reads is spared.
  read_counts_.add(counted,
                   !counted.own.empty() && !only_reads(command.words, state_.cluster_version));
  Bytes result;
  const std::size_t room = std::max(meter.reply_room(), moment.raised_reply_size);
  result.reserve(room - moment.meter.reply_room() + 64);
  Writer out{result};
  write_command_reply(out, reply);
  return result;
}

Bytes KeyValues::probe_method(std::uint64_t number) const {
  // A lone client pays for this in each read, and encode_command would allocate several times.
  constexpr std::size_t probe_size_max = 64;
  std::array<char, 20> digits{};
  const std::string_view seed{digits.begin(),
                              std::to_chars(digits.begin(), digits.end(), number).ptr};
  const std::array<std::string_view, 4> words{"PARLEY.WITH", "1024", seed, probe_command};
  Bytes method;
  method.reserve(probe_size_max);
  Writer out{method};
  out.varint(0);
  out.varint(words.size());
  for (const std::string_view word : words) out.text(word);
  return method;
}

bool KeyValues::has_applied_probe(std::uint64_t first, std::uint64_t last, ByteView result) const {
  const CommandReply reply = decode_command_reply(result).value_or(CommandReply{});
  const auto* const revision = std::get_if<std::int64_t>(&reply.value);
  // A backend might apply a read, fail to confirm it, and then have another node answer it.
  return revision != nullptr && std::cmp_less_equal(*revision, state_.version) &&
         std::ranges::any_of(probes_, [&](std::uint64_t at) { return first <= at && at <= last; });
}

void KeyValues::prefetch(std::span<const direct::CommandWords> commands) const {
  if (!commands.empty()) prefetch_keys(state_, commands);
}

direct::ReadResult KeyValues::read_directly(direct::CommandWords words,
                                            const direct::ReadTerms& terms,
                                            std::string& out) const {
  using enum direct::ReadOutcome;
  const bool provisional = (terms.stamp_ms & stamp_provisional_bit) != 0;
  const bool like_valkey = (terms.stamp_ms & stamp_valkey_bit) != 0;
  const auto stamp =
      static_cast<std::int64_t>(terms.stamp_ms & ~(stamp_provisional_bit | stamp_valkey_bit));
  const bool ends_provisional = state_.provisional && !provisional && stamp >= state_.now_ms;
  if (words.empty() || stamp < 0 || stamp > stamp_ms_max || ends_provisional ||
      (like_valkey && state_.cluster_version < valkey::cluster_version))
    return {NeedsCall};
  const bool is_dry_run = !only_reads(words, state_.cluster_version);
  if (is_dry_run && terms.writes == direct::Writes::Refused) return {NeedsCall};
  direct::RespWriter writer{out, terms.format};
  Moment moment{.now_ms = std::max(state_.now_ms, stamp),
                .agreed_stamp_ms = provisional ? 0 : stamp,
                .has_reply_limit = true,
                .seed = terms.seed,
                .like_valkey = like_valkey,
                .meter = meter_for(state_),
                .method = words,
                .writer = &writer};
  moment.meter.set_reply_room(std::min(moment.meter.reply_room(), terms.reply_size_max));
  std::optional<CacheAccesses> accesses;
  if (KeyUsage* const usage = terms.writes == direct::Writes::Rehearsed ? nullptr : fitted_usage())
    moment.accesses = &accesses.emplace(CacheAccesses{*usage, false});
  MethodReads counted;
  if (!accesses && terms.writes != direct::Writes::Rehearsed) moment.reads = &counted;
  const CommandReply reply = is_dry_run ? run_dry(state_, moment, words, dry_run_scripts_, clock_)
                                        : run_command(state_, moment, words);
  const auto* const failure = std::get_if<CommandReply::Failure>(&reply.value);
  const bool is_written = failure == nullptr && writer.has_written();
  // A command that has put what it wrote into a larger reply gives the right one only to a call.
  const bool is_partial = is_written && (!std::holds_alternative<CommandReply::Nil>(reply.value) ||
                                         reply.shape != CommandReply::Shape::Plain);
  direct::ReadResult result{Answered, moment.meter.steps()};
  if (failure != nullptr && failure->text.starts_with("REPLYLIMIT ")) result.outcome = TooLarge;
  if (is_partial || moment.wants_tick || (moment.ahead_of_state && state_.now_ms < moment.now_ms))
    result.outcome = NeedsCall;
  if (result.outcome != Answered || failure != nullptr) writer.discard();
  if (result.outcome != Answered) return result;
  if (!is_written) writer.value(reply);
  if (accesses) accesses->usage.unlogged.add(accesses->unlogged);
  read_counts_.add(counted, false);
  return result;
}

std::unique_ptr<direct::UserRules> KeyValues::compile_rules(std::string_view record) const {
  return std::make_unique<server::CompiledRules>(record);
}

bool KeyValues::defragment(Bytes& cursor, const Defragmentation::Test& should_move) const {
  if (garbage_ == nullptr) garbage_ = std::make_shared<Garbage>();
  if (cursor.empty() && garbage_->free_slice()) return true;
  return Defragmentation::step(state_, cursor, should_move);
}

Bytes KeyValues::tick_method(std::uint64_t stamp_ms) const {
  return encode_command({.stamp_ms = stamp_ms, .words = {"PARLEY.TICK", "PARLEY.BATCH"}});
}

bool KeyValues::reads_only(ByteView method) const {
  const auto read = read_method(method);
  const auto* command = std::get_if<CommandView>(&read);
  return command == nullptr || only_reads(command->words);
}

bool KeyValues::reads_only_at(ByteView method, std::uint32_t version) const {
  const auto read = read_method(method);
  const auto* command = std::get_if<CommandView>(&read);
  // Release 0.3.0 gave the answer of its own version for all earlier ones too.
  return command == nullptr ||
         (command->stamp_ms & stamp_valkey_bit & ~stamp_flags_at(version)) != 0 ||
         only_reads(command->words, std::max(version, version_with_waits));
}

std::optional<Bytes> KeyValues::adapted_to(ByteView method, std::uint32_t version) const {
  if (version >= version_with_valkey_data || !rdb::may_have_narrow_payloads(method))
    return std::nullopt;
  const auto read = read_method(method);
  const auto* const command = std::get_if<CommandView>(&read);
  if (command == nullptr) return std::nullopt;
  // No quota is known here, and a compressed payload must not exhaust the node.
  const Meter meter{0, 4 * budget_memory_min + 3 * method.size(), budget_steps_min};
  return rdb::with_wide_payloads(*command, large_method_size_max - method.size(), meter);
}

std::optional<Bytes> KeyValues::partition(ByteView method) const {
  const auto read = read_method(method);
  const auto* command = std::get_if<CommandView>(&read);
  if (command == nullptr) return std::nullopt;
  // The answer paces reads, so the traces of release 0.2.0 need that release's. Calls are routed by
  // the initial state, which has version 1.
  if (state_.cluster_version >= version_with_quota && state_.cluster_version < version_with_waits) {
    const std::string_view name = only_key_before_version_5(command->words).value_or("");
    return name.empty() ? std::nullopt : std::optional{to_bytes(name)};
  }
  const std::optional<std::string_view> key = only_key(command->words);
  if (!key) return std::nullopt;
  return to_bytes(partition_of(*key));
}

std::optional<Bytes> KeyValues::parse_method(std::string_view words) const {
  std::optional<std::vector<std::string>> split = split_words(words);
  if (!split || split->empty() || split->size() > command_words_max) return std::nullopt;
  const CommandSpec* const spec = find_command(split->front());
  if (spec == nullptr || !has_arity(*spec, split->size())) return std::nullopt;
  return encode_command({.stamp_ms = 0, .words = *std::move(split)});
}

std::string KeyValues::describe(ByteView result) const {
  if (const auto reply = decode_command_reply(result)) return print_reply(*reply);
  return describe_snapshot(result);
}

std::unique_ptr<Object> KeyValues::clone_for_export() const {
  auto copy = std::make_unique<KeyValues>();
  copy->state_ = exported_state(state_);
  return copy;
}

void KeyValues::snapshot_to_describe(Bytes& out) const {
  constexpr std::size_t copied_bytes_max = std::size_t{256} << 10;
  if (state_.memory_used() <= copied_bytes_max) return snapshot(out);
  out.push_back(description_form);
  Writer{out}.raw(view_of(print_state(state_)));
}

std::string KeyValues::describe_snapshot(ByteView snapshot) const {
  if (Reader{snapshot}.u8() == description_form) return std::string{text_of(snapshot.subspan(1))};
  State state;
  return read_snapshot(single_part(snapshot), state) ? print_state(state) : "(not understood)";
}

}  // namespace parley::kv
