// SPDX-License-Identifier: Apache-2.0
#include "core/api/component.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/component/certifier/certifier.h"

namespace parley::certifier {
namespace {

class Factory final : public ComponentFactory {
 public:
  std::unique_ptr<Component> create(PrincipalId /*self*/, const Config& /*config*/) const override {
    return std::make_unique<Certifier>();
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_COMPONENT,
    .name = "certifier",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .summary = "Answers `Ok` with whether a transaction is compatible with the earlier ones.",
};

}  // namespace
}  // namespace parley::certifier

PARLEY_EXPORT_PLUGIN(parley::certifier::description, parley::ComponentFactory,
                     parley::certifier::Factory);
