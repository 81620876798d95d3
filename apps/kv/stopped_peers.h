// SPDX-License-Identifier: Apache-2.0
//
// The peers that a CLIENT KILL has skipped because they seemed to be stopped. A firewall
// can make a running node look like that. Such a peer is therefore fenced when it returns: it
// closes the connections that it had then, as a restart would have. Pure: time is an argument.
#pragma once

#include <map>

#include "apps/kv/session_host.h"
#include "apps/service/object_service.h"

namespace parley::resp {

class StoppedPeers {
 public:
  void note_skipped(const PrincipalSet& peers, Duration now);
  void keep_only(const PrincipalSet& peers);
  bool empty() const { return skipped_at_.empty(); }
  /// The question that fences the peer, if it needs one. It may be repeated.
  std::optional<Words> fence_for(PrincipalId peer, Duration now) const;
  /// The peer has answered the question that was made at `asked_at`.
  void note_fenced(PrincipalId peer, Duration asked_at);

 private:
  std::map<PrincipalId, Duration> skipped_at_;
};

/// Whether a command that controls clients may succeed without the confirmation of the `stopped`
/// nodes. `peers` are all other nodes that have a Redis port.
bool can_skip_stopped(const ObjectService& service, InstanceId object, const Words& command,
                      const PrincipalSet& peers, const PrincipalSet& stopped);

bool is_fence(const Words& question);
/// Returns the number of clients that it has disconnected.
CommandReply fence_clients(SessionHost& host, const Words& question);

}  // namespace parley::resp
