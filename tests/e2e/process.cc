// SPDX-License-Identifier: Apache-2.0
#include "tests/e2e/process.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

constexpr auto patience = std::chrono::seconds{120};
constexpr auto run_time_max = std::chrono::seconds{120};
constexpr auto poll_interval_ms = 10;

sockaddr_in parse(const std::string& address) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  const std::size_t colon = address.rfind(':');
  ::inet_pton(AF_INET, address.substr(0, colon).c_str(), &out.sin_addr);
  out.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(colon + 1))));
  return out;
}

int connected(const std::string& address) {
  const sockaddr_in to = parse(address);
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval limit{.tv_sec = 20, .tv_usec = 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) == 0) return fd;
  ::close(fd);
  return -1;
}

/// A socket at this address; -1 when there is none to have.
int bound(const sockaddr_in& at) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int one = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
  if (::bind(fd, reinterpret_cast<const sockaddr*>(&at), sizeof(at)) == 0) return fd;
  ::close(fd);
  return -1;
}

std::string content_of(const std::filesystem::path& path) {
  std::ifstream in{path, std::ios::binary};
  std::ostringstream out;
  out << in.rdbuf();
  return out.str();
}

Finished run(const std::string& command) {
  Finished run;
  std::FILE* pipe = ::popen(command.c_str(), "r");
  if (pipe == nullptr) return run;
  char chunk[4096];
  for (std::size_t size; (size = std::fread(chunk, 1, sizeof(chunk), pipe)) > 0;) {
    run.output.append(chunk, size);
  }
  const int status = ::pclose(pipe);
  run.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  return run;
}

}  // namespace

std::string parley_for(const std::string& subcommand) {
  const char* tools = std::getenv("PARLEY_TEST_TOOLS");
  if (tools == nullptr) return build_root() + "/bin/parley";
  const std::set<std::string> of_nodes{"apply", "config", "init", "keys",
                                       "plan",  "reload", "run",  "status"};
  return of_nodes.contains(subcommand) ? build_root() + "/bin/parley_node" : tools;
}

bool eventually(const std::function<bool()>& condition) {
  using Clock = std::chrono::steady_clock;
  const auto limit = Clock::now() + patience;
  for (int attempts = 1;; ++attempts) {
    const auto began = Clock::now();
    if (condition()) return true;
    if (Clock::now() > limit) return false;
    // A costly condition, such as one that starts a process, would slow down what it waits for.
    const auto cost_ms = static_cast<int>((Clock::now() - began) / std::chrono::milliseconds{1});
    ::poll(nullptr, 0, std::clamp(cost_ms * std::min(attempts, 8), poll_interval_ms, 200));
  }
}

Process::Process(const std::vector<std::string>& arguments, std::filesystem::path output,
                 const std::vector<std::string>& environment, const std::string& name)
    : output_(std::move(output)) {
  const std::string program =
      name == "parley" ? parley_for(arguments.at(0)) : build_root() + "/bin/" + name;
  support::Command command{.words = {program}, .environment = environment, .output = output_};
  command.words.insert(command.words.end(), arguments.begin(), arguments.end());
  child_ = support::Child{command};
}

void Process::signal(int number) const {
  child_.signal(number);
}

int Process::wait() {
  return child_.wait(static_cast<int>(std::chrono::milliseconds{patience}.count())).value_or(-1);
}

std::string Process::output() const {
  return content_of(output_);
}

Finished run_parley(const std::string& arguments, const std::string& redirections) {
  const std::string program = parley_for(arguments.substr(0, arguments.find(' ')));
  return run("timeout " + std::to_string(run_time_max.count()) + ' ' + program + ' ' + arguments +
             ' ' + redirections);
}

Finished run_shell(const std::string& line, std::chrono::seconds time_max) {
  return run("timeout " + std::to_string(time_max.count()) + " sh -c '" + line + "' 2>&1");
}

bool has_program(const std::string& name) {
  return run_shell("command -v " + name).status == 0;
}

HttpReply http(const std::string& address, std::string_view method, std::string_view path,
               std::string_view body) {
  std::string request{method};
  request.append(" ").append(path).append(" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n");
  request += "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n";
  const std::string reply = throw_bytes(address, request.append(body));
  const std::size_t head = reply.find("\r\n\r\n");
  if (head == std::string::npos) return {};
  return {std::stoi(reply.substr(9, 3)), reply.substr(head + 4)};
}

std::string branch_of(const HttpReply& pulled) {
  constexpr std::string_view key = "\"branch\":\"";
  const std::size_t at = pulled.body.find(key);
  if (at == std::string::npos) return {};
  const std::size_t begin = at + key.size();
  return pulled.body.substr(begin, pulled.body.find('"', begin) - begin);
}

SilentConnections::SilentConnections(const std::string& address, std::size_t count) {
  while (sockets_.size() < count) sockets_.push_back(connected(address));
}

SilentConnections::~SilentConnections() {
  for (const int socket : sockets_) ::close(socket);
}

std::string throw_bytes(const std::string& address, std::string_view bytes) {
  const int fd = connected(address);
  if (fd < 0) return {};
  std::string reply;
  while (!bytes.empty()) {
    const ssize_t done = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (done <= 0) break;
    bytes.remove_prefix(static_cast<std::size_t>(done));
  }
  char room[4096];
  for (ssize_t size = ::recv(fd, room, sizeof(room), 0); size > 0;
       size = ::recv(fd, room, sizeof(room), 0)) {
    reply.append(room, static_cast<std::size_t>(size));
  }
  ::close(fd);
  return reply;
}

int occupy(const std::string& address) {
  const int fd = bound(parse(address));
  if (fd >= 0 && ::listen(fd, 1) == 0) return fd;
  ::close(fd);
  return -1;
}

}  // namespace parley::e2e
