// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/topology/tree/tree.h"

namespace parley::tree {
namespace {

class Factory final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<Tree>(
        options_of(config, static_cast<std::uint32_t>(config.integer("arity"))));
  }
  std::uint32_t parent(const Config& config, std::uint32_t member,
                       std::uint32_t /*members*/) const override {
    return (member - 1) / static_cast<std::uint32_t>(config.integer("arity"));
  }
};

constexpr parley_field fields[] = {
    {"arity", PARLEY_FIELD_INT, 0, "2", 1, 63, "Number of children of each member in the tree."},
    patience,
    eager,
};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_TOPOLOGY,
                 .name = "tree",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_CRASH,
                 .guarantees = PARLEY_GUARANTEE_FOLDS_ONCE | PARLEY_GUARANTEE_RELAYS,
                 .summary = "Rounds travel down a tree of members, and aggregates travel back up."},
                fields);

}  // namespace
}  // namespace parley::tree

PARLEY_EXPORT_PLUGIN(parley::tree::description, parley::TopologyFactory, parley::tree::Factory);
