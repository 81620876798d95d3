// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/sleeper.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <utility>

namespace parley {

namespace asio = boost::asio;
using Executor = asio::io_context::executor_type;
using boost::system::error_code;

/// Asio arms its timerfd with an absolute deadline when a wait is zero. libfaketime shifts that
/// deadline by its wall-clock offset, which stops all timers. A positive wait is always relative.
struct PositiveWaits {
  static SteadyClock::duration to_wait_duration(SteadyClock::duration wait) {
    return std::max<SteadyClock::duration>(wait, std::chrono::microseconds{1});
  }
};

struct Sleeper::State {
  asio::io_context context{1};
  asio::posix::basic_stream_descriptor<Executor> descriptor{context.get_executor()};
  asio::basic_waitable_timer<SteadyClock, PositiveWaits, Executor> timer{context.get_executor()};
  asio::basic_signal_set<Executor> signals{context.get_executor()};
  std::deque<int> arrived;
  bool awaits_descriptor = false;
  SteadyClock::time_point armed_for = SteadyClock::time_point::max();

  void await_signal() {
    signals.async_wait([this](const error_code& error, int number) {
      if (error) return;
      arrived.push_back(number);
      await_signal();
    });
  }
};

Sleeper::Sleeper(int fd) : state_(std::make_unique<State>()) {
  state_->descriptor.assign(fd);
  state_->await_signal();  // It also keeps the context from stopping for lack of work.
}

Sleeper::~Sleeper() {
  state_->descriptor.release();
}

void Sleeper::wake_by(SteadyClock::time_point deadline) {
  State& state = *state_;
  if (deadline >= state.armed_for) return;
  state.armed_for = deadline;
  state.timer.expires_at(deadline);
  state.timer.async_wait([&state](const error_code& error) {
    if (!error) state.armed_for = SteadyClock::time_point::max();
  });
}

void Sleeper::sleep() {
  State& state = *state_;
  if (!state.arrived.empty()) return;
  if (!std::exchange(state.awaits_descriptor, true)) {
    state.descriptor.async_wait(asio::posix::descriptor_base::wait_read,
                                [&state](const error_code&) { state.awaits_descriptor = false; });
  }
  state.context.run_one();
}

void Sleeper::watch_signals(const std::vector<int>& numbers) {
  for (const int number : numbers) state_->signals.add(number);
}

void Sleeper::poll() {
  state_->context.poll();
}

std::optional<int> Sleeper::take_signal() {
  if (state_->arrived.empty()) return std::nullopt;
  const int number = state_->arrived.front();
  state_->arrived.pop_front();
  return number;
}

}  // namespace parley
