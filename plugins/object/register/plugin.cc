// SPDX-License-Identifier: Apache-2.0
#include "core/api/object.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/object/register/register.h"

namespace parley::write_once_register {
namespace {

class Factory final : public ObjectFactory {
 public:
  std::unique_ptr<Object> create(const Config&) const override {
    return std::make_unique<Register>();
  }
  LogCompatibility log_compatibility(const Config&) const override {
    return {every_parley_release};
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_OBJECT,
    .name = "register",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .guarantees = PARLEY_GUARANTEE_CANONICAL,
    .summary = "A write-once register: the first value written is final.",
};

}  // namespace
}  // namespace parley::write_once_register

PARLEY_EXPORT_PLUGIN(parley::write_once_register::description, parley::ObjectFactory,
                     parley::write_once_register::Factory);
