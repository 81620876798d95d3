// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/fatal_signals.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <memory>

#include "apps/host/os/log.h"

namespace parley {
namespace {

struct FatalSignal {
  int number;
  const char* name;
  struct sigaction previous {};
};

constinit FatalSignal fatal_signals[] = {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"},
                                         {SIGFPE, "SIGFPE"},   {SIGILL, "SIGILL"},
                                         {SIGTRAP, "SIGTRAP"}, {SIGABRT, "SIGABRT"}};
constinit std::atomic<FatalSignalReporter> fatal_signal_reporter = nullptr;

void on_fatal_signal(int number, siginfo_t* info, void* context) {
  const FatalSignal& fatal = *std::ranges::find(fatal_signals, number, &FatalSignal::number);
  // A signal from another process says nothing about the code that it interrupts.
  const bool is_own = info->si_code > 0 || info->si_pid == ::getpid();
  if (is_own && !fatal_signal_reporter.load()(fatal.name)) return;
  await_queued_log();
  const struct sigaction& previous = fatal.previous;
  const auto flags = static_cast<unsigned>(previous.sa_flags);
  const bool has_handler = previous.sa_handler != SIG_DFL && previous.sa_handler != SIG_IGN;
  if (!has_handler || (flags & SA_RESETHAND) != 0) static_cast<void>(std::signal(number, SIG_DFL));
  if (!has_handler) {
    static_cast<void>(std::raise(number));
  } else if ((flags & SA_SIGINFO) != 0) {
    previous.sa_sigaction(number, info, context);
  } else {
    previous.sa_handler(number);
  }
}

class SignalStack {
 public:
  SignalStack() {
    sigset_t abort;
    sigemptyset(&abort);
    sigaddset(&abort, SIGABRT);
    pthread_sigmask(SIG_UNBLOCK, &abort, nullptr);
    const stack_t own{.ss_sp = memory_->data(), .ss_size = memory_->size()};
    ::sigaltstack(&own, &previous_);
  }
  SignalStack(const SignalStack&) = delete;
  ~SignalStack() { ::sigaltstack(&previous_, nullptr); }

 private:
  using Memory = std::array<char, std::size_t{128} << 10>;
  std::unique_ptr<Memory> memory_{new Memory};  // Not zeroed, so that it takes no pages.
  stack_t previous_{};
};

}  // namespace

void report_fatal_signals(FatalSignalReporter reporter) {
  if (FatalSignalReporter none = nullptr;
      !fatal_signal_reporter.compare_exchange_strong(none, reporter))
    return;
  struct sigaction action {};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
  for (FatalSignal& fatal : fatal_signals) ::sigaction(fatal.number, &action, &fatal.previous);
}

void prepare_thread_for_fatal_signals() {
  thread_local const SignalStack stack;
}

void log_fatal(std::string_view who, std::string_view message) {
  using std::chrono::days;
  using std::chrono::floor;
  const auto now = floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  const std::chrono::year_month_day date{floor<days>(now)};
  const std::chrono::hh_mm_ss time{now - floor<days>(now)};
  std::array<char, 40> stamp{};
  fmt::format_to_n(stamp.data(), stamp.size() - 1, "{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}+00:00",
                   int{date.year()}, unsigned{date.month()}, unsigned{date.day()},
                   time.hours().count(), time.minutes().count(), time.seconds().count(),
                   time.subseconds().count());
  std::array<char, 700> text{};
  const auto needs_escape = [](char c) { return c == '"' || c == '\\'; };
  std::ranges::replace_copy_if(message.substr(0, text.size() - 1), text.begin(), needs_escape, '?');
  const char* const format =
      logs_json() ? R"({{"time": "{}", "level": "error", "node": "{}", "message": "{}"}})"
                  : "{} error {}: {}";
  std::array<char, 1024> line{};
  char* end = fmt::format_to_n(line.data(), line.size() - 1, fmt::runtime(format), stamp.data(),
                               who, text.data())
                  .out;
  *end++ = '\n';
  // A blocked log must not keep the process from ending.
  pollfd room{STDERR_FILENO, POLLOUT, 0};
  await_queued_log();
  if (::poll(&room, 1, 1'000) == 0) return;
  [[maybe_unused]] const ssize_t ignored =
      ::write(STDERR_FILENO, line.data(), static_cast<std::size_t>(end - line.data()));
}

}  // namespace parley
