// SPDX-License-Identifier: Apache-2.0
#include "core/api/broadcast.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/disseminator/unicast/unicast.h"

namespace parley::unicast {
namespace {

class Factory final : public DisseminatorFactory {
 public:
  std::unique_ptr<Disseminator> create(PrincipalId self, const Config&) const override {
    return std::make_unique<Unicast>(self);
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_DISSEMINATOR,
    .name = "unicast",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .guarantees = guarantee_targets_all,
    .summary = "Sends to every verifier at once.",
};

}  // namespace
}  // namespace parley::unicast

PARLEY_EXPORT_PLUGIN(parley::unicast::description, parley::DisseminatorFactory,
                     parley::unicast::Factory);
