// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/store/faulty/faulty.h"

namespace {

constexpr std::int64_t hour = 3'600'000'000'000;
constexpr std::int64_t many = std::int64_t{1} << 50;

constexpr parley_field config_fields[] = {
    {"disk_size", PARLEY_FIELD_SIZE, 0, "0B", 0, many,
     "Simulated disk capacity for the log; 0B means unlimited."},
    {"short_write_at", PARLEY_FIELD_INT, 0, "0", 0, many,
     "Write only half of the append with this number, counted from 1; 0 disables the fault."},
    {"sync_fails_at", PARLEY_FIELD_INT, 0, "0", 0, many,
     "Fail the sync with this number, counted from 1; 0 disables the fault."},
    {"sync_delay", PARLEY_FIELD_DURATION, 0, "0s", 0, hour, "Minimum duration of a sync."},
    {"torn_tail", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Discard half of the unsynced data when the store opens."},
    {"rewrite_after", PARLEY_FIELD_SIZE, 0, "16MiB", 4 << 10, many,
     "Rewrite the log once it has this many bytes and is four times the size of its live data."},
};

constexpr parley::PluginDescription description = parley::with_fields(
    {
        .kind = PARLEY_KIND_STORE,
        .name = "faulty",
        .version = PARLEY_VERSION,
        .maturity = PARLEY_MATURITY_EXPERIMENTAL,
        .fault_model = PARLEY_FAULT_MODEL_CRASH,
        .guarantees = PARLEY_GUARANTEE_DURABLE,
        .summary = "For tests: a log file with configurable disk fault injection",
    },
    config_fields);

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::StoreFactory, parley::faulty::Factory);
