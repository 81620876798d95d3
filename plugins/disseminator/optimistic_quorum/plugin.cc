// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/disseminator/optimistic_quorum/optimistic_quorum.h"

namespace parley::optimistic_quorum {
namespace {

class Factory final : public DisseminatorFactory {
 public:
  std::unique_ptr<Disseminator> create(PrincipalId self, const Config& config) const override {
    return std::make_unique<OptimisticQuorum>(self,
                                              static_cast<std::uint32_t>(config.integer("size")));
  }
};

constexpr parley_field fields[] = {
    {"size", PARLEY_FIELD_INT, 0, "0", 0, 65'536,
     "Number of destinations of the first attempt; 0 picks enough verifiers to form a majority "
     "together with the sender."},
};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_DISSEMINATOR,
                 .name = "optimistic_quorum",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_ANY,
                 .summary = "Sends to just enough verifiers, preferring those that reply fastest."},
                fields);

}  // namespace
}  // namespace parley::optimistic_quorum

PARLEY_EXPORT_PLUGIN(parley::optimistic_quorum::description, parley::DisseminatorFactory,
                     parley::optimistic_quorum::Factory);
