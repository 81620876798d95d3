// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/multicast/member.h"

#include <netinet/in.h>
#include <parley/node.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstring>
#include <fstream>
#include <iostream>
#include <latch>
#include <mutex>
#include <random>
#include <thread>

namespace {

std::atomic<double> datagram_loss{0};
std::atomic<std::uint64_t> datagrams_dropped{0};
std::atomic<std::uint64_t> datagrams_all{0};

}  // namespace

/// Replaces the C library's function for the whole process. UDP links send every datagram with it,
/// so tokens, heartbeats and the Oracle's messages are lost as often as payloads. Unlike a packet
/// filter, this needs no privileges.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc uses reserved names.
extern "C" __attribute__((visibility("default"))) ssize_t sendto(int fd, const void* data,
                                                                 std::size_t size, int flags,
                                                                 const sockaddr* to,
                                                                 socklen_t to_size) {
  thread_local std::minstd_rand random{static_cast<std::uint32_t>(::gettid())};
  if (to != nullptr && to->sa_family == AF_INET) {
    ++datagrams_all;
    if (std::bernoulli_distribution{datagram_loss}(random)) {
      ++datagrams_dropped;
      return static_cast<ssize_t>(size);
    }
  }
  return ::syscall(SYS_sendto, fd, data, size, flags, to, to_size);
}

namespace parley::bench {
namespace {

using Kind = MemberEvent::Kind;
using multicast_check::Transcript;

constexpr std::ptrdiff_t burst_max = 16;

std::atomic<int> last_signal{0};

struct Header {
  std::uint64_t token;
  std::int64_t sent_at;
};

std::string content_of(const Header& header, std::size_t size) {
  std::string content(size, static_cast<char>(header.token));
  std::memcpy(content.data(), &header, sizeof header);
  return content;
}

class Application {
 public:
  explicit Application(const MemberSetting& setting)
      : setting_(setting),
        record_(setting.record, std::ios::binary),
        node_({.file = setting.deployment,
               .node = setting.node,
               .on_output = [this](const node::Output& output) { on_output(output); }}) {}

  int run() {
    started_.count_down();
    bool has_room = false;
    bool is_ready = false;
    for (std::uint64_t sent = 0; last_signal != SIGTERM && node_.status().ok();) {
      const auto begin = std::chrono::steady_clock::now();
      if (!is_ready && has_joined_ && node_.wait_until_ready(std::chrono::milliseconds{10})) {
        is_ready = true;
        record(Kind::Ready);
        std::ofstream{setting_.record + ".ready"}.close();
      }
      const bool is_paced = setting_.rate > 0;
      const bool sends = has_joined_ && last_signal == 0;
      has_room = sends && send_burst(sent, is_paced || !has_room ? 1 : burst_max);
      if (!has_room) {
        std::this_thread::sleep_for(std::chrono::milliseconds{50});
      } else if (is_paced) {
        std::this_thread::sleep_until(begin + std::chrono::duration<double>{1 / setting_.rate});
      }
      const std::scoped_lock lock{mutex_};
      record_.flush();
    }
    const node::Status status = node_.status();
    if (!status) std::cerr << status.error << '\n';
    std::ofstream{setting_.record + ".loss"} << datagrams_dropped << ' ' << datagrams_all << '\n';
    const std::scoped_lock lock{mutex_};
    record_.flush();
    std::_Exit(record_ ? status.exit_code : 1);
  }

 private:
  /// Returns whether the node accepted all messages.
  bool send_burst(std::uint64_t& sent, std::ptrdiff_t count) {
    const auto answered = std::make_shared<std::latch>(count);
    std::atomic<bool> all_accepted{true};
    for (std::ptrdiff_t i = 0; i < count; ++i) {
      const Header header{setting_.life << 40 | ++sent, nanoseconds_now()};
      node_.start_submit("multicast", {"send", {content_of(header, setting_.size)}},
                         [&, answered, header](const CallReply& reply) {
                           on_answer(header.token, reply);
                           if (!reply) all_accepted = false;
                           answered->count_down();
                         });
    }
    answered->wait();
    return all_accepted;
  }

  void on_answer(std::uint64_t token, const CallReply& reply) {
    if (reply.ok()) return record(Kind::Accepted, {.token = token});
    if (reply.status == CallStatus::NotApplied) return record(Kind::Refused, {.token = token});
    fault("a send ended as " + std::string{to_string(reply.status)} + ": " + reply.error);
  }

  void on_output(const node::Output& output) {
    started_.wait();
    if (output.program != "multicast") return;
    const std::vector<std::string>& arguments = output.arguments;
    if (output.name == "deliver") {
      on_deliver(arguments);
    } else if (output.name == "joined") {
      record(Kind::Joined);
      has_joined_ = true;
    } else if (output.name == "excluded") {
      record(Kind::Excluded);
    } else if (output.name == "state_wanted") {
      std::string state(sizeof state_, '\0');
      std::memcpy(state.data(), &state_, sizeof state_);
      node_.start_submit("multicast", {"state", {arguments[0], state}}, [](const CallReply&) {});
    } else if (output.name == "restore" && arguments[0].size() == sizeof state_) {
      std::memcpy(static_cast<void*>(&state_), arguments[0].data(), sizeof state_);
      record(Kind::Restored, {.after = state_});
    } else if (output.name != "missed") {  // The check finds those that matter.
      fault("unexpected output " + output.name);
    }
  }

  void on_deliver(const std::vector<std::string>& arguments) {
    const std::string& content = arguments[2];
    Header header{};
    std::memcpy(&header, content.data(), std::min(sizeof header, content.size()));
    if (content != content_of(header, setting_.size)) return fault("a message is damaged");
    state_.add(header.token);
    record(Kind::Delivered, {header.token, header.sent_at, std::stoull(arguments[0].substr(1)),
                             std::stoull(arguments[1]), state_});
  }

  void fault(const std::string& what) {
    std::cerr << what << '\n';
    record(Kind::Fault);
  }
  void record(Kind kind, const multicast_check::Delivery& delivery = {}) {
    const MemberEvent event{kind, nanoseconds_now(), delivery};
    const std::scoped_lock lock{mutex_};
    record_.write(reinterpret_cast<const char*>(&event), sizeof event);
  }

  const MemberSetting& setting_;
  std::mutex mutex_;  ///< For the record.
  std::ofstream record_;
  Transcript state_{};
  std::atomic<bool> has_joined_{false};
  std::latch started_{1};  ///< Outputs can arrive while the node is being constructed.
  node::Node node_;
};

}  // namespace

std::int64_t nanoseconds_now() {
  return std::chrono::nanoseconds{std::chrono::steady_clock::now().time_since_epoch()}.count();
}

int run_member(const MemberSetting& setting) {
  datagram_loss = setting.loss / 100;
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);  // The benchmark blocks signals.
  for (const int number : {SIGUSR1, SIGTERM}) {
    static_cast<void>(std::signal(number, [](int received) { last_signal = received; }));
  }
  return Application{setting}.run();
}

}  // namespace parley::bench
