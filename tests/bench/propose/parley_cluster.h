// SPDX-License-Identifier: Apache-2.0
//
// Three nodes of Parley, each a process: a register, links authenticated by MACs. This
// process is the leader and asks itself.
#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <thread>

#include "apps/host/node/host.h"
#include "tests/bench/processes.h"
#include "tests/bench/propose/proposer.h"

namespace parley::bench {

class ParleyCluster {
 public:
  struct Setting {
    /// Called in the node's own process.
    std::function<const Catalogue&(PrincipalId node)> plugins;
    std::string backend = "multi_paxos";
    /// Of the backend, in place of its defaults.
    std::map<std::string, ConfigValue> options{};
    std::string store = "journal";
  };

  /// Ends the program with a message when there is no cluster. Calls succeed when this returns.
  ParleyCluster(const Setting& setting, const std::filesystem::path& directory);
  ~ParleyCluster();
  ParleyCluster(const ParleyCluster&) = delete;
  ParleyCluster& operator=(const ParleyCluster&) = delete;

  Proposed propose(const ProposalLoad& load);
  /// The leader's comes first.
  std::vector<pid_t> processes() const;

 private:
  std::vector<ChildProcess> followers_;
  std::unique_ptr<Host> leader_;
  std::thread running_;
};

}  // namespace parley::bench
