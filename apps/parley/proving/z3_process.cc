// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/z3_process.h"

#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>

namespace parley {
namespace {

constexpr std::string_view z3_last_line = "end of script\n";
constexpr std::size_t z3_output_max = std::size_t{16} << 20;
constexpr int z3_attempts_max = 2;

/// Asking for the values of an unsatisfiable query is the only error that does no harm.
bool has_z3_error(std::string_view output) {
  for (std::size_t at = output.find("(error"); at != std::string_view::npos;
       at = output.find("(error", at + 1)) {
    if (!output.substr(0, output.find('\n', at)).ends_with("model is not available\")"))
      return true;
  }
  return false;
}

}  // namespace

Result<std::string> Z3Process::run(const std::string& script) {
  int status = 0;
  for (int attempt = 0; attempt < z3_attempts_max; ++attempt) {
    if (std::chrono::steady_clock::now() >= deadline_)
      return Error{ErrorCode::Unavailable, time_limit_reason};
    if (child_ == 0 && !start()) return Error{ErrorCode::Io, "cannot start the solver"};
    std::string output;
    const Reply reply =
        exchange("(push 1)\n" + script + "(pop 1)\n(echo \"end of script\")\n", output);
    if (reply == Reply::Complete) output.resize(output.size() - z3_last_line.size());
    if (reply != Reply::Complete || has_z3_error(output)) status = stop();
    if (reply != Reply::Died) return output;
  }
  return Error{ErrorCode::Io,
               (WIFSIGNALED(status)
                    ? "the solver was killed by signal " + std::to_string(WTERMSIG(status))
                    : "the solver exited with status " + std::to_string(WEXITSTATUS(status))) +
                   ", also after a restart; it may have run out of memory"};
}

bool Z3Process::start() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return false;
  socket_ = ends[0];
  // The solver's own time limit ends it if this process is killed during a query.
  std::array<std::string, 4> words{program_, "-in", "-memory:2048",
                                   "-T:" + std::to_string(time_limit_.count() + 5)};
  std::array<char*, 5> arguments{};
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO})
    ::posix_spawn_file_actions_adddup2(&actions, ends[1], stream);
  if (::posix_spawnp(&child_, program_.c_str(), &actions, nullptr, arguments.data(), environ) !=
      0) {
    child_ = 0;
    stop();
  }
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  return child_ != 0;
}

int Z3Process::stop() {
  if (socket_ >= 0) ::close(socket_);
  socket_ = -1;
  if (child_ == 0) return 0;
  ::kill(child_, SIGKILL);
  int status = 0;
  while (::waitpid(child_, &status, 0) < 0 && errno == EINTR) {
  }
  child_ = 0;
  return status;
}

Z3Process::Reply Z3Process::exchange(std::string_view input, std::string& output) const {
  using std::chrono::steady_clock;
  // Z3 does not count all of its work, and one query must not use up the time of the others.
  const auto end =
      std::min(deadline_, steady_clock::now() + time_limit_ / 4 + std::chrono::seconds{1});
  std::array<char, 4096> chunk{};
  while (!output.ends_with(z3_last_line)) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - steady_clock::now());
    if (left.count() <= 0 || output.size() > z3_output_max) return Reply::Abandoned;
    pollfd ready{.fd = socket_, .events = POLLIN, .revents = 0};
    if (!input.empty()) ready.events = POLLIN | POLLOUT;
    if (::poll(&ready, 1, static_cast<int>(left.count())) <= 0) continue;
    if (ready.revents == POLLOUT) {
      const ssize_t sent = ::send(socket_, input.data(), input.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent <= 0) return Reply::Died;
      input.remove_prefix(static_cast<std::size_t>(sent));
    } else {
      const ssize_t count = ::read(socket_, chunk.data(), chunk.size());
      if (count <= 0) return Reply::Died;
      output.append(chunk.data(), static_cast<std::size_t>(count));
    }
  }
  return Reply::Complete;
}

}  // namespace parley
