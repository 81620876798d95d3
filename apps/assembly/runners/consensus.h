// SPDX-License-Identifier: Apache-2.0
//
// What agrees on the log for a runner: the role of a program (role_consensus.h), or the protocol of
// a plugin (log_consensus.h). Both take the runner's requests as Submits, and answer with Outputs.
#pragma once

#include <memory>

#include "core/api/machine.h"

namespace parley {

class RoleMachine;

class Consensus {
 public:
  /// What it has in the node's store.
  struct Stored {
    LogIndex last_record{};
    std::uint64_t log_bytes = 0;    ///< Since the last snapshot,
    std::uint64_t image_bytes = 0;  ///< which had so many.
  };
  /// Its part of a snapshot. The next Start finds it as the only chunk.
  struct Image {
    Bytes bytes{};
    /// Of a role: where the empty snapshot of its component stands in `bytes`.
    std::uint64_t component_offset = 0;
  };

  virtual ~Consensus() = default;
  virtual void step(const Input& input, Effects& effects) = 0;
  virtual void encode(StateWriter& out) const = 0;
  virtual std::unique_ptr<Consensus> clone() const = 0;
  /// Null unless it is a role.
  virtual RoleMachine* role_machine() { return nullptr; }

  // For SteppedSnapshot, which adds records of its own to the same log.
  virtual Stored stored() const = 0;
  virtual void set_stored(const Stored& stored) = 0;
  /// From now on it writes no snapshot by itself. Returns after how many bytes of log one is due.
  virtual std::uint64_t hand_over_snapshots() = 0;
  virtual Image image() = 0;
  /// Names the program that wrote a snapshot.
  virtual ByteView tag() const { return {}; }

 protected:
  Consensus() = default;
  Consensus(const Consensus&) = default;
  Consensus& operator=(const Consensus&) = default;
};

}  // namespace parley
