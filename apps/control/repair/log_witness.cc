// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/log_witness.h"

#include "apps/control/revision/registry_frames.h"
#include "apps/control/revision/revision_control.h"
#include "apps/service/disk/disk_supervisor.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

/// Unchanged marks are repeated, because frames may be lost.
constexpr std::uint64_t polls_per_repetition = 8;
constexpr Duration marks_store_delay = 500ms;
/// A hello has at most 64 KiB.
constexpr std::size_t remembered_marks_max = 768;

}  // namespace

std::vector<const InstanceRoute*> witnessed_instances(const Tables& tables, PrincipalId self) {
  const std::vector<const InstanceRoute*> guarded = recovery::guarded_objects(tables, self);
  std::vector<const InstanceRoute*> routes;
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(self) || std::ranges::contains(guarded, &route)) continue;
    const ObjectEntry* const object = tables.deployment.object(route.id);
    const bool may_forget = recovery::on_data_loss(tables, route, self) == OnDataLoss::Rejoin;
    if (object == nullptr ? !may_forget && recovery::is_durable(tables, route)
                          : !may_forget || object->is_byzantine())
      routes.push_back(&route);
  }
  return routes;
}

LogWitness::LogWitness(NodeEnvironment& environment, std::function<bool(InstanceId)> is_lost)
    : environment_(environment), is_lost_(std::move(is_lost)) {}

void LogWitness::follow_tables(const std::map<InstanceId, Recovered>& logs) {
  const Tables& tables = environment_.tables();
  const auto routes = witnessed_instances(tables, environment_.self());
  if (token_ == 0 && routes.empty()) return;
  if (token_ == 0) {
    ServiceDriver& driver = environment_.driver();
    token_ = (driver.draw_number() + static_cast<std::uint64_t>(driver.wall_clock().count())) | 1;
    record_ = WitnessRecord::read(environment_.directory());
    if (record_.directory == 0) record_.directory = token_;
  }
  std::erase_if(logs_, [&](const auto& each) {
    return !std::ranges::contains(routes, each.first, &InstanceRoute::id);
  });
  for (const InstanceId deleted : tables.deployment.deleted) record_.forget(deleted);
  for (const InstanceRoute* route : routes) {
    const InstanceId id = route->id;
    if (!logs_.try_emplace(id).second) continue;
    record_.on_found(id, proven_by(id, logs.contains(id) ? last_of(logs.at(id)).value : 0), token_);
    for (const auto& [peer, known] : peers_) compare(peer, id);
  }
  on_changed(true);
}

void LogWitness::on_peer_greeted(PrincipalId peer, ByteView part) {
  greeted_.insert(peer);
  Reader in{part};
  Peer heard{.token = in.varint()};
  revision::read_field(in, heard.record);
  peers_[peer] = in.ok() ? std::move(heard) : Peer{};
  for (const auto& [id, log] : logs_) compare(peer, id);
}

void LogWitness::compare(PrincipalId peer, InstanceId id) {
  Log& log = logs_.at(id);
  for (PrincipalSet* each : {&log.objectors, &log.stale, &log.foreign}) each->erase(peer);
  const WitnessRecord& theirs = peers_.at(peer).record;
  if (theirs.directory == 0 || !environment_.tables().instance(id)->hosts.contains(peer)) return;
  const LogMark* const of_peer = record_.mark_of(id, peer);
  const LogMark* const of_self = theirs.mark_of(id, environment_.self());
  if (of_peer != nullptr && of_peer->token != peers_.at(peer).token &&
      theirs.falls_short_of(id, *of_peer))
    log.stale.insert(peer);
  if (of_self == nullptr) return;
  if (of_peer != nullptr && of_peer->directory != theirs.directory &&
      of_self->directory != record_.directory) {
    log.foreign.insert(peer);
  } else if (!log.has_rejoined && record_.falls_short_of(id, *of_self)) {
    log.objectors.insert(peer);
  }
}

void LogWitness::on_rejoined(InstanceId log) {
  logs_.at(log).has_rejoined = true;
  if (!recovery::is_durable(environment_.tables(), *environment_.tables().instance(log))) return;
  if (!has_rejoined(log)) record_.rejoined.push_back(log);
  record_.directory = token_ + record_.rejoined.size();
  record_.starts.clear();
  record_.inherited.clear();
  for (const auto& [id, length] : durable_) {
    if (logs_.contains(id)) record_.inherited[id] = proven_by(id, length);
  }
  stored_peaks_.clear();
  is_start_stored_ = false;
  on_changed(true);
}

bool LogWitness::has_lost(PrincipalId peer, InstanceId log) const {
  const auto found = logs_.find(log);
  return found != logs_.end() && found->second.stale.contains(peer);
}

/// Emptied Byzantine replicas do not believe a single witness, which may then hold the last copy.
bool LogWitness::may_rejoin(InstanceId log) const {
  const ObjectEntry* const object = environment_.tables().deployment.object(log);
  return object != nullptr &&
         (!object->is_byzantine() ||
          logs_.at(log).stale.size() <= faulty_max(object->membership.members.size()));
}

bool LogWitness::on_frame(PrincipalId from, ByteView frame) {
  const auto message = revision::open_registry_frame(
      environment_.greeter(), from, environment_.self(), frame, revision::SealedKind::LogMarks);
  if (!message) return false;
  const auto marks = revision::decode_fields<std::map<InstanceId, LogMark>>(*message);
  if (!marks || !peers_.contains(from)) return true;
  // A peer has no token in its hello if it has started its first such instance since.
  const std::uint64_t token = peers_.at(from).token;
  std::size_t remembered = 0;
  for (const auto& [id, others] : record_.peers) remembered += others.size();
  for (const auto& [id, mark] : *marks) {
    if (!logs_.contains(id) || is_lost_(id) || (has_lost(from, id) && !may_rejoin(id)) ||
        (token != 0 && mark.token != token) ||
        !environment_.tables().instance(id)->hosts.contains(from))
      continue;
    if (record_.mark_of(id, from) == nullptr && remembered++ >= remembered_marks_max) {
      if (!std::exchange(has_dropped_marks_, true))
        environment_.log(LogLevel::Warning,
                         "this node follows " + std::to_string(remembered_marks_max) +
                             " logs of its peers, and cannot report the loss of further ones");
      continue;
    }
    logs_.at(id).stale.erase(from);
    LogMark& known = record_.peers[id][from];
    if (known.token == mark.token && known.directory == mark.directory &&
        known.records >= mark.records)
      continue;
    const LogMark before = std::exchange(known, mark);
    on_changed(before.token != mark.token || before.records == 0);
  }
  return true;
}

std::uint64_t LogWitness::length_of(InstanceId log) const {
  const Tables& tables = environment_.tables();
  const ObjectEntry* const object = tables.deployment.object(log);
  if (object != nullptr && object->clients.contains(environment_.self())) return 0;
  if (!recovery::is_durable(tables, *tables.instance(log))) return 1;
  return environment_.disk().log_of(log).value_or(LogGrowth{}).last_index;
}

/// A hand-written plugin may shorten its log. Its mark is the greatest length that the node's own
/// file records, so that an older copy of the directory still falls short of it.
bool LogWitness::may_shrink(InstanceId log) const {
  const Deployment& deployment = environment_.tables().deployment;
  const ObjectEntry* const object = deployment.object(log);
  return object == nullptr ? deployment.program(log)->definition == nullptr
                           : object->source_digest.empty() && object->program_digest.empty();
}

/// The greatest mark that a log of this length does not contradict.
std::uint64_t LogWitness::proven_by(InstanceId log, std::uint64_t length) const {
  return length > 0 && may_shrink(log) ? UINT64_MAX : length;
}

void LogWitness::record_peaks() {
  for (const auto& [id, length] : durable_) {
    if (!logs_.contains(id) || !may_shrink(id)) continue;
    std::uint64_t& peak = record_.starts.back().kept[id];
    if (peak > 0 && peak >= length) continue;
    peak = std::max<std::uint64_t>(length, 1);
    on_changed(false);
  }
}

void LogWitness::measure() {
  const StorageActivity storage = environment_.storage();
  if (storage.has_failed || (!storage.is_idle && storage.syncs < written_syncs_)) return;
  durable_ = std::exchange(written_, {});
  for (const auto& [id, log] : logs_) written_[id] = length_of(id);
  written_syncs_ = storage.syncs_needed;
  if (storage.is_idle) durable_ = written_;
}

std::map<InstanceId, LogMark> LogWitness::marks_for(PrincipalId peer) const {
  std::map<InstanceId, LogMark> marks;
  for (const auto& [id, log] : logs_) {
    if (is_lost_(id) || !durable_.contains(id) || (log.objectors | log.foreign).contains(peer) ||
        !environment_.tables().instance(id)->hosts.contains(peer))
      continue;
    const std::uint64_t peak = stored_peaks_.contains(id) ? stored_peaks_.at(id) : 1;
    marks[id] = {record_.directory, record_.first_start + record_.starts.size() - 1, token_,
                 may_shrink(id) ? std::min(durable_.at(id), peak) : durable_.at(id)};
  }
  return marks;
}

bool LogWitness::has_own_start() const {
  return !record_.starts.empty() && record_.starts.back().token == token_;
}

void LogWitness::poll(bool stores_now) {
  measure();
  const bool repeats = ++polls_ % polls_per_repetition == 0;
  for (auto& [id, peer] : peers_) {
    const std::map<InstanceId, LogMark> marks = marks_for(id);
    if (marks.empty() || (marks == peer.sent && !repeats)) continue;
    // Starts that no peer hears of must not push out those that peers remember.
    if (!has_own_start()) {
      record_.add_start(token_);
      on_changed(true);
    }
    environment_.dial({id});
    if (!is_start_stored_ || !environment_.is_linked(id)) continue;
    peer.sent = marks;
    if (const auto frame = revision::seal_registry_frame(environment_.greeter(), id,
                                                         revision::encode_fields(marks),
                                                         revision::SealedKind::LogMarks))
      environment_.send(id, *frame);
  }
  environment_.flush();
  if (has_own_start()) record_peaks();
  if (store_at_ && (stores_now || environment_.now() >= *store_at_) && !is_storing_) store();
}

void LogWitness::on_changed(bool is_urgent) {
  if (is_urgent || !store_at_)
    store_at_ = environment_.now() + (is_urgent ? Duration{} : marks_store_delay);
  environment_.greeter().set_logs(to_bytes(written([&](Writer& out) {
    out.varint(token_);
    revision::write_field(out, record_);
  })));
}

/// A volatile object begins empty once all of its nodes have restarted, so its marks are not
/// stored.
void LogWitness::store() {
  const Tables& tables = environment_.tables();
  const auto is_volatile = [&](const auto& each) {
    const InstanceRoute* const route = tables.instance(each.first);
    return route != nullptr && !recovery::is_durable(tables, *route);
  };
  const auto done = [this, has_start = has_own_start(),
                     peaks = has_own_start() ? record_.starts.back().kept : LogLengths{},
                     directory = record_.directory](const Status& status) {
    is_storing_ = false;
    if (!status) return on_changed(false);
    if (!has_start || directory != record_.directory) return;
    stored_peaks_ = peaks;
    if (!std::exchange(is_start_stored_, true)) poll();
  };
  store_at_.reset();
  is_storing_ = true;
  if (std::ranges::all_of(logs_, is_volatile)) return done({});
  WitnessRecord stored = record_;
  std::erase_if(stored.peers, is_volatile);
  const auto write = [stored, folder = environment_.directory()] { return stored.write(folder); };
  revision::RevisionLoader* const loader = environment_.revision_loader();
  loader == nullptr ? done(write()) : loader->write_aside(write, done);
}

}  // namespace parley
