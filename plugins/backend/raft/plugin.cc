// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "core/api/settings_advice.h"
#include "parley_version.h"
#include "plugins/backend/raft/raft.h"

namespace parley::raft {
namespace {

class Factory final : public LogBackendFactory, public SettingsAdvisor {
 public:
  SettingsAdvice advise(const Config& /*config*/, std::size_t members) const override {
    return {.tolerance = FaultTolerance::of_majority(members)};
  }
  std::unique_ptr<LogProtocol> create_protocol(const Config& /*config*/) const override {
    return std::make_unique<Raft>();
  }
};

/// Parley reads this field itself.
constexpr parley_field fields[] = {
    {"snapshot_after", PARLEY_FIELD_SIZE, 0, "4MiB", 1, std::int64_t{1} << 40,
     "Replace the log with a snapshot after this many bytes, or after the size of the last "
     "snapshot if that is larger. Four times as much stays in memory for followers that lag."},
};

constexpr PluginDescription description =
    with_notes(with_fields({.kind = PARLEY_KIND_BACKEND,
                            .name = "raft",
                            .version = PARLEY_VERSION,
                            .maturity = PARLEY_MATURITY_BETA,
                            .fault_model = PARLEY_FAULT_MODEL_CRASH,
                            .guarantees = log_backend_guarantees | PARLEY_GUARANTEE_RECONFIGURES,
                            .summary = "Raft with pre-vote and changes of members."},
                           fields),
               notes::all);

}  // namespace
}  // namespace parley::raft

PARLEY_EXPORT_PLUGIN(parley::raft::description, parley::BackendFactory, parley::raft::Factory);
