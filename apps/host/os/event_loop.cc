// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/event_loop.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "apps/host/os/descriptor_set.h"
#include "apps/host/os/sleeper.h"
#include "apps/host/os/standby.h"
#include "core/base/assert.h"

namespace parley {

/// A turn serves the ready descriptors, then the due timers and signals, and then the posted tasks.
struct EventLoop::State {
  /// These limit a turn, so that tasks which post tasks do not starve sockets and timers.
  static constexpr int generations_max = 6;
  static constexpr std::chrono::microseconds generations_time_max{200};
  /// Sleeping on Asio takes three system calls, so a busy loop waits for its descriptors directly.
  /// It returns to Asio after this much silence, and looks for signals at this interval.
  static constexpr std::chrono::milliseconds busy_period{10};

  /// Timers with equal deadlines fire in the order in which they were started.
  using Deadline = std::pair<SteadyClock::time_point, std::uint64_t>;

  std::mutex mutex;  ///< Guards the next two.
  std::deque<Task> posted;
  bool is_waiting = false;  ///< A new task must wake the loop.
  std::atomic<bool> is_stopped = false;
  std::deque<Task> running;
  std::deque<Task> after_turn;
  Task prepare_standby;
  bool is_between_turns = false;

  std::map<Deadline, std::shared_ptr<const Task>> timers;
  std::vector<Deadline> due;
  std::uint64_t timer_starts = 0;

  DescriptorSet descriptors;
  Sleeper sleeper{descriptors.fd()};
  SteadyClock::time_point signals_polled_at{};
  /// The latest polls in a row that found work without a long sleep.
  std::uint64_t busy_polls = 0;
  std::function<void(int)> on_signal;
  std::optional<Standby> standby;

  void post(Task task) {
    const std::lock_guard lock{mutex};
    posted.push_back(std::move(task));
    if (std::exchange(is_waiting, false)) descriptors.wake();
  }

  bool set_waiting(bool wanted) {
    const std::lock_guard lock{mutex};
    is_waiting = wanted && posted.empty() && !is_stopped;
    return is_waiting;
  }

  /// Returns a moment before which everything that arrived has been found.
  SteadyClock::time_point poll(bool may_wait) {
    constexpr std::uint64_t busy_polls_min = 8;
    const SteadyClock::time_point began = SteadyClock::now();
    const SteadyClock::time_point deadline =
        timers.empty() ? SteadyClock::time_point::max() : timers.begin()->first.first;
    if (!may_wait || deadline <= began || !set_waiting(true)) {
      descriptors.poll({});
      return began;
    }
    SteadyClock::time_point polled = began;
    const auto timeout = std::chrono::floor<std::chrono::milliseconds>(deadline - began);
    if (busy_polls >= busy_polls_min && timeout.count() > 0) {
      if (!descriptors.poll(std::min(timeout, busy_period))) busy_polls = 0;
    } else {
      sleeper.wake_by(deadline);
      sleeper.sleep();
      polled = SteadyClock::now();
      if (polled - began > busy_period) busy_polls = 0;
      if (descriptors.poll({})) ++busy_polls;
    }
    set_waiting(false);
    return polled;
  }

  /// A timer that is started meanwhile waits for the next turn, even if it is overdue.
  void fire_timers(SteadyClock::time_point polled) {
    due.clear();
    for (auto at = timers.begin(); at != timers.end() && at->first.first <= polled; ++at) {
      due.push_back(at->first);
    }
    for (const Deadline& deadline : due) {
      if (is_stopped) return;
      if (const auto timer = timers.extract(deadline)) (*timer.mapped())();
    }
  }

  void deliver_signal(SteadyClock::time_point now) {
    if (!on_signal || is_stopped) return;
    if (now - signals_polled_at >= busy_period) {
      signals_polled_at = now;
      sleeper.poll();
    }
    if (const std::optional<int> number = sleeper.take_signal()) on_signal(*number);
  }

  void turn(bool may_wait) {
    const SteadyClock::time_point polled = poll(may_wait && running.empty());
    descriptors.run_ready(is_stopped);
    fire_timers(polled);
    deliver_signal(polled);
    run_tasks();
  }

  bool take_posted() {
    const std::lock_guard lock{mutex};
    running.swap(posted);
    return !running.empty();
  }

  static void run_first(std::deque<Task>& tasks) {
    const Task task = std::move(tasks.front());
    tasks.pop_front();
    task();
  }

  /// Begins with the tasks that a stop has left over.
  void run_tasks() {
    const SteadyClock::time_point end = SteadyClock::now() + generations_time_max;
    for (int left = generations_max; left > 0 && (!running.empty() || take_posted()); --left) {
      while (!running.empty() && !is_stopped) run_first(running);
      if (SteadyClock::now() > end) break;
    }
  }

  void run_after_turn() {
    is_between_turns = true;
    for (std::size_t left = after_turn.size(); left > 0 && !is_stopped; --left) {
      run_first(after_turn);
    }
    is_between_turns = false;
  }

  /// Tasks may own descriptors and timers, and may post more while they are destroyed.
  void drop_tasks() {
    std::exchange(after_turn, {}).clear();
    while (!running.empty() || take_posted()) std::exchange(running, {}).clear();
  }
};

EventLoop::EventLoop() : state_(std::make_unique<State>()) {}

EventLoop::~EventLoop() {
  state_->drop_tasks();
}

void EventLoop::run() {
  state_->is_stopped = false;
  while (!state_->is_stopped) {
    state_->turn(state_->after_turn.empty());
    state_->run_after_turn();
  }
}

void EventLoop::stop() {
  // The destructor may run as soon as the flag is set. It waits for this lock in drop_tasks.
  const std::lock_guard lock{state_->mutex};
  state_->is_stopped = true;
  if (std::exchange(state_->is_waiting, false)) state_->descriptors.wake();
}

void EventLoop::post(Task task) {
  state_->post(std::move(task));
}

void EventLoop::after_turn(Task task) {
  state_->after_turn.push_back(std::move(task));
}

bool EventLoop::is_between_turns() const {
  return state_->is_between_turns;
}

void EventLoop::run_blocking(const Task& work) {
  PARLEY_ASSERT(is_between_turns());
  State& state = *state_;
  if (!state.standby) {
    state.standby.emplace(
        [&state] {
          if (state.prepare_standby) state.prepare_standby();
          state.turn(true);
          return !state.is_stopped;
        },
        [this] { post([] {}); });
  }
  state.is_between_turns = false;
  state.standby->cover(work);
  state.is_between_turns = true;
}

void EventLoop::prepare_standby(Task prepare) {
  state_->prepare_standby = std::move(prepare);
}

void EventLoop::handle_signals(const std::vector<int>& signals, std::function<void(int)> handler) {
  state_->on_signal = std::move(handler);
  state_->sleeper.watch_signals(signals);
}

struct Descriptor::State : DescriptorSet::Member {
  State(EventLoop::State& owner, int descriptor, Task readable, Task writable) : loop(owner) {
    fd = descriptor;
    on_readable = std::move(readable);
    on_writable = std::move(writable);
    ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK);
  }

  void await(std::uint32_t event) {
    if (loop.descriptors.await(*this, event)) return;
    // A regular file, for example. The task finds out whether it can read or write.
    loop.post([self = shared_from_this(), event] { DescriptorSet::notify(*self, event); });
  }

  EventLoop::State& loop;
};

Descriptor::Descriptor() = default;
Descriptor::Descriptor(EventLoop& loop, int fd, Task on_readable, Task on_writable)
    : state_(std::make_shared<State>(*loop.state_, fd, std::move(on_readable),
                                     std::move(on_writable))) {}
Descriptor::~Descriptor() {
  close();
}
Descriptor::Descriptor(Descriptor&&) noexcept = default;
Descriptor& Descriptor::operator=(Descriptor&& other) noexcept {
  close();
  state_ = std::move(other.state_);
  return *this;
}

void Descriptor::await_readable() {
  state_->await(EPOLLIN);
}

void Descriptor::await_writable() {
  state_->await(EPOLLOUT);
}

int Descriptor::fd() const {
  return state_ == nullptr ? -1 : state_->fd;
}

void Descriptor::close() {
  if (const auto state = std::exchange(state_, nullptr)) state->loop.descriptors.close(*state);
}

struct LoopTimer::State {
  State(EventLoop::State& owner, Task run) : loop(owner), task(std::move(run)) {}

  EventLoop::State& loop;
  Task task;
  EventLoop::State::Deadline deadline{};
};

LoopTimer::LoopTimer(EventLoop& loop, Task task)
    : state_(std::make_shared<State>(*loop.state_, std::move(task))) {}

LoopTimer::~LoopTimer() {
  cancel();
}

void LoopTimer::start_at(SteadyClock::time_point moment) {
  cancel();
  state_->deadline = {moment, ++state_->loop.timer_starts};
  // The loop shares the task, which may destroy its timer.
  state_->loop.timers.emplace(state_->deadline, std::shared_ptr<const Task>{state_, &state_->task});
}

void LoopTimer::start_after(std::chrono::nanoseconds delay) {
  start_at(SteadyClock::now() + delay);
}

void LoopTimer::cancel() {
  state_->loop.timers.erase(state_->deadline);
}

}  // namespace parley
