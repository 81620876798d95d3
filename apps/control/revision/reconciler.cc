// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/reconciler.h"

#include "apps/control/revision/renewal.h"
#include "apps/control/revision/review_steps.h"
#include "apps/control/revision/running_change.h"
#include "apps/service/coverage_mark.h"
#include "apps/service/object_service.h"
#include "core/base/digest.h"

namespace parley::revision {
namespace {

using ReconcilerMessage = RegistryMessage::Kind;

constexpr int idle_ticks = 10;
constexpr std::size_t detail_size_max = 2'000;
/// Earlier releases answer a Check with the same words.
constexpr const char* undecodable_revision = "it cannot decode the revision";

Error lost_to_another_version() {
  return {ErrorCode::Unavailable, "the cluster has changed meanwhile; repeat the command"};
}

/// A node that has lost its disk reports the founders of an object. That says nothing about the
/// members, so the revision's own record counts until some node reports a later epoch.
std::map<InstanceId, ObjectFacts> with_applied_members(std::map<InstanceId, ObjectFacts> objects,
                                                       const Revision& revision,
                                                       const Deployment& running) {
  for (const ObjectEntry& object : running.objects) {
    const InstanceRecord* const record = revision.instance(object.instance);
    if (record == nullptr || !revision.failure.empty()) continue;
    const PrincipalSet members = record->members - revision.returning_to(object.instance);
    if (!members.empty() && objects[object.instance].epoch <= object.membership.epoch.value)
      objects[object.instance].members = members;
  }
  return objects;
}

}  // namespace

Reconciler::Reconciler(ObjectService& service, ReconcilerHost& host,
                       MemberChanger::Progress progress, RegistryState stored,
                       const ReconcilerOptions& options)
    : service_(service),
      host_(host),
      options_(options),
      self_(service.self()),
      registry_(std::move(stored)),
      peers_(service.tables().deployment),
      runner_(service, std::move(progress), options.retire_after,
              {std::bind_front(&ReconcilerHost::awaited_after_upgrade, &host),
               std::bind_front(&ReconcilerHost::restore, &host),
               std::bind_front(&ReconcilerHost::check_invariants, &host),
               std::bind_front(&ReconcilerHost::has_started, &host)}),
      timer_(service.driver().make_timer([this] { on_tick(); })),
      started_at_(now()),
      stored_(registry_.decided()),
      stored_digest_(fingerprint(registry_.state().decided)),
      adopted_version_(registry_.version()) {
  if (!stored_->is_first() || !registry_.state().proposal.empty()) wake();
}

Duration Reconciler::now() const {
  return service_.driver().now();
}

const Deployment& Reconciler::deployment() const {
  return service_.tables().deployment;
}

/// A node that has just begun to listen cannot tell yet which nodes are down.
PrincipalSet Reconciler::live() const {
  const Duration since = now() - options_.silence_max;
  PrincipalSet nodes = peers_.heard_since(since) | PrincipalSet{self_};
  if (started_at_ > since) nodes |= present_nodes(deployment()) - stored_->excused;
  return nodes;
}

Electorate Reconciler::electorate() const {
  Electorate result;
  if (registry_.decided()->is_first()) {
    result = first_electorate(deployment(), peers_.object_reports(heard()));
    result.own_basis = first_electorate(deployment(), {{self_, own_objects()}}).basis;
  } else {
    result = electorate_of(deployment(), registry_.decided()->voters);
  }
  result.live = live();
  result.abstaining = peers_.with_standing(&Standing::abstains);
  return result;
}

std::string Reconciler::names_of(const PrincipalSet& nodes) const {
  std::string text;
  nodes.for_each([&](PrincipalId node) {
    text.append(text.empty() ? "" : ", ").append(member_name(service_.tables(), node));
  });
  return text;
}

void Reconciler::send(PrincipalId to, const RegistryMessage& message) {
  // A node that cannot store its vote must count as down, or the others would wait for it.
  if (!store_failure_.empty() && message.kind <= ReconcilerMessage::Query) return;
  Bytes bytes = encode_registry_message(message);
  if (to == self_) {
    service_.driver().post([this, own = std::move(bytes)] { on_message(self_, own); });
  } else if (to.value < deployment().principals.size() &&
             !deployment().principals[to.value].removed) {
    host_.send(to, bytes);
  }
}

void Reconciler::wake() {
  if (std::exchange(is_ticking_, true)) return;
  started_at_ = now();
  timer_->start_after(Duration{});
}

void Reconciler::watch() {
  if (now() >= watched_until_) {
    report_at_ = {};
    // Only a voter has been hearing from all nodes.
    if (!stored_->is_first() && !stored_->voters.contains(self_)) started_at_ = now();
  }
  watched_until_ = now() + 2 * options_.silence_max;
  wake();
}

void Reconciler::on_tick() {
  if (submission_ || (stored_->is_first() && !registry_.state().proposal.empty())) watch();
  is_ticking_ = registry_.version() > 0 || now() < watched_until_ || !surveys_.empty();
  if (!is_ticking_) return;
  timer_->start_after(options_.tick);
  adopt();
  if (!stored_->is_first() && adopted_version_ == registry_.version()) {
    const PrincipalSet agreeing = stored_->voters & peers_.at_version(stored_->version) & heard();
    runner_.run(*stored_, agreeing.size() >= majority(stored_->voters.size()));
  }
  const bool is_busy = now() < watched_until_ || stored_->step() != nullptr;
  if (!is_busy && now() < report_at_) return;
  report_at_ = now() + idle_ticks * options_.tick;
  send_reports();
  if (stored_->step() != nullptr)
    stalls_.observe(*stored_, peers_.verdict(*stored_, live()).detail, now());
  answer_surveys();
  registry_.retry(electorate());
  submission_ ? continue_submission() : coordinate();
  flush();
}

/// Messages wait for the disk, because a voter must not forget what it has promised.
void Reconciler::flush() {
  if (is_storing_) return;
  Registry::Output output = registry_.take_output();
  if (!output.state && store_failure_.empty()) {
    for (const auto& [to, message] : output.messages) send(to, message);
    return;
  }
  is_storing_ = true;
  host_.store(registry_.state(), [this, messages = std::move(output.messages),
                                  revision = registry_.decided()](const Status& stored) {
    is_storing_ = false;
    store_failure_ = stored ? "" : stored.error().message;
    wake();
    if (!stored) return service_.driver().mark(CoverageMark::RevisionNotStored);
    for (const auto& [to, message] : messages) send(to, message);
    if (revision != stored_) on_stored(revision);
    flush();
  });
}

void Reconciler::on_stored(const SharedRevision& revision) {
  const Bytes value = encode_revision(*revision);
  const std::uint64_t before = stored_->version;
  PARLEY_ASSERT(before < revision->version && revision->version <= registry_.version());
  if (revision->version > before + 1) service_.driver().mark(CoverageMark::RevisionSkipped);
  if (!stored_->is_first() && stored_->voters != revision->voters)
    service_.driver().mark(CoverageMark::VotersChanged);
  stored_ = revision;
  stored_digest_ = fingerprint(value);
  adopt_at_ = propose_at_ = Duration{};
  adopt_failure_.clear();
  due_since_.reset();
  informed_at_.clear();
  checks_.clear();
  host_.on_stored(*revision);
  if (submission_)
    end_submission(submission_->value == value ? Status{} : lost_to_another_version());
  adopt();
}

void Reconciler::adopt() {
  if (adopted_version_ == stored_->version || is_adopting_ || now() < adopt_at_) return;
  PARLEY_ASSERT(adopted_version_ < stored_->version);
  is_adopting_ = true;
  host_.adopt(stored_, false, [this, version = stored_->version](const Status& adopted) {
    is_adopting_ = false;
    adopt_failure_ = adopted ? "" : adopted.error().message;
    adopt_at_ = adopted ? Duration{} : now() + options_.silence_max;
    if (adopted) adopted_version_ = version;
    report_at_ = {};
    timer_->start_after(Duration{});
  });
}

void Reconciler::review_abstention() {
  const IdentityGuard* const identity = host_.identity();
  if (identity == nullptr) return;
  const Electorate voting = electorate();
  const PrincipalSet others = voting.voters - PrincipalSet{self_};
  const PrincipalSet deciding =
      peers_.with_standing(&Standing::has_proposal) | peers_.beyond_version(registry_.version());
  abstention_.review(identity->is_vouched_for(),
                     {others, others & heard() & peers_.at_version(registry_.version()),
                      voting.abstaining, !(deciding & others & heard()).empty()});
}

std::map<InstanceId, ObjectFacts> Reconciler::own_objects() const {
  std::map<InstanceId, ObjectFacts> objects;
  for (const ObjectEntry& object : deployment().objects) {
    if (service_.driver().machine(object.instance) == nullptr) continue;
    const SharedMembership membership = service_.driver().membership(object.instance);
    objects[object.instance] = {membership->epoch.value, membership->members,
                                service_.status(object.instance).memory_used.value_or(0)};
  }
  return objects;
}

PeerReport Reconciler::own_report() {
  PeerReport report{.version = stored_->version, .digest = stored_digest_};
  const PeerTable::Verdict verdict = runner_.verdict(report.version);
  report.has_adopted = adopted_version_ == report.version;
  report.outcome = verdict.outcome;
  report.detail = (report.has_adopted ? verdict.detail : adopt_failure_).substr(0, detail_size_max);
  report.memory_free_bytes = host_.memory_free_bytes();
  report.objects = own_objects();
  review_abstention();
  if (const IdentityGuard* const identity = host_.identity()) {
    report.standing = {identity->own(),
                       identity->histories(),
                       abstention_.abstains(),
                       registry_.is_proposing() || !registry_.state().proposal.empty() ||
                           registry_.decided() != stored_,
                       host_.local_facts(),
                       founding_instance(deployment())};
  }
  return report;
}

void Reconciler::send_report(PrincipalId to, RegistryMessage::Kind kind, PeerReport report) {
  if (report.standing && !host_.identity()->has_claimed(to)) report.standing.reset();
  send(to, {.kind = kind, .version = registry_.version(), .payload = encode_peer_report(report)});
}

void Reconciler::send_reports() {
  const PeerReport report = own_report();
  peers_.record(self_, report, now());
  const bool asks = now() < watched_until_ || stored_->is_first();
  const bool tells_all = asks || stored_->voters.contains(self_);
  const PrincipalSet nodes = tells_all ? present_nodes(deployment()) : stored_->voters;
  (nodes - PrincipalSet{self_}).for_each([&](PrincipalId node) {
    send_report(node, asks ? ReconcilerMessage::Query : ReconcilerMessage::Report, report);
  });
}

/// A node that was empty when it greeted may have taken another cluster's revision since.
bool Reconciler::is_of_other_cluster(PrincipalId from, const RegistryMessage& message) {
  IdentityGuard* const identity = host_.identity();
  if (identity == nullptr || from == self_) return false;
  if (message.kind <= ReconcilerMessage::Query) {
    const std::optional<PeerReport> report = decode_peer_report(message.payload);
    if (report && report->standing) identity->on_claim(from, report->standing->identity);
  } else if (const auto carried = decode_revision(message.payload);
             carried && !identity->accepts(*carried, *registry_.decided(), from)) {
    return true;
  }
  return identity->is_foreign(from);
}

void Reconciler::on_message(PrincipalId from, ByteView bytes) {
  const std::optional<RegistryMessage> message = decode_registry_message(bytes);
  if (!message) return;
  if (is_of_other_cluster(from, *message)) return peers_.forget(from);
  if (message->kind == ReconcilerMessage::Prepare || message->kind == ReconcilerMessage::Accept) {
    review_abstention();
    if (abstention_.abstains()) {
      service_.driver().mark(CoverageMark::VoterAbstained);
      return watch();
    }
  }
  // Before the first decision, only a voter's report shows whether its answer counts.
  const bool is_answer =
      message->kind == ReconcilerMessage::Promise || message->kind == ReconcilerMessage::Accepted;
  if (is_answer && registry_.version() == 0 && !heard().contains(from)) return;
  if (message->kind <= ReconcilerMessage::Query) {
    on_report(from, *message);
  } else if (message->kind == ReconcilerMessage::Check) {
    on_check(from, *message);
  } else if (message->kind == ReconcilerMessage::Checked) {
    on_checked(from, *message);
  } else {
    registry_.on_message(from, *message, electorate());
  }
  flush();
}

void Reconciler::on_report(PrincipalId from, const RegistryMessage& message) {
  if (std::optional<PeerReport> report = decode_peer_report(message.payload)) {
    peers_.record(from, *std::move(report), now());
  }
  if (message.version < registry_.version() && now() >= informed_at_[from]) {
    informed_at_[from] = now() + idle_ticks * options_.tick;
    registry_.inform(from);
  }
  if (message.kind == ReconcilerMessage::Query || message.version > registry_.version()) {
    send_report(from, ReconcilerMessage::Report, own_report());
  }
  // One untrusted node cannot prove a later version, so this node asks the others too.
  if (message.version > registry_.version() && !electorate().trusted.contains(from)) watch();
}

void Reconciler::on_check(PrincipalId from, const RegistryMessage& message) {
  if (message.version != registry_.version() || !electorate().trusted.contains(from)) return;
  const auto answer = [this, from, ballot = message.ballot](const std::string& objection) {
    send(from, {.kind = ReconcilerMessage::Checked,
                .ballot = ballot,
                .payload = to_bytes(view_of(objection))});
  };
  const std::uint64_t nonce = message.ballot.nonce;
  if (const auto known = checks_.find(from);
      known != checks_.end() && known->second.nonce == nonce) {
    if (known->second.objection) answer(*known->second.objection);
    return;
  }
  std::optional<Revision> next = decode_revision(message.payload);
  if (!next) return answer(undecodable_revision);
  checks_[from] = {nonce};
  host_.adopt(std::make_shared<const Revision>(*std::move(next)), true,
              [this, from, nonce, answer](const Status& fits) {
                if (checks_[from].nonce != nonce) return;
                checks_[from].objection = fits ? store_failure_ : fits.error().message;
                answer(*checks_[from].objection);
              });
}

void Reconciler::on_checked(PrincipalId from, const RegistryMessage& message) {
  if (!submission_ || message.ballot.nonce != submission_->nonce) return;
  if (!submission_->unchecked.contains(from)) return;
  submission_->unchecked.erase(from);
  if (submission_->has_new_code) submission_->deadline = now() + options_.request_time_max;
  if (message.payload.empty()) return;
  service_.driver().mark(CoverageMark::RevisionObjected);
  std::string objection{text_of(message.payload).substr(0, detail_size_max)};
  if (submission_->has_review && objection == undecodable_revision)
    objection = review_needs_release;
  end_submission(Error{ErrorCode::Configuration, "nothing was changed, because " +
                                                     names_of({from}) + " refuses: " + objection});
}

void Reconciler::survey(std::function<void(const Survey& survey)> done) {
  surveys_.push_back({now(), std::move(done)});
  watch();
}

void Reconciler::answer_surveys() {
  for (PendingSurvey& each : std::exchange(surveys_, {})) {
    const PrincipalSet answered = peers_.heard_since(each.since);
    const bool is_complete =
        adopted_version_ == registry_.version() &&
        (answered & peers_.at_version(adopted_version_)).includes(present_nodes(deployment()));
    if (!is_complete && now() - each.since < options_.silence_max) {
      surveys_.push_back(std::move(each));
      continue;
    }
    Survey result = peers_.survey(answered);
    result.voters = preferred_voters(deployment(), result.objects, {});
    if ((result.voters & answered).size() < majority(result.voters.size())) {
      const PrincipalSet deciding = electorate().voters & present_nodes(deployment());
      if (!deciding.empty()) result.voters = deciding;
    }
    result.is_stuck = is_stuck();
    result.awaits_founding = host_.identity() != nullptr && host_.identity()->has_empty_object() &&
                             !peers_.knows_history(answered);
    each.done(result);
  }
}

bool Reconciler::is_stuck() const {
  if (stored_->step() == nullptr) return false;
  PrincipalSet working = heard() & peers_.running_version(stored_->version);
  if (const InstanceRecord* const changed = stored_->instance(stored_->step()->instance)) {
    for (const InstanceId id : {changed->id, changed->predecessor})
      working -= nodes_listing(last_survey(), &LocalFacts::suspended, id);
  }
  return stalls_.is_stuck(!working.includes(stored_->present() - stored_->excused), now());
}

void Reconciler::submit(const Revision& next, Done done) {
  const bool amends = next.number == stored_->number;
  const PrincipalSet checkers = next.nodes_in(NodeStage::Joined) - next.excused;
  Revision recording = next;
  peers_.record_histories(recording, heard());
  begin_submission(recording, amends ? PrincipalSet{} : checkers, std::move(done));
}

void Reconciler::cancel(const Done& done) {
  if (stored_->step() == nullptr || stored_->is_cancelling) {
    return service_.driver().post([done] { done({}); });
  }
  Revision next = *stored_;
  ++next.version;
  next.is_cancelling = true;
  begin_submission(next, {}, [this, done, version = next.version](const Status& status) {
    !status && stored_->version >= version ? cancel(done) : done(status);
  });
}

void Reconciler::begin_submission(const Revision& next, const PrincipalSet& checkers, Done done) {
  std::optional<Error> refusal;
  if (const PrincipalSet trusted = electorate().trusted; !trusted.contains(self_)) {
    refusal = {ErrorCode::Configuration,
               "only a trusted node may change a cluster with a Byzantine backend; run the "
               "command at one of " +
                   names_of(trusted)};
  } else if (submission_) {
    refusal = {ErrorCode::Unavailable, is_proposing_message};
  } else if (next.version != stored_->version + 1) {
    refusal = lost_to_another_version();
  } else if (!may_begin_ballot()) {
    refusal = {ErrorCode::Unavailable,
               "nothing was changed: the first apply needs a majority of the first instance's "
               "nodes to have the later objects, and to be deciding on no other change"};
  } else if (!next.histories &&
             ((next.safeguards && !next.safeguards->kept.empty()) ||
              next.has_step(StepKind::Review) ||
              (next.changes_code() && next.documents.back().plugins.contains(all_pinned)))) {
    refusal = {ErrorCode::Unavailable, "a node has gone silent since the plan; repeat the command"};
  }
  if (refusal) return service_.driver().post([done, refusal] { done(*refusal); });
  submission_ = Submission{encode_revision(next),
                           service_.driver().draw_number(),
                           checkers,
                           now() + options_.request_time_max,
                           std::move(done),
                           next.changes_code(),
                           next.has_step(StepKind::Review)};
  watch();
}

void Reconciler::continue_submission() {
  const PrincipalSet unchecked = submission_->unchecked;
  const bool is_late = now() > submission_->deadline;
  if (const PrincipalSet silent = is_late ? unchecked : unchecked - live(); !silent.empty()) {
    return end_submission(
        Error{ErrorCode::Unavailable,
              "nothing was changed, because there is no answer from " + names_of(silent) +
                  ". Each node must run this release and share an [[authentication]] rule with " +
                  names_of({self_}) + ". To skip a node that is down, add --without NODE"});
  }
  const Electorate voting = electorate();
  if (is_late || (voting.voters & voting.live).size() < majority(voting.voters.size())) {
    registry_.abandon();
    return end_submission(
        Error{ErrorCode::Unavailable, "no majority of " + names_of(voting.voters) +
                                          " has confirmed the revision; it may still take effect"});
  }
  if (unchecked.empty()) return propose(submission_->value);
  const PrincipalSet asked =
      submission_->has_new_code ? PrincipalSet{unchecked.members().front()} : unchecked;
  asked.for_each([&](PrincipalId node) {
    send(node, {ReconcilerMessage::Check,
                registry_.version(),
                {0, submission_->nonce},
                {},
                submission_->value});
  });
}

void Reconciler::end_submission(const Status& status) {
  const Done done = std::move(submission_->done);
  submission_.reset();
  done(status);
}

bool Reconciler::may_begin_ballot() const {
  if (registry_.version() > 0) return true;
  FirstDecision known = peers_.first_decision(heard());
  // The ballot itself finds what its voters have accepted.
  known.undecided |= electorate().voters & heard() & peers_.at_version(0);
  return may_replace_voters(deployment(), known);
}

/// The random pause keeps rival proposers from interrupting each other for ever.
void Reconciler::propose(Bytes value) {
  if (registry_.decided() != stored_) return;
  const std::uint64_t nonce = service_.driver().draw_number();
  if (!registry_.is_proposing()) {
    if (now() < propose_at_ || !may_begin_ballot()) return;
    registry_.propose(std::move(value), nonce, electorate());
  }
  propose_at_ = now() + static_cast<int>(nonce % idle_ticks + 2) * options_.tick;
}

/// The first live voter proposes at once. The others wait, in case it cannot.
void Reconciler::coordinate() {
  const Electorate voting = electorate();
  if (!voting.voters.contains(self_)) return;
  const std::optional<Revision> next = next_version();
  const Bytes& unfinished = registry_.state().proposal;
  if (!next && unfinished.empty()) return due_since_.reset();
  if (!due_since_) due_since_ = now();
  const bool is_first = next && (voting.voters & voting.live).members().front() == self_;
  if (is_first || now() - *due_since_ >= options_.silence_max) {
    if (!is_first) service_.driver().mark(CoverageMark::ProposalTakenOver);
    propose(next ? encode_revision(*next) : unfinished);
  }
}

std::optional<Revision> Reconciler::next_version() const {
  if (stored_->is_first()) return std::nullopt;
  const std::optional<Revision> due = next_step_or_voters();
  if (!due && (stored_->step() != nullptr || adopted_version_ != stored_->version))
    return std::nullopt;
  Revision next = due ? *due : *stored_;
  next.version = stored_->version + 1;
  peers_.record_histories(next, heard());
  return due || next.histories != stored_->histories ? std::optional{next} : std::nullopt;
}

std::optional<Revision> Reconciler::next_step_or_voters() const {
  const Revision& current = *stored_;
  PARLEY_ASSERT(!current.voters.empty());
  const PlanStep* const step = current.step();
  if (current.is_cancelling && current.is_abandonable()) return after_failure(current, "cancelled");
  if (adopted_version_ != current.version) return std::nullopt;
  if (current.withholds_release()) {
    const PrincipalSet& members = current.instance(step->instance)->members;
    const PrincipalSet intact =
        members - nodes_listing(last_survey(), &LocalFacts::lost, step->instance);
    if (intact.size() < majority(members.size()))
      return after_failure(current, "too many members of the new instance have lost their data");
  }
  if (step == nullptr || step->kind == StepKind::RemoveNodes) {
    if (const PrincipalSet voters = voters_for(current); voters != current.voters) {
      Revision next = current;
      ++next.version;
      next.voters = voters;
      return next;
    }
    if (step == nullptr || !(current.voters & current.leaving()).empty()) return std::nullopt;
  }
  const PeerTable::Verdict verdict = peers_.verdict(current, live());
  if (verdict.outcome == StepOutcome::Pending) return std::nullopt;
  if (verdict.outcome != StepOutcome::Done)
    return after_failure(current, current.is_cancelling ? "cancelled" : verdict.detail);
  Revision next = current.withholds_release() ? after_authorization(current) : after_step(current);
  // Once a change is reported as applied, the voters must survive the loss of an earlier member.
  if (next.step() == nullptr) next.voters = voters_for(next);
  return next;
}

/// The voters follow the members, once a majority of these can take over.
PrincipalSet Reconciler::voters_for(const Revision& revision) const {
  const PrincipalSet ready = heard() & peers_.at_version(stored_->version);
  // A node that has yet to store this version may be the only one that knows the members.
  const auto objects = with_applied_members(last_survey().objects, revision, deployment());
  const PrincipalSet voters = preferred_voters(deployment(), objects, stored_->leaving());
  return (voters & ready).size() >= majority(voters.size()) ? voters : stored_->voters;
}

ChangeProgress Reconciler::progress() const {
  if (stored_->is_first()) return {};
  const PeerTable::Verdict verdict = peers_.verdict(*stored_, live());
  ChangeProgress result{stored_, stored_->step() == nullptr && verdict.outcome == StepOutcome::Done,
                        verdict.detail, store_failure_.empty() ? adopt_failure_ : store_failure_};
  const Electorate voting = electorate();
  if (stored_->step() != nullptr &&
      ((voting.voters & voting.live) - voting.abstaining).size() < majority(voting.voters.size())) {
    result.detail = "waiting for a majority of " + names_of(voting.voters);
  }
  const PrincipalSet rivals =
      peers_.in_conflict(stored_->version, stored_digest_) & voting.trusted & voting.live;
  if (!rivals.empty()) result.problem = "it differs from the revision of " + names_of(rivals);
  if (!stored_->present().contains(self_)) result.problem = "it removes this node from the cluster";
  return result;
}

bool Reconciler::is_starting(InstanceId instance) const {
  if (stored_->step() == nullptr || stored_->steps_done > 0) return false;
  return std::ranges::any_of(stored_->steps, [&](const PlanStep& step) {
    return step.kind == StepKind::Adopt && step.instance == instance;
  });
}

}  // namespace parley::revision
