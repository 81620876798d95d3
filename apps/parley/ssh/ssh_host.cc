// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/ssh_host.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "apps/host/os/child.h"
#include "apps/host/os/owned_fd.h"
#include "apps/host/os/write_all.h"
#include "apps/host/startup/exit_codes.h"
#include "core/text/text.h"

namespace parley::ssh {
namespace {

constexpr int ssh_failed = 255;
constexpr int command_not_found = 127;
/// Whatever a login script prints comes before this line, and is not part of the output.
constexpr std::string_view output_marker = "parley-output-begins";
constexpr std::string_view run_as_root =
    R"sh([ "$(id -u)" = 0 ] || set -- sudo -n "$@"; exec "$@")sh";

/// Without these, a dead host or connection holds the command for minutes, or for ever. An option
/// would override the user's own value, so it is given only where `ssh -G` shows none.
Words missing_timeouts(const std::string& host) {
  const std::string settings = run_child({"ssh", {"-G", "-T", "--", host}}).output;
  Words options;
  if (settings.contains("\nconnecttimeout none\n")) options.emplace_back("-oConnectTimeout=10");
  if (settings.contains("\nserveraliveinterval 0\n"))
    options.emplace_back("-oServerAliveInterval=10");
  return options;
}

/// Reads until the end, or until `take` returns false.
void read_parts(int fd, const std::function<bool(std::string_view)>& take) {
  std::string buffer(std::size_t{64} << 10, '\0');
  for (;;) {
    const ssize_t size = ::read(fd, buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0 || !take({buffer.data(), static_cast<std::size_t>(size)})) return;
  }
}

/// Returns whether the marker came.
bool read_after_marker(int fd, const std::function<bool(std::string_view)>& take) {
  const std::string line = std::string{output_marker} + '\n';
  std::string before;
  bool has_begun = false;
  read_parts(fd, [&](std::string_view part) {
    if (has_begun) return take(part);
    const std::size_t at = before.append(part).find(line);
    has_begun = at != std::string::npos;
    if (has_begun) return take(std::string_view{before}.substr(at + line.size()));
    before.erase(0, before.size() - std::min(before.size(), line.size()));
    return true;
  });
  return has_begun;
}

/// `streams` are the child's three standard ones, and -1 is this process's own. The child stays in
/// this process group, so that it can ask for a passphrase and gets Ctrl-C.
Result<pid_t> spawn_ssh(Words arguments, const std::array<int, 3>& streams) {
  arguments.insert(arguments.begin(), "ssh");
  std::vector<char*> pointers;
  for (std::string& argument : arguments) pointers.push_back(argument.data());
  pointers.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  for (int target = 0; const int fd : streams) {
    if (fd >= 0) ::posix_spawn_file_actions_adddup2(&actions, fd, target);
    ++target;
  }
  static_cast<void>(std::fflush(stdout));
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, "ssh", &actions, nullptr, pointers.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return child;
  return Error{ErrorCode::Io, std::string{"cannot run ssh: "} + std::strerror(error)};
}

}  // namespace

struct SshHost::Streams {
  std::string_view input{};
  bool has_terminal = false;                     ///< It takes the place of `input`.
  std::function<bool(std::string_view)> take{};  ///< Empty: the output is this process's own.
  int errors = -1;
};

Error SshHost::failure(ErrorCode code, const std::string& cause) const {
  return {code, name_ + ": " + printable(cause)};
}

Error SshHost::other_release() const {
  return failure(ErrorCode::Configuration,
                 "its release of Parley does not know --ssh; install the one of this machine");
}

Words SshHost::arguments_of_ssh(const Words& words, const Streams& streams) {
  if (!timeouts_) timeouts_ = missing_timeouts(name_);
  const std::string marker = streams.take ? fmt::format("echo {}; ", output_marker) : "";
  std::string command = "sh -c " + shell_word(marker + std::string{run_as_root}) + " sh";
  // Neither ssh nor sudo passes this variable on.
  const char* const no_color = std::getenv("NO_COLOR");
  if (streams.has_terminal && no_color != nullptr && *no_color != '\0')
    command += " env NO_COLOR=1";
  command += " parley";
  for (const std::string& word : words) command += ' ' + shell_word(word);
  Words arguments = *timeouts_;
  // With a terminal, ssh would end the output with "Connection to HOST closed."
  if (streams.has_terminal) arguments.emplace_back("-oLogLevel=ERROR");
  arguments.insert(arguments.end(), {streams.has_terminal ? "-t" : "-T", "--", name_, command});
  return arguments;
}

Result<int> SshHost::call(const Words& words, const Streams& streams) {
  // With a pipe, this process would have to write and read at once. The keys reach no disk.
  const OwnedFd input{::memfd_create("request", MFD_CLOEXEC)};
  std::array<int, 2> ends{-1, -1};
  if (input.get() < 0 || write_all(input.get(), streams.input) != 0 ||
      ::lseek(input.get(), 0, SEEK_SET) != 0 ||
      (streams.take && ::pipe2(ends.data(), O_CLOEXEC) != 0))
    return failure(ErrorCode::Io, std::string{"cannot run ssh: "} + std::strerror(errno));
  const Result<pid_t> child =
      spawn_ssh(arguments_of_ssh(words, streams),
                {streams.has_terminal ? -1 : input.get(), ends[1], streams.errors});
  bool has_begun = true;
  if (streams.take) {
    ::close(ends[1]);
    has_begun = read_after_marker(ends[0], streams.take);
    ::close(ends[0]);
  }
  if (!child) return failure(child.error().code, child.error().message);
  int status = 0;
  pid_t ended = ::waitpid(*child, &status, 0);
  while (ended < 0 && errno == EINTR) ended = ::waitpid(*child, &status, 0);
  if (ended < 0 || !WIFEXITED(status) || WEXITSTATUS(status) == ssh_failed)
    return failure(ErrorCode::Unavailable, "the SSH connection failed");
  if (has_begun) return WEXITSTATUS(status);
  return failure(ErrorCode::Configuration, "the login does not run commands");
}

Result<Bytes> SshHost::exchange(const char* action, const Bytes& request) {
  std::string output;
  const auto take = [&](std::string_view part) {
    output += part;
    return true;
  };
  const Result<int> code =
      call({"__host", action, service_folder}, {.input = text_of(request), .take = take});
  if (!code) return code.error();
  if (*code == exit_code::usage) return other_release();
  if (*code != exit_code::ok) {
    return failure(ErrorCode::Configuration,
                   *code == command_not_found
                       ? "it lacks parley or sudo; install the package"
                       : "cannot run parley as root; install the package, and log in as root or "
                         "as a user whose sudo needs no password");
  }
  std::optional<HostReply> reply = revision::decode_fields<HostReply>(view_of(output));
  if (!reply) return other_release();
  if (!reply->error.empty()) return failure(ErrorCode::Configuration, reply->error);
  return std::move(reply->answer);
}

Result<int> SshHost::run(const Words& words) {
  return call(words, {.has_terminal = ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1});
}

Result<int> SshHost::download(const Words& words, const std::function<bool(std::string_view)>& take,
                              std::string& errors) {
  const OwnedFd kept{::memfd_create("errors", MFD_CLOEXEC)};
  Result<int> code = call(words, {.take = take, .errors = kept.get()});
  if (::lseek(kept.get(), 0, SEEK_SET) != 0) return code;
  read_parts(kept.get(), [&](std::string_view part) {
    errors += part;
    return true;
  });
  return code;
}

}  // namespace parley::ssh
