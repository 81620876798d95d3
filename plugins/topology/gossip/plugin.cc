// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/topology/gossip/gossip.h"

namespace parley::gossip {
namespace {

class Factory final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return true; }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<Gossip>(
        GossipOptions{.patience = static_cast<std::uint32_t>(config.integer("patience")),
                      .eager = config.boolean("eager")});
  }
};

constexpr parley_field fields[] = {
    {"patience", PARLEY_FIELD_INT, 0, "16", 1, 1000,
     "Number of periods that a round waits for a member."},
    {"eager", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Forward updates immediately instead of only once per period."},
};

constexpr PluginDescription description = with_fields(
    {.kind = PARLEY_KIND_TOPOLOGY,
     .name = "gossip",
     .version = PARLEY_VERSION,
     .maturity = PARLEY_MATURITY_BETA,
     .fault_model = PARLEY_FAULT_MODEL_CRASH,
     .summary = "Gossip: each member repeatedly sends what it knows to another member."},
    fields);

}  // namespace
}  // namespace parley::gossip

PARLEY_EXPORT_PLUGIN(parley::gossip::description, parley::TopologyFactory, parley::gossip::Factory);
