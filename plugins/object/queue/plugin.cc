// SPDX-License-Identifier: Apache-2.0
#include "core/api/object.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/object/queue/queue.h"

namespace parley::queue {
namespace {

class Factory final : public ObjectFactory {
 public:
  std::unique_ptr<Object> create(const Config&) const override { return std::make_unique<Queue>(); }
  LogCompatibility log_compatibility(const Config&) const override {
    return {every_parley_release};
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_OBJECT,
    .name = "queue",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .guarantees = PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL,
    .summary = "A first-in, first-out queue of values.",
};

}  // namespace
}  // namespace parley::queue

PARLEY_EXPORT_PLUGIN(parley::queue::description, parley::ObjectFactory, parley::queue::Factory);
