// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/standby.h"

#include <utility>

namespace parley {
namespace {

constexpr int idle_periods_max = 8;

}  // namespace

Standby::Standby(std::function<bool()> turn, std::function<void()> wake)
    : turn_(std::move(turn)), wake_(std::move(wake)), thread_([this] { watch(); }) {}

Standby::~Standby() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Standby::cover(const std::function<void()>& work) {
  std::unique_lock lock{mutex_};
  ++calls_;
  is_blocked_ = true;
  const bool was_asleep = std::exchange(is_asleep_, false);
  lock.unlock();
  if (was_asleep) changed_.notify_all();
  work();
  lock.lock();
  is_blocked_ = false;
  if (!takes_turns_) return;
  wake_();
  changed_.wait(lock, [this] { return !takes_turns_; });
}

void Standby::watch() {
  std::unique_lock lock{mutex_};
  for (int idle = 0; !stopping_;) {
    const std::uint64_t seen = calls_;
    changed_.wait_for(lock, period, [this] { return stopping_; });
    if (calls_ != seen) {
      idle = 0;
    } else if (is_blocked_) {
      takes_turns_ = true;
      lock.unlock();
      while (is_blocked_ && turn_()) {
      }
      lock.lock();
      takes_turns_ = false;
      changed_.notify_all();
    } else if (++idle == idle_periods_max) {
      idle = 0;
      is_asleep_ = true;
      changed_.wait(lock, [this] { return stopping_ || !is_asleep_; });
    }
  }
}

}  // namespace parley
