// SPDX-License-Identifier: Apache-2.0
#include "core/api/object.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/object/mvcc/mvcc.h"

namespace parley::mvcc {
namespace {

class Factory final : public ObjectFactory {
 public:
  std::unique_ptr<Object> create(const Config& config) const override {
    return std::make_unique<VersionedStore>(config.duration("keep_history"));
  }
  LogCompatibility log_compatibility(const Config&) const override {
    return {every_parley_release};
  }
};

constexpr Duration keep_history_max = std::chrono::hours{24 * 3650};

constexpr parley_field fields[] = {
    {"keep_history", PARLEY_FIELD_DURATION, 0, "0s", 0, keep_history_max.count(),
     "Revisions that are older than this are compacted. With 0s, only clients compact."},
};

constexpr PluginDescription description = with_fields(
    PluginDescription{
        .kind = PARLEY_KIND_OBJECT,
        .name = "mvcc",
        .version = PARLEY_VERSION,
        .fault_model = PARLEY_FAULT_MODEL_ANY,
        .guarantees = PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL,
        .summary = "A key-value store with etcd's revisions, history, transactions and leases."},
    fields);

}  // namespace
}  // namespace parley::mvcc

PARLEY_EXPORT_PLUGIN(parley::mvcc::description, parley::ObjectFactory, parley::mvcc::Factory);
