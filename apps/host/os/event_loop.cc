// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/event_loop.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "apps/host/os/standby.h"
#include "core/base/assert.h"

namespace parley {
namespace {

constexpr std::size_t events_per_poll_max = 512;
/// Tasks that were posted by tasks run without a poll between them, but only this many times in a
/// row and for this long, so that sockets and timers are not kept waiting.
constexpr int task_rounds_max = 6;
constexpr auto task_rounds_time_max = std::chrono::microseconds{200};

/// By signal number: the pipe of the loop that handles it, plus one.
constinit std::array<std::atomic<int>, NSIG> signal_pipes{};

void forward_signal(int number) {
  const int saved = errno;
  const auto byte = static_cast<unsigned char>(number);
  const int pipe = signal_pipes[byte].load() - 1;
  // A pipe that is full has enough signals in it.
  if (pipe >= 0) static_cast<void>(::write(pipe, &byte, 1) == 1);
  errno = saved;
}

void set_signal_action(int number, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  sigfillset(&action.sa_mask);
  ::sigaction(number, &action, nullptr);
}

}  // namespace

/// A descriptor or a timer, which the loop keeps alive while its task is due or running.
struct LoopSource : std::enable_shared_from_this<LoopSource> {
  virtual ~LoopSource() = default;
  /// `what` is the event of a descriptor, or the number of a timer's start.
  virtual void fire(std::uint64_t what) = 0;
  /// Before a poll: tells epoll what a descriptor waits for.
  virtual void update_interest() {}
  /// After a poll.
  virtual void on_events(std::uint32_t /*events*/) {}
  virtual void on_due() {}
};

struct EventLoop::State {
  struct Due {
    std::shared_ptr<LoopSource> source;
    std::uint64_t what;
  };
  using Timers = std::multimap<SteadyClock::time_point, LoopSource*>;

  State() {
    PARLEY_ASSERT(epoll >= 0 && wake_fd >= 0 && timer_fd >= 0);
    // Edge-triggered, so neither has to be read.
    for (int* const fd : {&wake_fd, &timer_fd}) {
      epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.ptr = fd}};
      PARLEY_ASSERT(::epoll_ctl(epoll, EPOLL_CTL_ADD, *fd, &event) == 0);
    }
  }

  ~State() {
    for (const int number : signals) {
      int own = signal_input + 1;
      if (signal_pipes[static_cast<std::size_t>(number)].compare_exchange_strong(own, 0)) {
        set_signal_action(number, SIG_DFL);
      }
    }
    for (const int fd : {signal_input, timer_fd, wake_fd, epoll}) {
      if (fd >= 0) ::close(fd);
    }
  }

  /// Tasks may own descriptors and timers, and may post more while they are destroyed.
  void drop_tasks() {
    signal_output.close();
    std::exchange(after_turn, {}).clear();
    while (!due.empty() || !changed.empty() || !running.empty() || take_posted()) {
      std::exchange(due, {}).clear();
      std::exchange(changed, {}).clear();
      std::exchange(running, {}).clear();
    }
  }

  /// Polls once, and runs the tasks of descriptors, then of timers, then those that were posted.
  /// What a stop has left over comes first.
  void turn() {
    if (due.empty() && running.empty()) poll();
    while (!due.empty() && !stopped) {
      const Due next = std::move(due.front());
      due.pop_front();
      next.source->fire(next.what);
    }
    std::optional<SteadyClock::time_point> began;
    for (int round = 0; round < task_rounds_max && !stopped; ++round) {
      if (running.empty() && !take_posted()) return;
      const SteadyClock::time_point now = SteadyClock::now();
      if (now - began.value_or(now) > task_rounds_time_max) return put_back();
      if (!began) began = now;
      while (!running.empty() && !stopped) {
        const Task task = std::move(running.front());
        running.pop_front();
        task();
      }
    }
  }

  /// Those that they add wait for the next turn.
  void run_after_turn() {
    for (std::size_t left = after_turn.size(); left > 0 && !stopped; --left) {
      const Task task = std::move(after_turn.front());
      after_turn.pop_front();
      is_between_turns = true;
      task();
      is_between_turns = false;
    }
  }

  bool take_posted() {
    const std::lock_guard lock{mutex};
    running.swap(posted);
    return !running.empty();
  }

  void put_back() {
    const std::lock_guard lock{mutex};
    for (Task& task : posted) running.push_back(std::move(task));
    posted.clear();
    running.swap(posted);
  }

  void poll() {
    for (const std::shared_ptr<LoopSource>& source : changed) source->update_interest();
    changed.clear();
    // A timer fires only after a poll that ended later than its moment, so that whatever had
    // arrived by then is read first.
    SteadyClock::time_point polled = SteadyClock::now();
    const bool overdue = !timers.empty() && timers.begin()->first <= polled;
    bool sleeps = false;
    if (!overdue && due.empty() && (after_turn.empty() || is_covered)) {
      const std::lock_guard lock{mutex};
      sleeps = sleeping = posted.empty() && !stopped;
    }
    if (sleeps) arm_timer(polled);
    const int count = ::epoll_wait(epoll, events.data(), events_per_poll_max, sleeps ? -1 : 0);
    if (sleeps) {
      const std::lock_guard lock{mutex};
      sleeping = false;
    }
    for (int i = 0; i < count; ++i) {
      const epoll_event event = events[static_cast<std::size_t>(i)];
      if (event.data.ptr == &timer_fd) {
        if (armed) polled = std::max(polled, std::min(*armed, SteadyClock::now()));
        armed.reset();
      } else if (event.data.ptr != &wake_fd) {
        static_cast<LoopSource*>(event.data.ptr)->on_events(event.events);
      }
    }
    while (!timers.empty() && timers.begin()->first <= polled) timers.begin()->second->on_due();
  }

  /// Waking up too early once is cheaper than moving the system's timer each time. The deadline is
  /// relative, because libfaketime shifts an absolute one by its wall-clock offset.
  void arm_timer(SteadyClock::time_point now) {
    if (timers.empty() || (armed && *armed <= timers.begin()->first)) return;
    armed = timers.begin()->first;
    const std::int64_t wait = (*armed - now).count();
    const itimerspec setting{.it_interval = {},
                             .it_value = {wait / 1'000'000'000, wait % 1'000'000'000}};
    ::timerfd_settime(timer_fd, 0, &setting, nullptr);
  }

  /// Precondition: the mutex is held.
  void wake() {
    if (std::exchange(sleeping, false)) ::eventfd_write(wake_fd, 1);
  }

  void read_signals() {
    signal_output.await_readable();
    unsigned char number = 0;
    if (::read(signal_output.fd(), &number, 1) == 1) on_signal(number);
  }

  int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  int wake_fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  int timer_fd = ::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
  std::array<epoll_event, events_per_poll_max> events{};
  std::vector<std::shared_ptr<LoopSource>> changed;  ///< Descriptors that wait for something else.
  Timers timers;
  std::optional<SteadyClock::time_point> armed;
  std::deque<Due> due;
  std::deque<Task> running;
  std::deque<Task> after_turn;
  bool is_between_turns = false;
  bool is_covered = false;  ///< Turns are the standby's.
  std::optional<Standby> standby;
  std::atomic<bool> stopped = false;

  std::mutex mutex;  ///< Guards the next two.
  std::deque<Task> posted;
  bool sleeping = false;

  std::vector<int> signals;
  int signal_input = -1;
  Descriptor signal_output;
  std::function<void(int)> on_signal;
};

EventLoop::EventLoop() : state_(std::make_unique<State>()) {}

EventLoop::~EventLoop() {
  state_->drop_tasks();
}

void EventLoop::run() {
  state_->stopped = false;  // It may have been stopped before.
  while (!state_->stopped) {
    state_->turn();
    state_->run_after_turn();
  }
}

void EventLoop::after_turn(Task task) {
  state_->after_turn.push_back(std::move(task));
}

bool EventLoop::is_between_turns() const {
  return state_->is_between_turns && !state_->is_covered;
}

void EventLoop::run_blocking(const Task& work) {
  PARLEY_ASSERT(is_between_turns());
  State& state = *state_;
  if (!state.standby) {
    const auto turn = [&state] {
      if (!state.stopped) state.turn();
      return !state.stopped;
    };
    state.standby.emplace(turn, [this] { post([] {}); });
  }
  state.is_covered = true;
  state.standby->cover(work);
  state.is_covered = false;
}

void EventLoop::stop() {
  const std::lock_guard lock{state_->mutex};
  state_->stopped = true;
  state_->wake();
}

void EventLoop::post(Task task) {
  const std::lock_guard lock{state_->mutex};
  state_->posted.push_back(std::move(task));
  state_->wake();
}

void EventLoop::handle_signals(const std::vector<int>& signals, std::function<void(int)> handler) {
  State& state = *state_;
  state.on_signal = std::move(handler);
  if (state.signal_input < 0) {
    std::array<int, 2> ends{};
    PARLEY_ASSERT(::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) == 0);
    state.signal_input = ends[1];
    state.signal_output = Descriptor{*this, ends[0], [&state] { state.read_signals(); }, [] {}};
    state.signal_output.await_readable();
  }
  for (const int number : signals) {
    signal_pipes.at(static_cast<std::size_t>(number)) = state.signal_input + 1;
    set_signal_action(number, forward_signal);
    state.signals.push_back(number);
  }
}

/// Level-triggered. A descriptor stays registered for reading until it is found readable while
/// nobody waits, so that the usual cycle of waiting, reading and waiting again changes nothing.
struct Descriptor::State final : LoopSource {
  State(EventLoop::State& owner, int descriptor, Task readable, Task writable)
      : loop(owner),
        fd(descriptor),
        on_readable(std::move(readable)),
        on_writable(std::move(writable)) {
    const int flags = ::fcntl(fd, F_GETFL);
    if (flags >= 0 && (flags & O_NONBLOCK) == 0) ::fcntl(fd, F_SETFL, flags | O_NONBLOCK);
  }

  void await(std::uint32_t event) {
    awaited |= event;
    if ((registered & event) == 0) mark_changed();
  }

  void mark_changed() {
    if (!std::exchange(is_changed, true)) loop.changed.push_back(shared_from_this());
  }

  void update_interest() override {
    is_changed = false;
    if (fd < 0 || awaited == registered) return;
    epoll_event event{.events = awaited, .data = {.ptr = static_cast<LoopSource*>(this)}};
    const int change = registered == 0 ? EPOLL_CTL_ADD
                       : awaited == 0  ? EPOLL_CTL_DEL
                                       : EPOLL_CTL_MOD;
    if (::epoll_ctl(loop.epoll, change, fd, &event) == 0) {
      registered = awaited;
    } else {
      // A regular file, for example. The task finds out whether it can read or write.
      add_due(awaited);
    }
  }

  void on_events(std::uint32_t events) override {
    const std::uint32_t ready = (events & (EPOLLERR | EPOLLHUP)) != 0 ? registered : events;
    if ((ready & (~awaited | EPOLLOUT)) != 0) mark_changed();
    add_due(ready & awaited);
  }

  void add_due(std::uint32_t events) {
    for (const std::uint32_t event : {EPOLLIN, EPOLLOUT}) {
      if ((events & event) != 0) loop.due.push_back({shared_from_this(), event});
    }
  }

  void fire(std::uint64_t event) override {
    if (fd < 0) return;
    awaited &= ~static_cast<std::uint32_t>(event);
    (event == EPOLLIN ? on_readable : on_writable)();
  }

  void close() {
    // A child process may still have a copy, which would keep the registration alive.
    if (registered != 0) ::epoll_ctl(loop.epoll, EPOLL_CTL_DEL, fd, nullptr);
    ::close(std::exchange(fd, -1));
  }

  EventLoop::State& loop;
  int fd;
  Task on_readable;
  Task on_writable;
  std::uint32_t awaited = 0;
  std::uint32_t registered = 0;
  bool is_changed = false;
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
  if (const std::shared_ptr<State> state = std::exchange(state_, nullptr)) state->close();
}

struct LoopTimer::State final : LoopSource {
  State(EventLoop::State& owner, Task run) : loop(owner), task(std::move(run)) {}

  void cancel() {
    ++starts;
    if (place) loop.timers.erase(*place);
    place.reset();
  }

  void on_due() override {
    cancel();
    loop.due.push_back({shared_from_this(), starts});
  }

  /// An earlier task of the same turn may have moved or cancelled the timer.
  void fire(std::uint64_t start) override {
    if (start == starts) task();
  }

  EventLoop::State& loop;
  Task task;
  std::optional<EventLoop::State::Timers::iterator> place;
  std::uint64_t starts = 0;
};

LoopTimer::LoopTimer(EventLoop& loop, Task task)
    : state_(std::make_shared<State>(*loop.state_, std::move(task))) {}

LoopTimer::~LoopTimer() {
  cancel();
}

void LoopTimer::start_at(SteadyClock::time_point moment) {
  state_->cancel();
  state_->place = state_->loop.timers.emplace(moment, state_.get());
}

void LoopTimer::start_after(std::chrono::nanoseconds delay) {
  start_at(SteadyClock::now() + delay);
}

void LoopTimer::cancel() {
  state_->cancel();
}

}  // namespace parley
