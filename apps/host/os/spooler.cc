// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/spooler.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "apps/host/os/steady_clock.h"

namespace parley {

struct Spooler::Queue {
  void run() {
    std::unique_lock lock{mutex};
    for (;;) {
      has_work.wait(lock, [this] { return is_closed || !jobs.empty(); });
      if (is_closed) return;
      auto [size, job] = std::move(jobs.front());
      jobs.pop_front();
      running_since = SteadyClock::now();
      lock.unlock();
      std::exchange(job, nullptr)();
      lock.lock();
      running_since.reset();
      bytes -= size;
      ++ended;
      has_ended.notify_all();
    }
  }

  std::mutex mutex;
  std::condition_variable has_work;
  std::condition_variable has_ended;
  std::deque<std::pair<std::size_t, std::function<void()>>> jobs;
  std::size_t bytes = 0;
  std::uint64_t added = 0;
  std::uint64_t ended = 0;
  std::optional<SteadyClock::time_point> running_since;
  bool is_closed = false;
};

Spooler::Spooler(const char* name, Duration drain_time)
    : queue_(std::make_shared<Queue>()), drain_time_(drain_time) {
  // The thread inherits the mask. A closed pipe then fails its write instead of ending the process.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread{[queue = queue_] { queue->run(); }};
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_setname_np(thread_.native_handle(), name);
}

Spooler::~Spooler() {
  await(drain_time_);
  std::unique_lock lock{queue_->mutex};
  queue_->is_closed = true;
  const bool is_busy = queue_->running_since.has_value();
  lock.unlock();
  queue_->has_work.notify_one();
  is_busy ? thread_.detach() : thread_.join();
}

void Spooler::add(std::size_t bytes, std::function<void()> job) {
  {
    const std::lock_guard lock{queue_->mutex};
    queue_->jobs.emplace_back(std::max<std::size_t>(bytes, 1), std::move(job));
    queue_->bytes += queue_->jobs.back().first;
    ++queue_->added;
  }
  queue_->has_work.notify_one();
}

std::size_t Spooler::queued_bytes() const {
  const std::lock_guard lock{queue_->mutex};
  return queue_->bytes;
}

bool Spooler::await(Duration limit) const {
  const SteadyClock::time_point deadline = SteadyClock::now() + limit;
  std::unique_lock lock{queue_->mutex};
  for (const std::uint64_t awaited = queue_->added; queue_->ended < awaited;) {
    const SteadyClock::time_point now = SteadyClock::now();
    const SteadyClock::time_point hangs_at = queue_->running_since.value_or(now) + hung_after;
    const Duration left = std::min(deadline, hangs_at) - now;
    if (left <= Duration{}) return false;
    queue_->has_ended.wait_for(lock, left);
  }
  return true;
}

}  // namespace parley
