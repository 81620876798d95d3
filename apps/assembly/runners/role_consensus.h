// SPDX-License-Identifier: Apache-2.0
//
// The role of a `.mommie` program, as the consensus of a runner.
#pragma once

#include "apps/assembly/runners/consensus.h"
#include "core/pool/role_machine.h"

namespace parley {

class RoleConsensus final : public Consensus {
 public:
  explicit RoleConsensus(RoleSpec spec) : machine_(std::move(spec)) {}

  void step(const Input& input, Effects& effects) override { machine_.step(input, effects); }
  void encode(StateWriter& out) const override { machine_.encode(out); }
  std::unique_ptr<Consensus> clone() const override {
    return std::make_unique<RoleConsensus>(*this);
  }
  RoleMachine* role_machine() override { return &machine_; }

  Stored stored() const override {
    return {machine_.last_record_, machine_.log_bytes_, machine_.image_bytes_};
  }
  void set_stored(const Stored& stored) override;
  std::uint64_t hand_over_snapshots() override;
  Image image() override;
  ByteView tag() const override { return machine_.tag_; }

 private:
  RoleMachine machine_;
};

}  // namespace parley
