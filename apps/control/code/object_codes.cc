// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/object_codes.h"

#include <bit>
#include <utility>

#include "apps/assembly/plugin_uses.h"
#include "apps/control/code/frozen_marker.h"
#include "apps/control/code/kept_plugins.h"
#include "apps/control/repair/history_monitor.h"
#include "apps/control/start/greeter.h"
#include "apps/service/freeze.h"
#include "core/api/checkpoint.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley {
namespace {

constexpr Duration upgrade_review_interval = 100ms;
constexpr Duration frozen_checkpoint_timeout = 600s;

/// It exists while nothing shows that the node's build is one that may read the object's log.
records::Record unconfirmed_build_marker(const FilePath& directory, const ObjectEntry& object) {
  return {directory, records::Kind::UnconfirmedBuild, object.storage_name()};
}

bool has_founded_history(const Node& kernel, InstanceId object) {
  const histories::ObjectHistory* const history = history_on(kernel, object);
  return history == nullptr || history->has_founded();
}

}  // namespace

ObjectCodes::ObjectCodes(NodeEnvironment& environment)
    : environment_(environment), timer_(environment.driver().make_timer([this] { on_timer(); })) {}

Status ObjectCodes::open(const Boot& boot) {
  if (environment_.storage().is_durable) directory_ = environment_.directory();
  Result<CodeRecord> found = CodeRecord{};
  if (!directory_.empty() && record_.empty()) found = read_code_record(directory_);
  if (!found) return found.error();
  record_.merge(*found);
  const std::size_t known = replicas_.size();
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (!object.hosts().contains(self_) || find(object.instance) != nullptr) continue;
    Replica& replica = replicas_.emplace_back(Replica{object.instance, code_of(tables_, object)});
    if (directory_.empty() || object.clients.contains(self_) || boot.suspended.contains(replica.id))
      continue;
    const auto log = boot.recovered.find(replica.id);
    const bool has_data = log != boot.recovered.end() &&
                          (last_of(log->second).value > 0 || !log->second.snapshot_chunks.empty());
    if (Status claimed = claim(replica, has_data); !claimed) return claimed;
  }
  if (directory_.empty() || replicas_.size() == known) return {};
  return write_code_record(directory_, record_);
}

Result<bool> ObjectCodes::follow_tables(const Reload& next) {
  for (auto later = replicas_.begin(); later != replicas_.end();) {
    const auto each = later++;
    const ObjectEntry* const object = tables_.deployment.object(each->id);
    if (object != nullptr && object->hosts().contains(self_)) continue;
    ++each->changes;
    retired_.splice(retired_.end(), replicas_, each);
  }
  const bool has_news = peers_.follow_tables();
  if (Status opened = open({next.recovered}); !opened) return opened.error();
  return has_news;
}

Status ObjectCodes::claim(Replica& replica, bool has_data) {
  const ObjectEntry& object = entry_of(replica);
  const std::uint64_t guarantees = tables_.backend_guarantees(object);
  const bool is_observed = tables_.observer != nullptr && (guarantees & PARLEY_GUARANTEE_LOG) != 0;
  const ObjectCode built = built_code_of(tables_, object);
  const bool had_other_build = !record_.contains(object.storage_name()) ||
                               record_.at(object.storage_name()).build != built.build;
  // A backend that keeps partitions apart stores their states, and never applies a method again.
  if (!has_data || (guarantees & PARLEY_GUARANTEE_PARTITIONS) != 0)
    record_.erase(object.storage_name());
  const auto written = record_.find(object.storage_name());
  const records::Record unconfirmed = unconfirmed_build_marker(directory_, object);
  const records::Record inherited{directory_, records::Kind::InheritedLog, object.storage_name()};
  if (has_data && !built.build.empty() && !unconfirmed.exists() && had_other_build) {
    if (Status marked = inherited.write({}); !marked) return marked;
  }
  if (inherited.exists()) peers_.accept_other_machine_code(replica.id);
  // Release 0.3.0 recorded no build, so the node can only take its own for that one.
  if (written != record_.end() && written->second == replica.code) written->second = built;
  replica.is_new = !has_data || (is_observed && written == record_.end());
  // An empty replica appends records too, so the log cannot tell this to the next start.
  if (unconfirmed.exists()) {
    replica.is_new = true;
  } else if (replica.is_new && !built.build.empty()) {
    if (Status marked = unconfirmed.write({}); !marked) return marked;
  }
  replica.has_checkpoint = is_marked_frozen(directory_, object.storage_name());
  // An upgrade that turns out to be compatible also ends the freeze.
  replica.unfreezes =
      replica.has_checkpoint && written != record_.end() && written->second != built;
  if (written != record_.end() && !are_compatible(written->second, built)) {
    if (!replica.has_checkpoint || !is_observed)
      return other_code_error(tables_, object, written->second);
    replica.claim = Claim::Unverified;
  } else if (!is_observed || replica.code.is_built_in()) {
    record_[object.storage_name()] = built;
  } else if (written == record_.end() || written->second != built) {
    replica.claim = Claim::Unrecorded;
  }
  return {};
}

void ObjectCodes::start() {
  has_booted_ = true;
  for (const Replica& replica : replicas_) {
    if (replica.claim == Claim::Unverified)
      refuse(replica, record_.at(entry_of(replica).storage_name()));
  }
  on_timer();
}

void ObjectCodes::record(Replica& replica) {
  if (std::exchange(replica.claim, Claim::Settled) == Claim::Settled) return;
  record_[entry_of(replica).storage_name()] = built_code_of(tables_, entry_of(replica));
  if (const Status stored = write_code_record(directory_, record_); !stored)
    environment_.shut_down(stored.error());
}

void ObjectCodes::refuse(const Replica& replica, const ObjectCode& written) {
  if (environment_.storage().has_failed) return;
  environment_.shut_down(other_code_error(tables_, entry_of(replica), written));
}

void ObjectCodes::on_peer_greeted(PrincipalId peer, ByteView extensions) {
  peers_.on_announcement(peer, extensions);
  bool has_news = false;
  for (const Replica& replica : replicas_)
    has_news = peers_.remember_build(peer, replica.id, replica.is_new) || has_news;
  if (has_news) environment_.greeter().set_extensions(announcement());
}

bool ObjectCodes::admit(const Arrived& arrived) {
  Replica* const replica = find(arrived.frame.instance);
  if (replica == nullptr) return true;
  if (would_replay_other_build(*replica, arrived.from) ||
      peers_.difference(arrived.frame.issuer, replica->id) != nullptr ||
      peers_.difference(arrived.from, replica->id) != nullptr) {
    return false;
  }
  // Two empty nodes with the same rebuilt file must not confirm each other.
  if (replica->is_new && (!peers_.is_unconfirmed(arrived.from, replica->id) ||
                          has_founded_history(environment_.kernel(), replica->id) ||
                          environment_.service().status(replica->id).committed != Position{}))
    establish(*replica);
  // A member may store entries long before it applies one.
  if (replica->claim == Claim::Unrecorded && environment_.service().follows_log(replica->id))
    record(*replica);
  return true;
}

/// From now on, an empty peer must take this node's build for the one that wrote the log.
void ObjectCodes::establish(Replica& replica) {
  const Node& kernel = environment_.kernel();
  if (kernel.participation(replica.id) != Participation::Voting || !replica.other_build.empty())
    return;
  replica.is_new = false;
  if (!directory_.empty()) unconfirmed_build_marker(directory_, entry_of(replica)).discard();
  environment_.greeter().set_extensions(announcement());
}

Bytes ObjectCodes::announcement() const {
  std::set<InstanceId> established;
  for (const Replica& replica : replicas_) {
    if (!replica.is_new) established.insert(replica.id);
  }
  return peers_.announcement(established);
}

const std::string* ObjectCodes::objection(PrincipalId peer, InstanceId instance) const {
  const auto replica = std::ranges::find(replicas_, instance, &Replica::id);
  if (replica != replicas_.end() && !replica->other_build.empty() &&
      peers_.has_other_build(peer, instance))
    return &replica->other_build;
  return peers_.difference(peer, instance);
}

/// A node that has lost its directory, or starts late, has no copy of the build that wrote the log.
/// Unless a revision pins that build, only its peers show that its own file has been rebuilt.
/// PeerCodes compares the builds of founders, since each host may have compiled its own.
bool ObjectCodes::would_replay_other_build(Replica& replica, PrincipalId peer) {
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  if (guard == nullptr || (!replica.is_new && !guard->has_unrepaired_loss())) return false;
  if (!peers_.has_other_build(peer, replica.id) || guard->histories() == nullptr) return false;
  const histories::ObjectHistory* const history = history_on(environment_.kernel(), replica.id);
  const bool is_late = replica.is_new && history != nullptr && !history->has_founded() &&
                       history->state().stage != histories::Stage::Unidentified;
  if (!is_late && !guard->has_unrepaired_loss()) return false;
  if (is_late && history->state().stage == histories::Stage::Empty) return true;  // It may found.
  if (!replica.other_build.empty()) return true;
  replica.other_build = "the peers run another build of " + describe_code(replica.code);
  KeptPlugins{{environment_.directory()}}.forget(
      plugin_key(PARLEY_KIND_OBJECT, replica.code.plugin), replica.code.version);
  if (const auto own = record_.find(entry_of(replica).storage_name()); own != record_.end()) {
    own->second.build.clear();  // The next start must accept the peer's.
    if (const Status stored = write_code_record(directory_, record_); !stored)
      environment_.shut_down(stored.error());
  }
  environment_.log(LogLevel::Error, "object " + entry_of(replica).name +
                                        " fetches no log, because " + replica.other_build +
                                        "; copy the folder " + KeptPlugins::folder +
                                        " from the directory of " + environment_.name(peer) +
                                        " into this node's, and restart the node");
  return true;
}

void ObjectCodes::on_state(InstanceId object, PluginEvent event, ByteView detail) {
  Replica* const hosted = find(object);
  if (hosted == nullptr) return;
  Replica& replica = *hosted;
  if (event == PluginEvent::Apply && replica.is_new && has_booted_) establish(replica);
  if (event == PluginEvent::Apply && replica.claim == Claim::Settled) return;
  if (event == PluginEvent::Rejected) return on_rejected(replica);
  if (replica.claim == Claim::Unverified) {
    if (event != PluginEvent::RestoredFrozen)
      return refuse(replica, record_.at(entry_of(replica).storage_name()));
    replica.claim = Claim::TakingOver;
  }
  if (event == PluginEvent::Frozen || event == PluginEvent::Unfrozen) {
    Reader in{detail};
    const ObjectCode logged = read_code(in);
    // An entry that no node proposes must not stop every replay, but cannot end a takeover either.
    const bool binds =
        replica.claim == Claim::TakingOver || (in.ok() && !replica.code.is_built_in());
    if (binds && !are_compatible(logged, replica.code)) return refuse(replica, logged);
  }
  const bool is_unfrozen = event == PluginEvent::Unfrozen || event == PluginEvent::Restored;
  if (is_unfrozen || replica.claim == Claim::Unrecorded) record(replica);
  if (event != PluginEvent::Apply) on_change(replica, !is_unfrozen);
}

void ObjectCodes::on_rejected(Replica& replica) {
  const std::string what = "object " + entry_of(replica).name + ": the plugin " +
                           describe_code(replica.code) + " rejected ";
  if (has_booted_) {
    if (!std::has_single_bit(++replica.rejections)) return;
    return environment_.log(
        LogLevel::Error,
        what + "a replicated snapshot; install a build that reads what the other members write");
  }
  environment_.record_rejected_snapshot(replica.id);
  // The systemd unit restarts after this kind of error, so the other objects return to service.
  environment_.shut_down(
      {ErrorCode::Io, what + "the snapshot in " + directory_.string() +
                          ". The data is unchanged. Install a new version that reads it, or "
                          "start the node again to run without this object"});
}

void ObjectCodes::on_change(Replica& replica, bool is_frozen) {
  if (!std::exchange(replica.is_frozen, is_frozen) && !is_frozen) return;
  ++replica.changes;
  // At a start, a frozen state is that of the checkpoint.
  if (has_booted_ || !is_frozen) drop_checkpoint(replica);
  if (has_booted_) timer_->start_after(0s);
}

void ObjectCodes::drop_checkpoint(Replica& replica) {
  // Until it has taken over, new code needs the marker for its next start.
  if (replica.claim == Claim::TakingOver) return;
  if (!std::exchange(replica.has_checkpoint, false) || directory_.empty()) return;
  frozen_marker(directory_, entry_of(replica).storage_name()).discard();
}

void ObjectCodes::on_timer() {
  if (environment_.storage().has_failed) return;
  bool is_upgrading = false;
  for (Replica& replica : replicas_) is_upgrading = review(replica) || is_upgrading;
  if (is_upgrading) timer_->start_after(upgrade_review_interval);
}

/// Takes the next step of an upgrade. Returns whether the replica must be reviewed again.
bool ObjectCodes::review(Replica& replica) {
  const Node& node = environment_.kernel();
  if (node.machine(replica.id) == nullptr || node.suspension(replica.id) != nullptr) return false;
  // The latest event may have come from a speculative state.
  const std::optional<bool> committed = is_committed_frozen(node.machine(replica.id));
  const bool follows_log = environment_.service().follows_log(replica.id);
  environment_.service().set_frozen(replica.id, follows_log && committed.value_or(false));
  if (!committed.value_or(replica.is_frozen)) {
    drop_checkpoint(replica);
    if (std::exchange(replica.unfreezes, false)) {
      environment_.log(LogLevel::Info, "object " + entry_of(replica).name + ": continues with " +
                                           describe_code(replica.code));
    }
    return replica.is_frozen;
  }
  // A removed member never learns that the freeze has ended, and must not end a later one.
  if (!follows_log) replica.unfreezes = false;
  if (replica.is_busy) return true;
  if (!replica.has_checkpoint) {
    take_checkpoint(replica);
  } else if (replica.unfreezes && !entry_of(replica).is_byzantine()) {
    replica.is_busy = true;
    propose(replica.id, false, [&replica](bool) { replica.is_busy = false; });
  }
  return true;
}

void ObjectCodes::take_checkpoint(Replica& replica) {
  PARLEY_ASSERT(!replica.is_busy && !replica.has_checkpoint);
  replica.is_busy = true;
  const auto done = [this, &replica,
                     changes = replica.changes](const std::optional<SharedBytes>& answer) {
    replica.is_busy = false;
    const auto result = answer ? decode<CheckpointResult>(*answer) : std::nullopt;
    if (!result || !result->written || changes != replica.changes) return;
    const std::string& name = entry_of(replica).name;
    const Status marked =
        directory_.empty() ? Status{}
                           : frozen_marker(directory_, entry_of(replica).storage_name()).write({});
    if (!marked) return environment_.shut_down(marked.error());
    replica.has_checkpoint = true;
    environment_.log(LogLevel::Info, "object " + name + ": frozen on a snapshot");
  };
  environment_.driver().request(replica.id, port_checkpoint, {}, frozen_checkpoint_timeout, done);
}

void ObjectCodes::propose(InstanceId object, bool frozen, std::function<void(bool)> done) {
  const Replica& replica = *find(object);
  propose_freeze(environment_.driver(), replica.id, frozen,
                 written([&](Writer& out) { write_code(out, replica.code); }), std::move(done));
}

std::string ObjectCodes::freeze_obstacle(InstanceId id) {
  const Replica& replica = *find(id);
  const ObjectEntry& object = entry_of(replica);
  const Node& node = environment_.kernel();
  if (replica.code.is_built_in()) return "its plugin is upgraded node by node, without a freeze";
  if (dynamic_cast<const CheckpointBackend*>(backend_in(node.machine(replica.id))) == nullptr) {
    return "its backend writes no snapshot on request; use `parley objects export` and `import`";
  }
  const SharedMembership membership = node.membership(replica.id);
  // Release 0.2.0 would ignore the freeze, and apply the writes that the others skip.
  PrincipalSet unknown = (membership->members | membership->learners) - peers_.announced();
  unknown |= object.hosts() & peers_.outdated();
  unknown.erase(self_);
  if (unknown.empty()) return {};
  return tables_.deployment.principals.at(unknown.members().front().value).name +
         " is down or runs an earlier release of Parley";
}

const char* ObjectCodes::upgrade_of(InstanceId object) const {
  const auto found = std::ranges::find(replicas_, object, &Replica::id);
  if (found == replicas_.end() || !environment_.service().follows_log(object)) return "";
  const Replica& replica = *found;
  if (!is_committed_frozen(environment_.kernel().machine(object)).value_or(replica.is_frozen))
    return "";
  return replica.has_checkpoint ? "frozen" : "freezing";
}

ObjectCodes::Replica* ObjectCodes::find(InstanceId object) {
  const auto found = std::ranges::find(replicas_, object, &Replica::id);
  return found == replicas_.end() ? nullptr : &*found;
}

const ObjectEntry& ObjectCodes::entry_of(const Replica& replica) const {
  return *tables_.deployment.object(replica.id);
}

}  // namespace parley
