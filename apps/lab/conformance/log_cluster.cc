// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/log_cluster.h"

#include "apps/assembly/runners/object_role.h"
#include "apps/assembly/runners/runner_notes.h"
#include "apps/lab/conformance/effect_text.h"

namespace parley {
namespace {

/// Copying so many bytes takes about as long as one step.
constexpr std::size_t bytes_per_work = 4096;

/// "1 1 3", or "1 (20 times) 3".
std::string terms_text(const ReplicatedLog& log) {
  constexpr EntryIndex listed_max = 5;
  std::string text;
  for (EntryIndex index = log.base() + 1; index <= log.last(); ++index) {
    text += (text.empty() ? "" : " ") + std::to_string(log.time_at(index));
    EntryIndex end = index;
    while (end < log.last() && log.time_at(end + 1) == log.time_at(index)) ++end;
    if (end - index < listed_max) continue;
    text += " (" + std::to_string(end - index + 1) + " times)";
    index = end;
  }
  return text;
}

std::string numbers_text(const PrincipalSet& nodes) {
  std::string text;
  nodes.for_each([&](PrincipalId id) { text += ' ' + std::to_string(id.value); });
  return text;
}

}  // namespace

LogCluster::LogCluster(const LogClusterSetup& setup, StepLog* steps)
    : setup_(setup), steps_(steps), nodes_(setup.members_count + setup.spare_count) {
  Membership first;
  for (std::uint32_t number = 0; number < nodes_.size(); ++number) {
    ids_.insert(PrincipalId{number});
    if (number < setup.members_count) first.members.insert(PrincipalId{number});
  }
  first.order = first.members.members();
  first_members_ = std::make_shared<const Membership>(std::move(first));
  ids_.for_each([&](PrincipalId id) { start(id, nullptr); });
}

void LogCluster::campaign(PrincipalId id) {
  if (node(id).log().members()->members.contains(id))
    step(id, Submit{{}, ObjectRole::input_lead, {}}, "campaigns");
}

void LogCluster::propose(PrincipalId leader, std::size_t size) {
  if (!node(leader).leads()) return;
  Bytes value = to_bytes("value " + std::to_string(++proposals_) + ';');
  const bool is_large = size > value.size();
  if (is_large) value.resize(size, static_cast<std::uint8_t>(proposals_));
  step(leader, Submit{{}, ObjectRole::input_propose, value},
       is_large ? "proposes a large entry" : "proposes");
}

void LogCluster::tick(PrincipalId id) {
  step(id, TimerFired{LogConsensus::timer_tick}, "gets a tick");
}

void LogCluster::deliver(const Message& message) {
  const PrincipalId to = message.send.to;
  const EntryIndex before = node(to).log().entries().last();
  step(to, Deliver{message.from, message.send.type, message.send.record}, "hears from");
  const EntryIndex after = node(to).log().entries().last();
  largest_batch_ = std::max(largest_batch_, after - std::min(before, after));
}

std::size_t LogCluster::unsynced(PrincipalId id) const {
  const Node& own = nodes_.at(id.value);
  return own.disk.records.size() - own.synced;
}

void LogCluster::sync(PrincipalId id) {
  if (unsynced(id) == 0) return;
  ++nodes_.at(id.value).synced;
  step(id, TimerFired{timer_durable}, "has synced a write");
}

void LogCluster::sync_all(PrincipalId id) {
  while (unsynced(id) > 0) sync(id);
}

void LogCluster::restart(PrincipalId id, std::size_t kept_writes) {
  if (ledger_.broken()) return;
  PARLEY_ASSERT(kept_writes <= unsynced(id));
  Node& own = nodes_.at(id.value);
  own.disk.records.resize(own.synced + kept_writes);
  start(id, "restarts");
}

void LogCluster::start(PrincipalId id, const char* what) {
  Node& own = nodes_.at(id.value);
  own = {
      .consensus = std::make_unique<LogConsensus>(setup_.factory.create_protocol(setup_.config), 0),
      .disk = std::move(own.disk),
      .snapshot = own.snapshot,
      .applied = own.snapshot};
  own.synced = own.disk.records.size();
  own.consensus->retain(setup_.retained_bytes);
  for (const Recovered::Record& record : own.disk.records)
    work_ += record.bytes.size() / bytes_per_work;
  // The step may append to the disk.
  const Recovered stored = own.disk;
  step(id, Start{id, first_members_, stored, true}, what);
}

void LogCluster::write_snapshot(PrincipalId id) {
  sync_all(id);
  if (ledger_.broken()) return;
  Node& own = nodes_.at(id.value);
  own.disk = {.snapshot_index = own.consensus->stored().last_record};
  own.disk.snapshot_chunks.push_back(own.consensus->image().bytes);
  own.snapshot = own.applied;
  own.synced = 0;
}

void LogCluster::fetch_state(PrincipalId id, PrincipalId source) {
  Node& own = nodes_.at(id.value);
  if (wants_state(id) && !own.download && applied(source) >= own.wanted)
    own.download = node(source).log().place_at(applied(source));
}

/// A crash before the state is stored would be like one before it arrived, so both are one step.
void LogCluster::install_state(PrincipalId id) {
  Node& own = nodes_.at(id.value);
  const std::optional<LogPlace> place = std::exchange(own.download, std::nullopt);
  if (!place) return;
  sync_all(id);
  if (ledger_.broken() || !wants_state(id) || place->index <= own.applied || node(id).leads())
    return;
  own.consensus->begin_after(*place);
  own.applied = place->index;
  write_snapshot(id);
  own.consensus->resume();
  list_step(id, "receives a state");
}

void LogCluster::change_members(PrincipalId leader, const PrincipalSet& members,
                                const PrincipalSet& learners) {
  Node& own = nodes_.at(leader.value);
  const StoredLog& log = own.consensus->log();
  if (!own.consensus->leads() || log.members_index() > log.committed() ||
      log.place_at(own.applied).term != own.leading_term || own.leading_term == 0)
    return;
  own.consensus->change_members({.epoch = Epoch{log.members()->epoch.value + 1},
                                 .members = members,
                                 .learners = learners,
                                 .order = members.members()});
  propose(leader, 0);
}

void LogCluster::step(PrincipalId id, const Input& input, const char* what) {
  if (ledger_.broken()) return;
  ++work_;
  LogConsensus& consensus = *nodes_.at(id.value).consensus;
  const Bytes saved = steps_ == nullptr ? Bytes{} : to_bytes(consensus.log().saved());
  const std::size_t in_flight_before = in_flight_.size();
  Effects effects;
  consensus.step(input, effects);
  ledger_.on_log(id, consensus.log().entries());
  std::string done;
  for (Effect& effect : effects) done += perform(id, effect);
  if (steps_ == nullptr || what == nullptr) return;
  if (!std::holds_alternative<Start>(input) && !equal(saved, consensus.log().saved()))
    done = ", saves" + done;
  const bool has_begun =
      std::holds_alternative<Submit>(input) && in_flight_.size() > in_flight_before;
  if (done.empty() && !has_begun && !ledger_.broken() && nodes_.at(id.value).shown == describe(id))
    return;
  const auto* const message = std::get_if<Deliver>(&input);
  list_step(id, what + (message == nullptr ? "" : ' ' + member_text(message->issuer)) + done);
}

std::string LogCluster::perform(PrincipalId id, Effect& effect) {
  if (auto* const send = std::get_if<Send>(&effect)) {
    work_ += send->record.size() / bytes_per_work;
    if (ids_.contains(send->to)) in_flight_.push_back({id, std::move(*send)});
  } else if (const auto* const write = std::get_if<Persist>(&effect)) {
    const ByteView record = std::get<Append>(write->change).record;
    work_ += record.size() / bytes_per_work;
    nodes_.at(id.value).disk.records.push_back({node(id).stored().last_record, to_bytes(record)});
  } else if (const auto* const note = std::get_if<Note>(&effect)) {
    if (std::ranges::contains(runner_notes::broken_log_rules, note->declaration))
      ledger_.report(log_rules::preconditions, member_text(id) + ": " + note->declaration->help);
  } else if (const auto* const output = std::get_if<Output>(&effect)) {
    return hear(id, *output);
  }
  return {};
}

std::string LogCluster::hear(PrincipalId id, const Output& output) {
  Node& own = nodes_.at(id.value);
  Reader in{output.value};
  const std::uint64_t number = in.varint();
  if (output.port == ObjectRole::output_decided) {
    own.applied = number + 1;
    ledger_.on_commit(id, own.applied, in.rest());
  } else if (output.port == ObjectRole::output_follows) {
    own.leading_term = 0;
  } else if (output.port == LogConsensus::output_behind && number > own.wanted) {
    own.wanted = number;
    return ", asks for a state";
  } else if (output.port == ObjectRole::output_leads) {
    own.leading_term = number;
    ledger_.on_leader(id, number);
    // It may have followed a later leader while this report waited for a sync.
    if (own.consensus->leads()) ledger_.on_leading_log(id, number, own.consensus->log().entries());
    return ", leads in term " + std::to_string(number);
  }
  return {};
}

void LogCluster::list_step(PrincipalId id, const std::string& what) {
  if (steps_ == nullptr) return;
  const std::string& state = nodes_.at(id.value).shown = describe(id);
  steps_->add(member_text(id) + ' ' + what + ": " + state);
}

std::optional<PrincipalId> LogCluster::leader() const {
  const auto latest = std::ranges::max_element(nodes_, {}, &Node::leading_term);
  if (latest->leading_term == 0 || !latest->consensus->leads()) return std::nullopt;
  return PrincipalId{static_cast<std::uint32_t>(latest - nodes_.begin())};
}

std::string LogCluster::describe(PrincipalId id) const {
  const StoredLog& log = node(id).log();
  std::string text;
  if (const EntryIndex base = log.entries().base(); base > 0) {
    text = "compacted " + std::to_string(base) + " (term " +
           std::to_string(log.entries().time_at(base)) + "), ";
  }
  text += "log [" + terms_text(log.entries()) + "], committed " + std::to_string(log.committed());
  if (setup_.spare_count > 0) text += ", members" + numbers_text(log.members()->members);
  return text;
}

}  // namespace parley
