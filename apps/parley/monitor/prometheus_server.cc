// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/prometheus_server.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <vector>

#include "apps/host/http/http_client.h"
#include "apps/host/os/socket.h"

namespace parley {
namespace {

Error cannot_start(int number) {
  if (number == ENOENT) {
    return {ErrorCode::Unavailable,
            "expected the program 'prometheus' in PATH, found none; install it with "
            "`sudo apt-get install prometheus`"};
  }
  return {ErrorCode::Io, "cannot start prometheus: " + std::generic_category().message(number)};
}

Error exited_early(int status) {
  const std::string how = WIFEXITED(status)
                              ? "exited with status " + std::to_string(WEXITSTATUS(status))
                              : "was ended by signal " + std::to_string(WTERMSIG(status));
  return {ErrorCode::Unavailable, "Prometheus " + how + "; its messages, if any, are above"};
}

/// Runs in the child. If Prometheus cannot be executed, it writes errno to `failure`.
[[noreturn]] void execute_prometheus(char* const* arguments, pid_t parent, int failure) {
  // In its own session, the child hears of Ctrl-C only from its parent.
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(1);
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::execvp(arguments[0], arguments);
  const int number = errno;
  ::_exit(::write(failure, &number, sizeof number) > 0 ? 127 : 1);
}

}  // namespace

Result<std::string> free_loopback_address(std::uint16_t port) {
  const Result<SocketAddress> wanted = resolve_address("127.0.0.1:" + std::to_string(port), true);
  if (!wanted) return wanted.error();
  const Result<int> listener = listen_tcp(*wanted);
  if (!listener) {
    return Error{ErrorCode::Io,
                 listener.error().message +
                     "; choose another port with --port, or any free one with --port 0" +
                     (port == 9090 ? " (Debian's prometheus service listens on 9090)" : "")};
  }
  std::string address = local_address(*listener).text();
  ::close(*listener);
  return address;
}

PrometheusServer::PrometheusServer() {
  ::sigemptyset(&signals_);
  for (const int number : {SIGINT, SIGTERM, SIGCHLD}) ::sigaddset(&signals_, number);
  struct sigaction hangup {};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) ::sigaddset(&signals_, SIGHUP);  // nohup ignores it.
  ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

PrometheusServer::~PrometheusServer() {
  if (child_ < 0) return;
  ::kill(child_, SIGTERM);
  // A second signal, or 30 s without an exit, ends it by force. Its log survives that.
  const timespec patience{.tv_sec = 30, .tv_nsec = 0};
  while (::waitpid(child_, nullptr, WNOHANG) == 0) {
    if (::sigtimedwait(&signals_, nullptr, &patience) != SIGCHLD) ::kill(child_, SIGKILL);
  }
}

Status PrometheusServer::start(const std::string& address, const std::filesystem::path& directory) {
  std::vector<std::string> words{
      "prometheus", "--config.file=" + (directory / "prometheus.yml").string(),
      "--storage.tsdb.path=" + (directory / "data").string(),
      "--web.user-assets=" + (directory / "www").string(), "--web.listen-address=" + address,
      "--web.external-url=http://" + address,
      // By default, any site in the user's browser may read the metrics.
      "--web.cors.origin=http://" + address, "--log.level=error"};
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);

  std::array<int, 2> failure{};
  if (::pipe2(failure.data(), O_CLOEXEC) != 0) return cannot_start(errno);
  const pid_t parent = ::getpid();
  child_ = ::fork();
  if (child_ == 0) execute_prometheus(arguments.data(), parent, failure[1]);
  int number = errno;
  ::close(failure[1]);
  const bool failed = child_ < 0 || ::read(failure[0], &number, sizeof number) > 0;
  ::close(failure[0]);
  if (failed) return cannot_start(number);
  return {};
}

Status PrometheusServer::run(const std::string& address, const std::filesystem::path& directory,
                             const std::function<void()>& ready,
                             const std::function<void()>& refresh) {
  if (Status started = start(address, directory); !started) return started;
  const timespec poll_interval{.tv_sec = 0, .tv_nsec = 100'000'000};
  const timespec refresh_interval{.tv_sec = 10, .tv_nsec = 0};
  for (bool serves = false;;) {
    const int number =
        ::sigtimedwait(&signals_, nullptr, serves ? &refresh_interval : &poll_interval);
    if (number > 0 && number != SIGCHLD) return {};
    if (int status = 0; ::waitpid(child_, &status, WNOHANG) == child_) {
      child_ = -1;
      return exited_early(status);
    }
    if (serves) {
      refresh();
      continue;
    }
    const Result<HttpAnswer> answer = ask_http(address, "GET", "/-/ready", {}, 1s);
    serves = answer && answer->status == 200;
    if (serves) ready();
  }
}

}  // namespace parley
