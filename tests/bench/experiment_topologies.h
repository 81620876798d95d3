// SPDX-License-Identifier: Apache-2.0
//
// The topologies of ExperimentSetting::topology.
#pragma once

#include "core/base/assert.h"
#include "plugins/topology/sst/sst.h"
#include "plugins/topology/tree/tree.h"
#include "tests/bench/hierarchy_setting.h"

namespace parley::bench {

class SharedTables final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& /*config*/) const override {
    return std::make_unique<sst::Sst>(sst::SstOptions{});
  }
};

class EagerStars final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& /*config*/) const override {
    return std::make_unique<tree::Tree>(tree::TreeOptions{.arity = fanout_max, .eager = true});
  }
};

inline const TopologyFactory& topology_named(const std::string& name) {
  static const Rings rings;
  static const Rings eager_rings{{.eager = true}};
  static const Rings delta_rings{{.deltas = true}};
  static const Rings plain_rings{{.direct = false}};
  static const SharedTables tables;
  static const EagerStars eager_stars;
  if (name == "ring") return rings;
  if (name == "eager ring") return eager_rings;
  if (name == "delta ring") return delta_rings;
  if (name == "plain ring") return plain_rings;
  if (name == "eager star") return eager_stars;
  PARLEY_ASSERT(name == "sst");
  return tables;
}

}  // namespace parley::bench
