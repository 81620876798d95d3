// SPDX-License-Identifier: Apache-2.0
//
// Asks the Redis ports of the other nodes about their clients. Questions travel over the links like
// heartbeats (apps/control/health/heartbeat.h), so they need no quorum and stay out of the log.
// Those that act on clients (apps/kv/client_control.h), and their answers, are authenticated like a
// handshake.
//
//   message = 0xFF to:varint round:u64 kind:u8 content:bytes     kind: 16 Command, 17 CommandReply
//
// The answer to a question that acts on clients is an array of numbers: its result, and the peers
// that the answering node finds stopped.
//
// A standby's requests to one member (apps/kv/member_requests.h) travel in the same way. They and
// their answers are always authenticated.
#pragma once

#include <map>

#include "apps/host/node/client_port.h"
#include "apps/kv/ask.h"
#include "apps/kv/member_requests.h"
#include "apps/kv/stopped_peers.h"

namespace parley::resp {

class PeerQueries {
 public:
  using Answerer = std::function<CommandReply(const Words& question)>;

  /// The references outlive this.
  PeerQueries(const ClientPortParts& parts, const PortFacts& facts, MemberRequests& requests,
              Answerer answerer);

  /// The other nodes that have a Redis port.
  PrincipalSet peers() const;
  /// Whether the cluster version is lower. A node that the log has not answered may only be behind.
  bool is_known_below(std::uint32_t version) const;
  /// `done` gets an array of the answers that come in time.
  void ask(const Words& question, Duration timeout, Ask::Done done);
  /// As SessionHost::ask_member.
  void ask_member(const std::string& node, const Words& request, Duration timeout, Ask::Done done);
  /// Returns false if the frame is no such message.
  bool on_frame(PrincipalId from, ByteView frame);

 private:
  struct Round {
    Words question;
    SteadyClock::time_point links_deadline;
    SteadyClock::time_point deadline;
    Ask::Done done;
    bool controls;
    PrincipalSet unasked;
    PrincipalSet unconfirmed;
    PrincipalSet stopped;  ///< According to all peers that have answered.
    PrincipalSet awaited{};
    CommandReply::Array answers{};
    std::optional<Duration> fenced_at{};
    bool is_request = false;  ///< `done` gets the one answer as it is.

    bool is_over(SteadyClock::time_point now) const {
      return deadline <= now || (awaited.empty() && (unasked.empty() || links_deadline <= now));
    }
  };

  struct Control {
    PrincipalId from;
    std::uint64_t round;
    Words words;
  };

  /// The peers that have a link. It dials the others.
  PrincipalSet reachable() const;
  /// Returns the peers that need not confirm a command, and remembers to fence them.
  PrincipalSet skip_stopped(const Words& command);
  void fence_returned();
  void begin(Round round);
  void ask_linked(std::uint64_t number, Round& round) const;
  void send(PrincipalId to, std::uint64_t round, std::uint8_t kind, ByteView content,
            bool seals) const;
  void serve(PrincipalId from, std::uint64_t round, Words request);
  void run_controls();
  void finish(std::uint64_t round);
  void on_timer();

  const ClientPortParts& parts_;
  const PortFacts& facts_;
  MemberRequests& requests_;
  Answerer answerer_;
  std::map<std::uint64_t, Round> rounds_;
  std::uint64_t last_round_;
  LoopTimer timer_;
  StoppedPeers stopped_;
  /// They run in a task of their own, because closing a client calls the driver.
  std::vector<Control> controls_;
  LoopTimer control_timer_{parts_.loop, [this] { run_controls(); }};
};

}  // namespace parley::resp
