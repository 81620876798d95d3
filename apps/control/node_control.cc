// SPDX-License-Identifier: Apache-2.0
#include "apps/control/node_control.h"

#include <set>

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/code/object_codes.h"
#include "apps/control/code/program_codes.h"
#include "apps/control/code/result_exchange.h"
#include "apps/control/disk_control.h"
#include "apps/control/records/record_repair.h"
#include "apps/control/recover/cluster_recovery.h"
#include "apps/control/repair/divergence_guard.h"
#include "apps/control/repair/history_monitor.h"
#include "apps/control/repair/lost_logs.h"
#include "apps/control/repair/store_checks.h"
#include "apps/control/revision/registry_frames.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "apps/control/start/greeter.h"
#include "apps/control/start/rejoin_watch.h"
#include "apps/control/status/condition_log.h"
#include "core/base/assert.h"

namespace parley {
namespace {

constexpr Duration leadership_transfer_time_max = 2s;

/// Does nothing unless the frame asks for it.
void send_first_document(NodeEnvironment& environment, PrincipalId to, ByteView frame) {
  const Greeter& greeter = environment.greeter();
  const auto message = revision::open_registry_frame(greeter, to, environment.self(), frame);
  const auto answer =
      message ? answer_first_document(*message, environment.directory()) : std::nullopt;
  if (answer) revision::send_sealed(environment, to, *answer);
}

}  // namespace

NodeControl::NodeControl(NodeEnvironment& environment)
    : environment_(environment),
      codes_(std::make_unique<ObjectCodes>(environment)),
      results_(std::make_unique<ResultExchange>(environment, codes_->peers(), *this)),
      programs_(std::make_unique<ProgramCodes>(environment)),
      losses_(std::make_unique<LostLogs>(environment)),
      recovery_(
          environment,
          {[this] {
             return revisions_ == nullptr ? PrincipalSet{} : revisions_->other_cluster_peers();
           },
           [this] { return revisions_ != nullptr && revisions_->reconciler().runs_latest(); }}),
      health_(environment, *this, *losses_),
      divergence_(std::make_unique<DivergenceGuard>(environment, health_)),
      store_checks_(std::make_unique<StoreChecks>(environment)),
      backups_(std::make_unique<BackupMonitor>(environment, health_)),
      status_(std::make_unique<StatusReporter>(environment, *this)),
      condition_log_(std::make_unique<ConditionLog>(environment, *status_)) {}

NodeControl::~NodeControl() = default;

Status NodeControl::prepare(Boot& boot) {
  if (Status noted = record_new_directory(environment_.directory(), boot); !noted) return noted;
  if (environment_.revision_loader() != nullptr) recover::measure_earlier_logs(environment_);
  recovery_.histories().prepare(boot);
  if (Status noted = losses_->prepare(boot); !noted) return noted;
  divergence_->prepare(boot);
  if (Status opened = codes_->open(boot); !opened) return opened;
  environment_.greeter().set_extensions(codes_->announcement());
  return programs_->prepare(environment_.tables(), boot.recovered, true);
}

void NodeControl::follow_kernel() {
  codes_->start();
  store_checks_->start();
  losses_->follow_kernel();
  if (disk_ == nullptr) return;
  health_.follow_tables();
  recovery_.start();
}

Status NodeControl::start() {
  PARLEY_ASSERT(disk_ == nullptr && !stop_began_);
  disk_ = std::make_unique<DiskControl>(environment_, health_);
  disk_->supervisor().start();
  results_->follow_service();
  recovery_.start();
  health_.start();
  transfers_.start();
  divergence_->start();
  backups_->start();
  status_->start();
  condition_log_->start();
  audit_log_.start();
  record_watch_ =
      std::make_unique<records::RecordWatch>(environment_.directory(), environment_.driver(),
                                             environment_.store_inspector(), environment_);
  if (environment_.revision_loader() == nullptr) return {};
  Result<revision::RegistryState> stored = revision::read_revision_file(environment_.directory());
  if (!stored) return stored.error();
  // The next write of the revision repeats this one if it fails.
  static_cast<void>(revision::note_revision(environment_.directory(), *stored).ok());
  revisions_ = std::make_unique<revision::RevisionControl>(
      environment_, *losses_, health_.progress(), std::bind_front(&NodeControl::has_started, this),
      std::move(*stored));
  cluster_recovery_ =
      std::make_unique<recover::ClusterRecovery>(environment_, health_, *revisions_);
  rejoin_ = std::make_unique<RejoinWatch>(
      environment_, [this] { return is_running() && !unready_because().empty(); });
  return {};
}

MemberChanger::Permit NodeControl::member_permit() {
  return [this](InstanceId object, const PrincipalSet& members, MemberChanger::Permitted done) {
    if (revisions_ == nullptr) return done(true);
    revisions_->permit_member_change(object, members, std::move(done));
  };
}

/// The object is still as it was before the revision, which may hand it over or delete it.
void NodeControl::note_apply(std::uint64_t number) {
  Fingerprint id;
  id.add(number);
  AdminAction action{.id = id.value() >> 16, .text = "apply revision " + std::to_string(number)};
  const revision::SharedRevision current =
      revisions_ == nullptr ? nullptr : revisions_->reconciler().revision();
  if (current != nullptr && current->number == number && current->applied &&
      !current->applied->user.empty())
    action.user = audit_word(current->applied->user.substr(0, 256));
  backups_->end_tails_before(action);
}

Status NodeControl::prepare(Reload& next) {
  is_reloading_ = true;
  const std::uint64_t number = next.tables->deployment.revision;
  if (number != environment_.kernel().tables().deployment.revision) note_apply(number);
  losses_->follow_tables(next.recovered);
  if (Status ready = programs_->prepare(*next.tables, next.recovered, false); !ready) return ready;
  const Result<bool> has_new_code = codes_->follow_tables(next);
  if (!has_new_code) return has_new_code.error();
  environment_.greeter().set_extensions(codes_->announcement());
  // Without a revision, only the handshake shows that a peer has added the same instances.
  const bool has_grown =
      next.tables->deployment.revision == 0 &&
      next.tables->instances.size() > environment_.kernel().tables().instances.size();
  if (has_grown || *has_new_code) environment_.greet_again();
  return {};
}

void NodeControl::follow_service() {
  PARLEY_ASSERT(disk_ != nullptr);
  disk_->supervisor().follow_instances();
  results_->follow_service();
  divergence_->follow_instances();
  is_reloading_ = false;
}

void NodeControl::on_frame(PrincipalId from, ByteView frame) {
  if (environment_.tables().deployment.revision == 0)
    send_first_document(environment_, from, frame);
  if (losses_->on_frame(from, frame) || results_->on_frame(from, frame) ||
      leader_mover_.on_frame(from, frame))
    return;
  if (revisions_ == nullptr ||
      (!revisions_->on_frame(from, frame) && !cluster_recovery_->on_frame(from, frame)))
    health_.on_heartbeat(from, frame);
}

void NodeControl::on_peer_greeted(PrincipalId peer, ByteView extensions) {
  codes_->on_peer_greeted(peer, extensions);
  Reader rest{after_codes(extensions)};
  const ByteView logs = rest.bytes();
  if (revisions_ != nullptr) {
    revisions_->on_peer_greeted(peer, rest.rest());
    cluster_recovery_->on_peer_greeted();
  }
  const bool is_foreign = revisions_ != nullptr && revisions_->objection(peer) != nullptr;
  losses_->on_peer_greeted(peer, is_foreign ? ByteView{} : logs);
}

bool NodeControl::admit(const Arrived& arrived) {
  if (arrived.frame.instance == guard_instance &&
      recovery_.histories().later_callers().must_not_found())
    return false;
  if (!has_contact_) {
    const Status noted = record_contact(environment_.directory());
    has_contact_ = noted.ok();
    if (!noted) environment_.shut_down(noted.error());
    if (!noted) return false;
  }
  // A node that has voted must know of the history even if its store is damaged. HistoryMonitor
  // repeats a write that has failed.
  if (!has_recorded_history_ && history_id_on(environment_.kernel(), arrived.frame.instance) != 0) {
    has_recorded_history_ = true;
    static_cast<void>(record_known_cluster(environment_.directory()).ok());
  }
  const bool is_foreign =
      revisions_ != nullptr && (revisions_->objection(arrived.from) != nullptr ||
                                revisions_->objection(arrived.frame.issuer) != nullptr);
  return !is_foreign && losses_->admit(arrived) && codes_->admit(arrived);
}

const std::string* NodeControl::objection(PrincipalId peer, InstanceId instance) const {
  const std::string* const foreign = revisions_ == nullptr ? nullptr : revisions_->objection(peer);
  const std::string* const stale =
      foreign == nullptr ? losses_->objection(peer, instance) : foreign;
  return stale == nullptr ? codes_->objection(peer, instance) : stale;
}

void NodeControl::begin_stop() {
  PARLEY_ASSERT(!stop_began_);
  stop_began_ = environment_.now();
  health_.stop();
  transfers_.stop();
  leader_mover_.stop();
  divergence_->stop();
  condition_log_->stop();
  if (disk_ != nullptr) disk_->supervisor().stop();
}

bool NodeControl::leave() {
  PARLEY_ASSERT(stop_began_.has_value());
  return environment_.now() - leadership_transfer_time_max > stop_began_ || transfers_.leave();
}

void NodeControl::finish_stop() {
  PARLEY_ASSERT(stop_began_.has_value());
  audit_log_.flush();
  recovery_.flush();
  losses_->flush();
}

Conditions NodeControl::conditions(std::optional<InstanceId> only) {
  Conditions reported;
  if (std::string reason = environment_.storage().waiting_reason(); !reason.empty())
    reported.push_back({ConditionKind::StoreWaiting, "", std::move(reason)});
  recovery_.report(only, reported);
  if (cluster_recovery_ != nullptr) cluster_recovery_->report(only, reported);
  health_.report(only, reported);
  // No client depends on a new instance yet, so it must not take the others out of service.
  std::erase_if(reported, [&](const Condition& each) {
    const InstanceRoute* const route = environment_.tables().instance(each.instance);
    return !only && each.kind != ConditionKind::HistoryConflict && route != nullptr &&
           is_starting(route->id);
  });
  if (std::string conflict =
          reported.empty() || revisions_ == nullptr ? "" : revisions_->conflict();
      !conflict.empty())
    return {{ConditionKind::HistoryConflict, "", std::move(conflict)}};
  Conditions causes;
  std::set<std::string> explained;
  for (const Condition& condition : reported) {
    PARLEY_ASSERT(rule_of(condition.kind).effect == ConditionEffect::Unready);
    PARLEY_ASSERT(!condition.detail.empty());
    if (explained.insert(condition.instance).second) causes.push_back(condition);
    // The remaining conditions are consequences, whose remedies would mislead.
    if (condition.instance.empty()) break;
  }
  return causes;
}

bool NodeControl::is_starting(InstanceId instance) const {
  return revisions_ != nullptr && revisions_->reconciler().is_starting(instance);
}

bool NodeControl::has_started(InstanceId instance) {
  // An instance that awaits a rollout starts only after a later step.
  if (environment_.tables().instance(instance) == nullptr ||
      awaits_rollout(environment_.kernel(), instance))
    return true;
  return conditions(instance).empty() && health_.counts_answering_members(instance);
}

std::string NodeControl::unready_because(std::optional<InstanceId> only) {
  const Conditions found = conditions(only);
  return found.empty() ? "" : found.front().detail;
}

}  // namespace parley
