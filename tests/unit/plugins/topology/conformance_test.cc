// SPDX-License-Identifier: Apache-2.0
//
// Every topology against the suite of its kind, also with options that are not its defaults.
#include <gtest/gtest.h>

#include "apps/lab/conformance/conformance.h"
#include "plugins/topology/gossip/gossip.h"
#include "plugins/topology/sst/sst.h"
#include "plugins/topology/token_ring/token_ring.h"
#include "plugins/topology/tree/tree.h"
#include "tests/support/repetitions.h"

namespace parley {
namespace {

template <class Topology, class Options>
class Factory final : public TopologyFactory {
 public:
  Factory(Options options, bool repeats) : options_(options), repeats_(repeats) {}
  bool folds_repeatedly() const override { return repeats_; }
  std::unique_ptr<Aggregation> create(const Config&) const override {
    return std::make_unique<Topology>(options_);
  }

 private:
  Options options_;
  bool repeats_;
};

template <class Topology, class Options>
void keeps_the_rules(Options options, bool repeats = false) {
  parley_plugin descriptor{};
  descriptor.kind = PARLEY_KIND_TOPOLOGY;
  descriptor.name = "topology";
  if (!repeats) descriptor.guarantees = PARLEY_GUARANTEE_FOLDS_ONCE;
  const auto factory = std::make_shared<Factory<Topology, Options>>(options, repeats);
  const std::uint64_t seeds = repetitions(topology_seeds_count);
  for (const Finding& finding : check_topology_seeds({&descriptor, factory}, seeds)) {
    EXPECT_TRUE(finding.passed) << finding.rule << ": " << finding.detail;
  }
}

TEST(TopologyTest, TokenRingKeepsTheRules) {
  for (const bool eager : {false, true}) {
    for (const bool deltas : {false, true}) {
      for (const bool direct : {false, true}) {
        keeps_the_rules<token_ring::TokenRing>(token_ring::RingOptions{eager, deltas, direct});
      }
    }
  }
}

TEST(TopologyTest, TreesKeepTheRules) {
  for (const std::uint32_t arity : {1u, 2u, 3u, 64u}) {
    for (const std::uint32_t patience : {1u, 4u}) {
      for (const bool eager : {false, true}) {
        keeps_the_rules<tree::Tree>(tree::TreeOptions{arity, patience, eager});
      }
    }
  }
}

TEST(TopologyTest, SstKeepsTheRules) {
  keeps_the_rules<sst::Sst>(sst::SstOptions{});
  keeps_the_rules<sst::Sst>(sst::SstOptions{.pushes = 1, .patience = 1});
}

TEST(TopologyTest, GossipKeepsTheRules) {
  keeps_the_rules<gossip::Gossip>(gossip::GossipOptions{}, true);
  keeps_the_rules<gossip::Gossip>(gossip::GossipOptions{.patience = 3, .eager = true}, true);
}

}  // namespace
}  // namespace parley
