// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/event_loop.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "apps/host/os/descriptor_set.h"
#include "apps/host/os/standby.h"
#include "core/base/assert.h"

namespace parley {

namespace asio = boost::asio;
using Executor = asio::io_context::executor_type;
using boost::system::error_code;

/// Asio polls between every two generations of handlers, and one request causes several
/// generations of tasks. One handler therefore runs all posted tasks, and ends a turn.
struct EventLoop::State {
  /// These limit a turn, so that tasks which post tasks do not starve sockets and timers.
  static constexpr int generations_max = 6;
  static constexpr std::chrono::microseconds generations_time_max{200};

  std::mutex mutex;  ///< Guards the next two.
  std::deque<Task> posted;
  bool is_scheduled = false;  ///< run_tasks is queued or running.
  std::deque<Task> running;
  std::deque<Task> after_turn;
  Task prepare_standby;
  bool turn_has_ended = false;
  bool is_between_turns = false;

  DescriptorSet descriptors;
  asio::io_context context{1};
  asio::posix::basic_stream_descriptor<Executor> any_descriptor{context.get_executor(),
                                                                descriptors.fd()};
  asio::basic_signal_set<Executor> signals{context.get_executor()};
  std::function<void(int)> on_signal;
  std::optional<Standby> standby;

  void schedule() {
    asio::post(context.get_executor(), [this] { run_tasks(); });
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
      while (!running.empty() && !context.stopped()) run_first(running);
      if (SteadyClock::now() > end) break;
    }
    turn_has_ended = true;
    const std::lock_guard lock{mutex};
    is_scheduled = !running.empty() || !posted.empty();
    if (is_scheduled) schedule();
  }

  /// Runs outside any handler, so that the standby can run the context meanwhile.
  void run_after_turn() {
    turn_has_ended = false;
    is_between_turns = true;
    std::size_t left = after_turn.size();
    for (; left > 0 && !context.stopped(); --left) run_first(after_turn);
    is_between_turns = false;
    if (left > 0) turn_has_ended = true;
  }

  /// Tasks may own descriptors and timers, and may post more while they are destroyed.
  void drop_tasks() {
    std::exchange(after_turn, {}).clear();
    while (!running.empty() || take_posted()) std::exchange(running, {}).clear();
  }

  void await_descriptors() {
    any_descriptor.async_wait(asio::posix::descriptor_base::wait_read, [this](const error_code&) {
      descriptors.run_ready([this] { return context.stopped(); });
      await_descriptors();
    });
  }

  void await_signal() {
    signals.async_wait([this](const error_code& error, int signal) {
      if (error) return;
      await_signal();
      on_signal(signal);
    });
  }
};

EventLoop::EventLoop() : state_(std::make_unique<State>()) {
  state_->await_descriptors();
}

EventLoop::~EventLoop() {
  state_->drop_tasks();
  state_->any_descriptor.release();
}

void EventLoop::run() {
  state_->context.restart();  // It may have been stopped before.
  while (!state_->context.stopped()) {
    if (state_->turn_has_ended) {
      state_->run_after_turn();
    } else {
      state_->context.run_one();
    }
  }
}

void EventLoop::stop() {
  state_->context.stop();
}

void EventLoop::post(Task task) {
  const std::lock_guard lock{state_->mutex};
  state_->posted.push_back(std::move(task));
  if (!std::exchange(state_->is_scheduled, true)) state_->schedule();
}

void EventLoop::after_turn(Task task) {
  state_->after_turn.push_back(std::move(task));
  const std::lock_guard lock{state_->mutex};
  if (!std::exchange(state_->is_scheduled, true)) state_->schedule();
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
          return state.context.run_one() > 0;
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
  for (const int signal : signals) state_->signals.add(signal);
  state_->await_signal();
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
    asio::post(loop.context.get_executor(),
               [self = shared_from_this(), event] { DescriptorSet::notify(*self, event); });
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

/// Asio arms its timerfd with an absolute deadline when a wait is zero. libfaketime shifts that
/// deadline by its wall-clock offset, which stops all timers. A positive wait is always relative.
struct PositiveWaits {
  static SteadyClock::duration to_wait_duration(SteadyClock::duration wait) {
    return std::max<SteadyClock::duration>(wait, std::chrono::microseconds{1});
  }
};

struct LoopTimer::State : std::enable_shared_from_this<LoopTimer::State> {
  using Timer = asio::basic_waitable_timer<SteadyClock, PositiveWaits, Executor>;

  State(EventLoop::State& loop, Task run)
      : timer(loop.context.get_executor()), task(std::move(run)) {}

  void start(SteadyClock::time_point moment) {
    timer.expires_at(moment);
    timer.async_wait([self = shared_from_this(), number = ++starts](const error_code& error) {
      // A wait that was already queued when the timer moved is not an error.
      if (!error && number == self->starts) self->task();
    });
  }

  Timer timer;
  Task task;
  std::uint64_t starts = 0;
};

LoopTimer::LoopTimer(EventLoop& loop, Task task)
    : state_(std::make_shared<State>(*loop.state_, std::move(task))) {}

LoopTimer::~LoopTimer() {
  cancel();
}

void LoopTimer::start_at(SteadyClock::time_point moment) {
  state_->start(moment);
}

void LoopTimer::start_after(std::chrono::nanoseconds delay) {
  start_at(SteadyClock::now() + delay);
}

void LoopTimer::cancel() {
  ++state_->starts;
  state_->timer.cancel();
}

}  // namespace parley
