// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/child.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <spawn.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <filesystem>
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

std::uint64_t resident_bytes_of_group(pid_t group) {
  std::uint64_t total = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at{"/proc", error}; !error && at != decltype(at){};
       at.increment(error)) {
    const std::string name = at->path().filename();
    pid_t process = 0;
    std::from_chars(name.data(), name.data() + name.size(), process);
    if (process == 0 || ::getpgid(process) != group) continue;
    // A main thread that has exited reports nothing, although the other threads go on.
    std::uint64_t pages = 0;
    std::error_code gone;
    for (std::filesystem::directory_iterator thread{at->path() / "task", gone};
         pages == 0 && !gone && thread != decltype(thread){}; thread.increment(gone)) {
      std::uint64_t mapped = 0;
      std::ifstream{thread->path() / "statm"} >> mapped >> pages;
    }
    total += pages;
  }
  return total * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

/// Leaves the child's id taken, so that it still names the process group.
bool has_exited(pid_t child) {
  siginfo_t ended{};
  return ::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOHANG | WNOWAIT) < 0 ||
         ended.si_pid != 0;
}

/// Reads what the pipe holds now. False at the end of the output.
bool read_available(int input, std::string& output) {
  int available = 0;
  if (::ioctl(input, FIONREAD, &available) != 0 || available == 0) return false;
  std::string chunk(static_cast<std::size_t>(available), '\0');
  const ssize_t count = std::max(::read(input, chunk.data(), chunk.size()), ssize_t{0});
  output.append(chunk, 0,
                std::min(output_size_max - output.size(), static_cast<std::size_t>(count)));
  return true;
}

/// Reads until the child has exited, or returns the limit that it has exceeded. The end of the
/// output says nothing: the child may have closed it, or left it to a process that it has started.
std::string watch_child(pid_t child, int input, const ChildRequest& request, std::string& output) {
  using std::chrono::steady_clock;
  constexpr std::chrono::milliseconds interval{10};
  const auto deadline = steady_clock::now() + request.time_limit;
  auto next_measurement = steady_clock::now();
  pollfd waiting{.fd = input, .events = POLLIN, .revents = 0};
  while (!has_exited(child)) {
    const auto now = steady_clock::now();
    if (now >= deadline)
      return "ran for more than " + std::to_string(request.time_limit.count()) + " s";
    if (request.memory_limit > 0 && now >= next_measurement) {
      if (resident_bytes_of_group(child) > request.memory_limit)
        return "used more than " + std::to_string(request.memory_limit >> 20) + " MiB";
      next_measurement = now + interval;
    }
    // After the end of the output, the exit is usually imminent.
    const int patience_ms = waiting.fd < 0 ? 1 : static_cast<int>(interval.count());
    if (::poll(&waiting, 1, patience_ms) > 0 && !read_available(input, output)) waiting.fd = -1;
  }
  return {};
}

/// Nothing that the child started outlives it, unless it left the process group.
void finish(pid_t child, ChildReport& report) {
  // A process that waits for a device or a network file system may not die. It is left behind.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{2};
  ::kill(-child, SIGKILL);
  if (!report.failure.empty()) ::kill(child, SIGKILL);  // It may have left the group itself.
  while (!has_exited(child) && std::chrono::steady_clock::now() < deadline) ::poll(nullptr, 0, 1);
  int status = 0;
  ::waitpid(child, &status, WNOHANG);
  if (!report.failure.empty()) return;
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
    report.failure = watch_child(child, ends[0], request, report.output);
    finish(child, report);
    read_available(ends[0], report.output);
  }
  ::close(ends[0]);
  return report;
}

void confine_to_parent() {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The two calls that change the process group do nothing, and report success.
  std::array<sock_filter, 5> rules{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, SYS_setsid},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_setpgid},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO}}};
  const sock_fprog filter{rules.size(), rules.data()};
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
}

}  // namespace parley
