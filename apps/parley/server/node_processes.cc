// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/node_processes.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "apps/host/startup/exit_codes.h"

namespace parley {

NodeProcesses::NodeProcesses(std::filesystem::path deployment_file)
    : file_(std::move(deployment_file)), program_(std::filesystem::read_symlink("/proc/self/exe")) {
  ::sigemptyset(&signals_);
  for (const int number : {SIGINT, SIGTERM, SIGCHLD}) ::sigaddset(&signals_, number);
  struct sigaction hangup {};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) ::sigaddset(&signals_, SIGHUP);  // nohup ignores it.
  ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
  static_cast<void>(std::signal(SIGCHLD, SIG_DFL));  // If it is ignored, exits leave no status.
}

NodeProcesses::~NodeProcesses() {
  signal_all(SIGTERM);
  signal_all(SIGCONT);
  while (!running_.empty()) {
    if (!next_exit() && !wait(1s)) signal_all(SIGKILL);
  }
}

Result<pid_t> NodeProcesses::start(const std::string& node) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) {
    return Error{ErrorCode::Io,
                 "cannot start " + node + ": " + std::generic_category().message(errno)};
  }
  if (child > 0) {
    running_.emplace(child, node);
    return child;
  }
  // In its own session, the node gets Ctrl-C only once, from its parent.
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(exit_code::ok);
  ::pthread_sigmask(SIG_UNBLOCK, &signals_, nullptr);
  ::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO);
  ::execl(program_.c_str(), program_.c_str(), "run", file_.c_str(), "--node", node.c_str(),
          nullptr);
  ::_exit(exit_code::io);
}

bool NodeProcesses::wait(Duration patience) {
  const timespec limit{.tv_sec = patience / 1s, .tv_nsec = (patience % 1s) / 1ns};
  const int number = ::sigtimedwait(&signals_, nullptr, &limit);
  return number < 0 || number == SIGCHLD;
}

std::optional<NodeProcesses::Exit> NodeProcesses::next_exit() {
  for (auto each = running_.begin(); each != running_.end(); ++each) {
    int status = 0;
    if (::waitpid(each->first, &status, WNOHANG) != each->first) continue;
    return Exit{running_.extract(each).mapped(),
                WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status)};
  }
  return std::nullopt;
}

void NodeProcesses::signal_all(int number) const {
  for (const auto& [child, node] : running_) ::kill(child, number);
}

}  // namespace parley
