// SPDX-License-Identifier: Apache-2.0
//
// The tables and keys of each revision that occurs in one simulated run. Machines refer to them, so
// this class must outlive the world.
#pragma once

#include "apps/control/revision/compose.h"
#include "apps/lab/world/rollout.h"
#include "apps/service/handover/options.h"

namespace parley::changes {

class RevisionTables {
 public:
  struct Setting {
    revision::DocumentReader read{};
    revision::Revision first{};
    HashFunction hash = nullptr;
    std::uint32_t nodes_count = 0;  ///< Including the nodes that join later.
    HandoverMutation mutation = HandoverMutation::None;
  };

  explicit RevisionTables(Setting setting) : setting_(std::move(setting)) {}

  const Setting& setting() const { return setting_; }
  Result<DeploymentVersion> of(const revision::Revision& revision);
  Result<DeploymentVersion> build(const revision::Contents& contents);

 private:
  Setting setting_;
  std::vector<std::shared_ptr<const Catalogue>> catalogues_;
  std::map<Bytes, DeploymentVersion> versions_;  ///< By encoded revision.
};

}  // namespace parley::changes
