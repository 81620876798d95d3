// SPDX-License-Identifier: Apache-2.0
#include "apps/control/links/retransmit_timers.h"

#include <algorithm>
#include <array>

#include "core/kernel/kernel_notes.h"

namespace parley {
namespace {

constexpr std::size_t samples_max = 32;
/// A receiver checks and stores a large frame before it answers, and small ones do not predict
/// that.
constexpr Duration work_per_byte = 1us;
constexpr Duration work_max = 2s;
/// A measurement ends when nothing has finished for this long, beyond a few of its own samples.
constexpr Duration idle_max = 1s;
/// A probe of 100 bytes allows the next one after 40 ms, and any probe after ten measured waits.
constexpr int probe_pause_per_work = 400;
constexpr int probe_pause_waits_max = 10;

bool has_escalated(const NodeOutput& output) {
  return std::ranges::any_of(output.notes, [](const NodeOutput::Noted& each) {
    return each.note.declaration == &kernel_notes::stage_escalated;
  });
}

Duration work_for(const NodeOutput& output) {
  std::size_t size = 0;
  for (const NodeOutput::Outgoing& each : output.sends)
    size = std::max(size, each.frame.body.size());
  return std::min(work_per_byte * static_cast<std::int64_t>(size), work_max);
}

}  // namespace

void RetransmitTimers::on_step(const NodeOutput& output, Duration now) {
  std::optional<Duration> work;
  for (const NodeOutput::TimerChange& change : output.timers) {
    if (change.key.owner != TimerKey::Owner::Publication) continue;
    // A timer without jitter waits for a seal or paces a burst, so nothing has been sent yet.
    if (change.set && change.min < change.max) {
      if (!work) {
        work = work_for(output);
        if (has_escalated(output)) measurements_[change.key.instance].escalates = true;
      }
      Unfinished& publication = unfinished_.try_emplace(change.key, now, now).first->second;
      publication.last_sent = now;
      publication.work = *work;
    } else if (const auto ended = unfinished_.extract(change.key); ended && !change.set) {
      on_finished(change.key.instance, ended.mapped(), now);
    }
  }
}

void RetransmitTimers::on_loss(Duration time) {
  if (time <= lost_at_) return;
  lost_at_ = time;
  for (auto& [instance, each] : measurements_) each = {.escalates = each.escalates};
}

void RetransmitTimers::on_finished(InstanceId instance, const Unfinished& publication,
                                   Duration now) {
  if (publication.first_sent <= lost_at_ || publication.last_sent == now) return;
  // The answer may be to the first transmission or to the last. If only the first counted, each
  // retransmission that was needed would delay the next one further. If only the last did, needless
  // retransmissions would never end.
  const Duration sample = std::min(now - publication.first_sent, 4 * (now - publication.last_sent));
  measured_wait(instance, now);  // Ends a measurement that is too old.
  Measurement& measurement = measurements_[instance];
  if (measurement.samples.size() == samples_max) measurement.samples.pop_front();
  measurement.samples.push_back(sample);
  measurement.updated_at = now;
  // The slowest tenth is ignored, because a protocol may wait for something other than an answer.
  const std::size_t count = measurement.samples.size();
  const std::size_t ignored = 1 + count / 16;
  if (count <= ignored) return;
  std::array<Duration, samples_max> sorted{};
  const auto end = std::ranges::copy(measurement.samples, sorted.begin()).out;
  const auto slow = end - static_cast<std::ptrdiff_t>(ignored + 1);
  std::nth_element(sorted.begin(), slow, end);
  measurement.wait = std::min(2 * *slow, wait_max);
}

Duration RetransmitTimers::measured_wait(InstanceId instance, Duration now) {
  const auto found = measurements_.find(instance);
  if (found == measurements_.end() || found->second.samples.empty()) return {};
  Measurement& measurement = found->second;
  const Duration recent = std::max(2 * measurement.wait, 4 * measurement.samples.back());
  if (now - measurement.updated_at <= recent + idle_max) return measurement.wait;
  measurement = {.escalates = measurement.escalates};
  return {};
}

/// A protocol may end each statement when it publishes the next. Its measured wait is then always
/// too long, and a verifier that the first stage leaves out would hear nothing. A few timers of an
/// instance with stages therefore fire when the kernel asks.
bool RetransmitTimers::takes_probe(InstanceId instance, const Unfinished& publication,
                                   Duration now) {
  const auto found = measurements_.find(instance);
  if (found == measurements_.end()) return false;
  Measurement& measurement = found->second;
  if (!measurement.escalates || now < measurement.next_probe_at ||
      now < publication.last_sent + publication.work)
    return false;
  measurement.next_probe_at = now + std::min(probe_pause_per_work * publication.work,
                                             probe_pause_waits_max * measurement.wait);
  return true;
}

Duration RetransmitTimers::postpone(const TimerKey& key, Duration now) {
  const auto found = unfinished_.find(key);
  if (found == unfinished_.end()) return {};
  Unfinished& publication = found->second;
  const Duration due =
      publication.last_sent + std::max(publication.work, measured_wait(key.instance, now));
  if (publication.last_sent > lost_at_ && now < due && !takes_probe(key.instance, publication, now))
    return std::min(due - now, postponement_max);
  publication.last_sent = now;
  return {};
}

}  // namespace parley
