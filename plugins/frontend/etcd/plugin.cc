// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/frontend/etcd/etcd.h"
#include "plugins/frontend/etcd/notes.h"

namespace parley::etcd {
namespace {

constexpr PluginDescription description = with_notes(
    PluginDescription{.kind = PARLEY_KIND_FRONTEND,
                      .name = "etcd",
                      .version = PARLEY_VERSION,
                      .fault_model = PARLEY_FAULT_MODEL_ANY,
                      .summary = "etcd's KV, Watch and Lease services as gRPC and JSON, on mvcc."},
    notes::all);

}  // namespace
}  // namespace parley::etcd

PARLEY_EXPORT_PLUGIN(parley::etcd::description, parley::FrontendFactory, parley::etcd::Factory);
