// SPDX-License-Identifier: Apache-2.0
//
// star: a tree with everybody right below the leader.
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/topology/tree/tree.h"

namespace parley::tree {
namespace {

class Factory final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<Tree>(options_of(config, fanout_max));
  }
};

constexpr parley_field fields[] = {patience, eager};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_TOPOLOGY,
                 .name = "star",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_CRASH,
                 .guarantees = PARLEY_GUARANTEE_FOLDS_ONCE | PARLEY_GUARANTEE_RELAYS,
                 .summary = "The leader queries every member and aggregates the replies."},
                fields);

}  // namespace
}  // namespace parley::tree

PARLEY_EXPORT_PLUGIN(parley::tree::description, parley::TopologyFactory, parley::tree::Factory);
