// SPDX-License-Identifier: Apache-2.0
//
// Finds out which keys signed the proofs in the variables of a node's roles, and keeps the list of
// apps/host/keys/proof_keys.h current. A signature does not name its key, so it is verified again.
// That happens rarely, unless some proof has a key other than the one that the rules sign with.
#pragma once

#include <map>
#include <set>

#include "apps/host/keys/proof_keys.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/os/metrics.h"
#include "core/kernel/node.h"

namespace parley {

class StoredProofs {
 public:
  /// Both outlive it. Precondition: the node has booted.
  StoredProofs(EventLoop& loop, const Node& node);

  /// The node has taken other rules or keys.
  void on_keys();
  void refresh();
  void add_metrics(MetricsText& out);

 private:
  struct Signer {
    ProofKey key;
    bool is_current = false;
  };
  /// By the fingerprint of the evidence. No accepted key verifies those without a signer.
  using Signers = std::map<std::uint64_t, std::optional<Signer>>;

  void find_signers(InstanceId instance, Certificates certificates, Signers& found) const;

  const Node& node_;
  LoopTimer timer_;
  std::set<ProofKey> keys_;
  Signers signers_;
  bool is_settled_ = false;  ///< All proofs have the current keys.
};

}  // namespace parley
