// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/topology/sst/sst.h"

namespace parley::sst {
namespace {

class Factory final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<Sst>(
        SstOptions{.pushes = static_cast<std::uint32_t>(config.integer("pushes")),
                   .patience = static_cast<std::uint32_t>(config.integer("patience"))});
  }
};

constexpr parley_field fields[] = {
    {"pushes", PARLEY_FIELD_INT, 0, "8", 1, 1'000'000,
     "Number of rows that a member pushes per period."},
    {"patience", PARLEY_FIELD_INT, 0, "4", 1, 1000,
     "Number of periods that the first aggregation waits for an unresponsive member."},
};

constexpr PluginDescription description = with_fields(
    {.kind = PARLEY_KIND_TOPOLOGY,
     .name = "sst",
     .version = PARLEY_VERSION,
     .maturity = PARLEY_MATURITY_BETA,
     .fault_model = PARLEY_FAULT_MODEL_CRASH,
     .guarantees = PARLEY_GUARANTEE_FOLDS_ONCE,
     .summary =
         "Shared state table: members push their changes, and the leader aggregates the table."},
    fields);

}  // namespace
}  // namespace parley::sst

PARLEY_EXPORT_PLUGIN(parley::sst::description, parley::TopologyFactory, parley::sst::Factory);
