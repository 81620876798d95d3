// SPDX-License-Identifier: Apache-2.0
//
// `parley run --follow` for a whole process. It polls the files, hands changed ones to each node's
// NodeFollower, and reloads when a certificate has changed. It belongs to the host's thread.
#pragma once

#include "apps/host/node/node_follower.h"

namespace parley {

class ProcessFollower {
 public:
  /// The references outlive it. Precondition: the nodes have not started.
  ProcessFollower(EventLoop& loop, const Reloader::Nodes& nodes, Reloader& reloader,
                  revision::RevisionSource& source, revision::FileWatcher watcher);

  /// Calls `stop` once the nodes that stay have a quorum without the only node of this process.
  void terminate(Task stop);

 private:
  void poll();
  std::string certificates() const;

  EventLoop& loop_;
  const Reloader::Nodes& nodes_;
  Reloader& reloader_;
  revision::FileWatcher watcher_;
  std::map<PrincipalId, std::unique_ptr<NodeFollower>> followers_;
  std::vector<std::filesystem::path> certificate_files_;
  std::string loaded_certificates_;
  SteadyClock::time_point reload_at_{};
  LoopTimer timer_{loop_, [this] { poll(); }};
};

}  // namespace parley
