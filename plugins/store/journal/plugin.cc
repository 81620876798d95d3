// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/store/journal/journal.h"

namespace {

constexpr parley_field config_fields[] = {
    {"segment_size", PARLEY_FIELD_SIZE, 0, "16MiB", 64 << 10, 1 << 30,
     "Start a new file after this many bytes; only whole files are removed."},
};

constexpr parley::PluginDescription description = parley::with_fields(
    {
        .kind = PARLEY_KIND_STORE,
        .name = "journal",
        .version = PARLEY_VERSION,
        .maturity = PARLEY_MATURITY_BETA,
        .fault_model = PARLEY_FAULT_MODEL_CRASH,
        .guarantees = PARLEY_GUARANTEE_DURABLE,
        .summary = "Logs and snapshots in write-ahead files; one fdatasync per sync",
    },
    config_fields);

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::StoreFactory, parley::journal::Factory);
