// SPDX-License-Identifier: Apache-2.0
#include "apps/service/comparison/state_comparison.h"

#include <algorithm>
#include <utility>

#include "apps/service/coverage_mark.h"
#include "apps/service/object_status.h"
#include "core/api/configuration.h"
#include "core/api/replica_status.h"
#include "core/kernel/wires.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// How long a comparison waits for a replica to reach the mark, and then for its digest.
constexpr Duration mark_wait = 3s;
constexpr Duration digest_wait = 60s;
constexpr Duration mark_retry_pause = 500ms;
constexpr int verification_attempts_max = 8;
constexpr Duration report_resend_min = 400ms;
constexpr Duration report_resend_max = 8s;
constexpr Duration initiator_stagger = 2s;

std::uint64_t fingerprint_of_code(const Catalogue& plugins, const PluginUse& use) {
  return fingerprint(view_of(plugins.find(PARLEY_KIND_OBJECT, use.name)->descriptor->version));
}

}  // namespace

StateComparison::StateComparison(const ReplicaSupervisor::Parts& parts, InstanceId object)
    : driver_(parts.driver),
      tables_(parts.tables),
      self_(parts.self),
      object_(object),
      interval_(parts.options.compare_every),
      marks_(*engine().marks()),
      code_(fingerprint_of_code(tables_.plugins_of(entry()), entry().object)),
      job_(parts.background) {
  marks_.is_watched = true;
  marks_.has_writes = true;
  schedule_.restart(driver_.now());
}

const ObjectEngine& StateComparison::engine() const {
  return dynamic_cast<const ObjectEngine&>(*driver_.machine(object_));
}

PrincipalSet StateComparison::replicas() const {
  const SharedMembership membership = driver_.membership(object_);
  return membership->members | membership->learners;
}

PrincipalSet StateComparison::initiators() const {
  return entry().is_byzantine() ? entry().clients : driver_.membership(object_)->members;
}

void StateComparison::receive(PrincipalId peer, ByteView report) {
  if (const std::optional<Report> decoded = decode<Report>(report)) {
    reports_[peer] = *decoded;
    position_at_start_ = position_at_start_.value_or(decoded->position);
  } else {
    reports_.erase(peer);
  }
}

void StateComparison::poll() {
  std::erase_if(reports_,
                [known = replicas()](const auto& each) { return !known.contains(each.first); });
  if (!takes_part()) return stop();
  if (replicas().contains(self_)) {
    follow_own_replica();
  } else {
    follow_replicas();
  }
  const bool was_running = round_.is_running;
  collect_digests();
  update_report();
  const Duration now = driver_.now();
  if (was_running) {
    next_mark_at_ = {};
    schedule_.restart(now);
  }
  if (round_.is_running) return;
  const bool is_requested = serve_verifications();
  if (now < next_mark_at_) return;
  // A copy that holds the pieces of an import would keep them in memory beside the new state.
  if (!is_requested && marks_.upload.have > 0 && !entry().is_byzantine()) return;
  if (is_requested ||
      (can_verify() && replicas().size() > 1 && schedule_.is_due(now, situation()))) {
    log_mark();
  }
}

void StateComparison::stop() {
  job_.withdraw();
  digester_.reset();
  marks_.decided = {};
  round_ = {};
  report_.clear();
  for (const Verification& each : std::exchange(verifications_, {})) each.done(std::nullopt);
}

void StateComparison::follow_own_replica() {
  if (marks_.decided.state == nullptr) return;
  MarkedState marked = std::exchange(marks_.decided, {});
  round_ = {
      .mark = marked.id, .position = marked.position, .began = driver_.now(), .is_running = true};
  reports_[self_] = {.mark = marked.id, .position = marked.position};
  round_cost_ = {};
  for (const Verification& each : verifications_) {
    if (each.copy != nullptr && each.mark == marked.id) *each.copy = marked.state->clone();
  }
  digester_.emplace(std::move(marked), marks_.is_canonical, code_);
  job_.request(Urgency::Normal, [this] { digest_part(); });
}

/// The client of a Byzantine backend believes in a mark that a majority of the replicas reports.
void StateComparison::follow_replicas() {
  for (const auto& candidate : reports_) {
    const Report& report = candidate.second;
    const auto witnesses = std::ranges::count_if(reports_, [&](const auto& other) {
      return other.second.mark == report.mark && other.second.position == report.position;
    });
    if (report.position <= round_.position || std::cmp_less(witnesses, majority(replicas().size())))
      continue;
    round_ = {.mark = report.mark,
              .position = report.position,
              .began = driver_.now(),
              .is_running = true};
  }
}

void StateComparison::digest_part() {
  const Duration began = driver_.now();
  std::optional<StateDigest> digest = digester_->step();
  if (digest) digester_.reset();
  const Duration took = driver_.now() - began;
  round_cost_ += took;
  time_spent_ += took;
  if (!digest) return job_.request(Urgency::Normal, [this] { digest_part(); });
  Report& own = reports_[self_];
  own.has_digest = true;
  own.digest = *digest;
  own.cost_ms = static_cast<std::uint64_t>(round_cost_ / 1ms);
}

/// One mark at two positions may have been logged twice. If that recurs, the logs differ.
bool StateComparison::is_of_round(PrincipalId node, const Report& report) {
  if (report.mark != round_.mark) return false;
  if (report.position != round_.position) {
    return miscounted_.try_emplace(node, report.mark).first->second != report.mark;
  }
  miscounted_.erase(node);
  return true;
}

/// A digest that comes after the end of its round still counts.
void StateComparison::collect_digests() {
  if (round_.mark == 0) return;
  bool has_news = false;
  bool is_digesting = false;
  for (const auto& [node, report] : reports_) {
    if (!is_of_round(node, report)) continue;
    if (report.has_digest && round_.digests.try_emplace(node, report.digest).second)
      has_news = true;
    is_digesting = is_digesting || !report.has_digest;
  }
  if (!round_.is_running && !has_news) return;
  ComparisonResult result =
      compare_digests(round_.digests, *driver_.membership(object_), marks_.is_canonical);
  const Duration waited = driver_.now() - round_.began;
  if (result.missing.empty() ||
      (!digester_ && waited >= (is_digesting ? digest_wait : mark_wait))) {
    round_.is_running = false;
  }
  if (!round_.is_running || !result.minority.empty()) conclude(std::move(result));
}

/// A difference without a majority takes no replica out. It stays on record until those replicas
/// match, although the results that proved it may not recur, and some of the replicas may be down.
void StateComparison::conclude(ComparisonResult result) {
  result.position = round_.position;
  // A configuration master removes a member that is down or suspended, until that member returns.
  const auto* reporter = dynamic_cast<const ReplicaReporter*>(backend_in(&engine()));
  PrincipalSet wanted = reporter == nullptr ? PrincipalSet{} : reporter->replica_status().wanted;
  if (wanted.empty()) wanted = entry().membership.members;
  if (wire_from(port_configuration, entry().wires) != nullptr &&
      driver_.membership(object_)->members.size() < wanted.size()) {
    result.missing |= wanted - replicas();
    if (result.outcome == ComparisonOutcome::Equal) result.outcome = ComparisonOutcome::Partial;
  }
  result.was_disputed =
      result.position == result_.position ? result_.was_disputed : !known_different_.empty();
  const bool may_persist =
      result.outcome == ComparisonOutcome::Suspect || !(known_different_ & result.missing).empty();
  if (result.outcome == ComparisonOutcome::Different) {
    known_different_ = result.minority.empty() ? result.compared : PrincipalSet{};
  } else if (!known_different_.empty() && may_persist) {
    return;
  } else {
    known_different_ = {};
  }
  if (result.compared.size() > 1) driver_.mark(CoverageMark::StatesCompared);
  result_ = std::move(result);
  result_at_ = round_.began;
}

void StateComparison::update_report() {
  if (!replicas().contains(self_)) return;
  const bool has_missed = std::ranges::any_of(
      reports_, [&](const auto& each) { return each.second.position > round_.position; });
  Report& own = reports_[self_];
  own.has_writes = marks_.has_writes;
  const std::uint64_t earlier = position_at_start_.value_or(0);
  const bool was_compared = result_.compared.size() > 1 && result_.position > earlier;
  own.is_unchecked = has_missed || (!was_compared && (engine().started_with_data() || earlier > 0));
  Bytes encoded = to_bytes(encode(own));
  if (encoded == report_) return;
  report_ = std::move(encoded);
  resend_at_ = {};
  resend_after_ = report_resend_min;
}

PrincipalSet StateComparison::take_recipients() {
  if (report_.empty() || driver_.now() < resend_at_) return {};
  resend_at_ = driver_.now() + resend_after_;
  resend_after_ = std::min(2 * resend_after_, report_resend_max);
  return participants() - PrincipalSet{self_};
}

void StateComparison::verify(Verified done) {
  verifications_.push_back({std::move(done)});
}

void StateComparison::copy_confirmed(Confirmed done) {
  const auto copy = std::make_shared<std::shared_ptr<const Object>>();
  const auto verified = [this, copy, pass = std::move(done)](const auto& result) {
    // A result that is on record from an earlier mark says nothing about this copy.
    const bool is_confirmed =
        result && result->position == round_.position && result->confirmed.contains(self_);
    pass(is_confirmed ? std::move(*copy) : nullptr);
  };
  verifications_.push_back({verified, copy});
}

/// Returns whether some caller still needs a mark. Precondition: no round is running.
bool StateComparison::serve_verifications() {
  for (Verification& each : std::exchange(verifications_, {})) {
    if (each.mark != 0 && each.mark == round_.mark) {
      each.done(result_);
    } else if (each.attempts >= verification_attempts_max && driver_.now() >= next_mark_at_) {
      each.done(std::nullopt);
    } else {
      verifications_.push_back(std::move(each));
    }
  }
  return !verifications_.empty();
}

ComparisonSchedule::Situation StateComparison::situation() const {
  ComparisonSchedule::Situation situation{
      .interval = interval_.value_or(tables_.deployment.check.compare_every)};
  std::vector<std::uint64_t> costs{0};
  for (const auto& [node, report] : reports_) {
    situation.has_writes = situation.has_writes || report.has_writes;
    if (report.is_unchecked) situation.unchecked.insert(node);
    costs.push_back(report.cost_ms);
  }
  // The median, because one replica may have been paused, or may lie.
  std::ranges::sort(costs);
  situation.cost = static_cast<std::int64_t>(costs[costs.size() / 2]) * 1ms;
  const std::optional<PrincipalId> leader = engine().principal_named("leader");
  if (leader == self_) return situation;
  const std::vector<PrincipalId> nodes = initiators().members();
  situation.yield = (std::ranges::find(nodes, self_) - nodes.begin()) * initiator_stagger;
  // The leader may run an earlier release, or may have failed while no client needed it.
  if (leader && !entry().is_byzantine())
    situation.yield += ComparisonSchedule::branch_wait + mark_wait;
  return situation;
}

void StateComparison::log_mark() {
  const std::uint64_t mark = driver_.draw_number() >> 1 | std::uint64_t{1} << 62;
  for (Verification& each : verifications_) {
    each.mark = mark;
    ++each.attempts;
  }
  schedule_.restart(driver_.now());
  schedule_.on_attempt();
  next_mark_at_ = driver_.now() + mark_wait;
  driver_.request(object_, port_engine_mark, written([&](Writer& out) { out.u64(mark); }),
                  mark_wait, [this](const std::optional<SharedBytes>& answer) {
                    const std::optional<CallResult> result =
                        answer ? decode_result(*answer) : std::nullopt;
                    if (!result || result->kind != CallResultKind::NotApplied) return;
                    next_mark_at_ = driver_.now() + mark_retry_pause;
                  });
}

}  // namespace parley
