// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/delay_reporter.h"

#include <algorithm>
#include <utility>

#include "core/kernel/frame.h"

namespace parley {
namespace {

constexpr Duration slow_sync_min = 100ms;
constexpr Duration sustained_after = 500ms;
/// Slow syncs that are further apart than this are separate incidents.
constexpr Duration slow_sync_gap_max = 2s;
/// Members write batches of different sizes, so a long sync of a large batch is no sign of a fault.
constexpr Duration credit_per_mebibyte = 100ms;

}  // namespace

DelayReporter::DelayReporter(const Tables& tables, PrincipalId self, const Keys& keys,
                             const Committer& committer)
    : tables_(tables), self_(self), keys_(keys), committer_(committer) {
  find_takers(tables);
}

void DelayReporter::reload(const Reload& next) {
  sealer_.emplace(next, self_);
  find_takers(*next.tables);
  std::erase_if(instances_, [&](const auto& each) { return !takes_reports(each.first); });
}

void DelayReporter::find_takers(const Tables& tables) {
  takes_reports_.assign(tables.instances.empty() ? 0 : tables.instances.back().id.value + 1U,
                        false);
  for (const ObjectEntry& object : tables.deployment.objects) {
    if (!object.hosts().contains(self_)) continue;
    // The runner of a crash-tolerant program takes them, whatever the program's plugin declares.
    const std::uint64_t guarantees = tables.backend_guarantees(object);
    const bool has_runner =
        object.layout != nullptr && (guarantees & PARLEY_GUARANTEE_BYZANTINE) == 0;
    takes_reports_[object.instance.value] =
        has_runner || (guarantees & guarantee_takes_delay_reports) != 0;
  }
}

DelayReporter::~DelayReporter() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void DelayReporter::report_to(InstanceId instance, SharedMembership membership,
                              FrameOutlet& outlet) {
  instances_[instance] = std::move(membership);
  if (thread_.joinable()) return;
  outlet_ = &outlet;
  if (!sealer_) sealer_.emplace(tables_, self_, keys_);
  ticked_at_ = SteadyClock::now();
  thread_ = std::thread{[this] { watch_loop(); }};
}

void DelayReporter::on_sync_begun(std::size_t bytes) {
  size_credit_ = credit_per_mebibyte * static_cast<std::int64_t>(bytes >> 20);
}

void DelayReporter::on_synced(Duration took, TimePoint now) {
  sync_news_ = sync_news_ || std::max({took, last_sync_, sync_before_}) >= DelayReport::period;
  if (now - took - synced_at_ > slow_sync_gap_max) slow_for_ = {};
  const Duration excess = took - size_credit_;
  slow_for_ = excess >= slow_sync_min ? slow_for_ + excess : Duration{};
  sync_before_ = std::exchange(last_sync_, took);
  synced_at_ = now;
}

DelayReport DelayReporter::measure(TimePoint now) const {
  // The committer measures the disk alone, without the time until the loop takes the result.
  const Duration writing = committer_.writing_for();
  Duration slow_for = now - writing - synced_at_ > slow_sync_gap_max ? Duration{} : slow_for_;
  if (writing - size_credit_ >= slow_sync_min) slow_for += writing - size_credit_;
  const Duration late = now - ticked_at_.load() - DelayReport::period;
  return {
      .busy = std::clamp(late, Duration{}, DelayReport::duration_max),
      .sync = std::min(std::max({writing, last_sync_, sync_before_}), DelayReport::duration_max),
      .sustained = slow_for >= sustained_after};
}

std::optional<DelayReport> DelayReporter::on_tick(TimePoint now) {
  const DelayReport report = measure(now);
  ticked_at_ = now;
  // The node's own backends learn only now that it was busy, and that answers may be waiting.
  const bool news = std::exchange(sync_news_, false) || report.busy >= DelayReport::period;
  if (!news && committer_.writing_for() < DelayReport::period) return std::nullopt;
  send(report, now);
  return report;
}

bool DelayReporter::is_late(TimePoint now) const {
  return now - ticked_at_.load(std::memory_order_relaxed) >= 2 * DelayReport::period;
}

void DelayReporter::report_if_late(TimePoint now) {
  if (instances_.empty() || !is_late(now) || now - sent_at_ < DelayReport::period) return;
  send(measure(now), now);
}

void DelayReporter::send(const DelayReport& report, TimePoint now) {
  sent_at_ = now;
  const SharedBytes record = encode(report);
  for (const auto& entry : instances_) {
    const InstanceId instance = entry.first;
    (entry.second->members | entry.second->learners).for_each([&](PrincipalId to) {
      const auto mechanism = sealer_->mechanism_for(to, instance, false);
      if (to == self_ || !mechanism) return;
      const Statement statement{.instance = instance,
                                .type = type_delay,
                                .issuer = self_,
                                .verifiers = {to},
                                .auditors = {},
                                .record = record};
      const SharedBytes body = encode_body(statement, {.mechanism = *mechanism});
      // An interactive mechanism seals only in a step of the node.
      const std::optional<SharedBytes> seal = sealer_->seal(*mechanism, body, statement.verifiers);
      if (seal) outlet_->send(to, {body, *seal});
    });
  }
  outlet_->flush();
}

void DelayReporter::reclaim() {
  for (;;) {
    Holder found = Holder::Nobody;
    if (holder_.compare_exchange_strong(found, Holder::Loop, std::memory_order_acquire)) return;
    if (found == Holder::Loop) return;
    holder_.wait(Holder::Thread, std::memory_order_relaxed);
  }
}

void DelayReporter::watch_loop() {
  std::unique_lock lock{mutex_};
  while (!wake_.wait_for(lock, DelayReport::period, [this] { return stopping_; })) {
    // Checked first, so that a loop that is on time never waits for this thread.
    if (!is_late(SteadyClock::now())) continue;
    Holder found = Holder::Nobody;
    if (!holder_.compare_exchange_strong(found, Holder::Thread, std::memory_order_acquire))
      continue;
    report_if_late(SteadyClock::now());
    holder_.store(Holder::Nobody, std::memory_order_release);
    holder_.notify_one();
  }
}

}  // namespace parley
