// SPDX-License-Identifier: Apache-2.0
#include "core/api/component.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/component/counter/counter.h"

namespace parley::counter {
namespace {

class Factory final : public ComponentFactory {
 public:
  std::unique_ptr<Component> create(PrincipalId /*self*/, const Config& /*config*/) const override {
    return std::make_unique<Counter>();
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_COMPONENT,
    .name = "counter",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .summary = "Answers `execute` with the number of calls so far.",
};

}  // namespace
}  // namespace parley::counter

PARLEY_EXPORT_PLUGIN(parley::counter::description, parley::ComponentFactory,
                     parley::counter::Factory);
