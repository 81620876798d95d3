// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/child.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>

extern char** environ;

namespace parley {
namespace {

constexpr std::size_t output_size_max = std::size_t{16} << 20;

std::string signal_name(int signal) {
  const char* name = ::sigabbrev_np(signal);
  return name == nullptr ? "signal " + std::to_string(signal) : "SIG" + std::string(name);
}

/// The child's id, or 0 with the reason in `failure`.
pid_t spawn(const ChildRequest& request, int output, std::string& failure) {
  std::vector<std::string> words = {request.program};
  words.insert(words.end(), request.arguments.begin(), request.arguments.end());
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);

  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  if (request.with_errors) ::posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
  if (request.input >= 0) {
    ::posix_spawn_file_actions_adddup2(&actions, request.input, STDIN_FILENO);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  }
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  // A process group of its own, with whatever it starts; posix_spawnattr_setpgroup's default.
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, request.program.c_str(), &actions, &attributes,
                                   pointers.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return child;
  failure = std::string("could not be started: ") + std::strerror(error);
  return 0;
}

std::uint64_t resident_bytes(pid_t child) {
  std::uint64_t mapped = 0;
  std::uint64_t pages = 0;
  std::ifstream{"/proc/" + std::to_string(child) + "/statm"} >> mapped >> pages;
  return pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

/// Reads until the end of the output. False if the child has exceeded a limit before.
bool read_all(int input, pid_t child, const ChildRequest& request, ChildReport& report) {
  constexpr std::chrono::milliseconds memory_poll_interval{10};
  std::string& output = report.output;
  using std::chrono::steady_clock;
  const auto deadline = steady_clock::now() + request.time_limit;
  char chunk[4096];
  for (;;) {
    auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now());
    if (left.count() <= 0) {
      report.failure = "ran for more than " + std::to_string(request.time_limit.count()) + " s";
      return false;
    }
    if (request.memory_limit > 0) {
      left = std::min(left, memory_poll_interval);
      if (resident_bytes(child) > request.memory_limit) {
        report.failure = "used more than " + std::to_string(request.memory_limit >> 20) + " MiB";
        return false;
      }
    }
    pollfd waiting{.fd = input, .events = POLLIN, .revents = 0};
    const int ready = ::poll(&waiting, 1, static_cast<int>(left.count()));
    if (ready < 0 && errno != EINTR) return true;
    if (ready <= 0) continue;
    const ssize_t count = ::read(input, chunk, sizeof chunk);
    if (count <= 0) return true;
    const auto room = output_size_max - output.size();
    output.append(chunk, std::min(room, static_cast<std::size_t>(count)));
  }
}

/// Waits until the child has ended, but leaves its id taken.
void wait_for_end(pid_t child) {
  siginfo_t ended{};
  while (::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOWAIT) < 0 &&
         errno == EINTR) {
  }
}

/// Nothing that the child started outlives it, unless it left the process group.
void finish(pid_t child, bool in_time, ChildReport& report) {
  if (in_time) wait_for_end(child);
  ::kill(-child, SIGKILL);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (!in_time) return;
  if (WIFSIGNALED(status)) report.failure = "was killed by " + signal_name(WTERMSIG(status));
  if (WIFEXITED(status)) report.exit_status = WEXITSTATUS(status);
}

}  // namespace

ChildReport run_child(const ChildRequest& request) {
  ChildReport report;
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    report.failure = std::string("could not be started: ") + std::strerror(errno);
    return report;
  }
  const pid_t child = spawn(request, ends[1], report.failure);
  ::close(ends[1]);
  if (child != 0) {
    finish(child, read_all(ends[0], child, request, report), report);
  }
  ::close(ends[0]);
  return report;
}

}  // namespace parley
