// SPDX-License-Identifier: Apache-2.0
#include "core/api/backend.h"
#include "core/api/broadcast.h"
#include "core/api/plugin_export.h"
#include "core/api/settings_advice.h"
#include "parley_version.h"
#include "plugins/backend/caspaxos/caspaxos.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

class Factory final : public BackendFactory, public SettingsAdvisor {
 public:
  SettingsAdvice advise(const Config& /*config*/, std::size_t members) const override {
    return {.tolerance = FaultTolerance::of_majority(members)};
  }
  std::uint32_t invokes_per_pull_max() const override { return 1; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    const Config& config = spec.config;
    return std::make_unique<CasPaxos>(
        spec.initial,
        Options{.call_timeout = config.duration("call_timeout"),
                .one_round_trip = config.boolean("one_round_trip"),
                .snapshot_after = static_cast<std::uint64_t>(config.integer("snapshot_after"))});
  }
};

constexpr parley_field fields[] = {
    {"call_timeout", PARLEY_FIELD_DURATION, 0, "500ms", 1'000'000, 3'600'000'000'000,
     "A pull or push without a quorum fails after 1 to 1.5 times this timeout."},
    {"one_round_trip", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "Piggyback a promise for the next ballot on each vote, so that the proposer's next pull of "
     "the partition needs no messages."},
    {"snapshot_after", PARLEY_FIELD_SIZE, 0, "4MiB", 1 << 10, std::int64_t{1} << 40,
     "Replace the log with a snapshot of all registers after this many bytes, or after the size of "
     "the registers if that is larger."},
};

constexpr PluginDescription description = with_notes(
    with_fields(
        {.kind = PARLEY_KIND_BACKEND,
         .name = "caspaxos",
         .version = PARLEY_VERSION,
         .maturity = PARLEY_MATURITY_BETA,
         .fault_model = PARLEY_FAULT_MODEL_CRASH,
         .guarantees = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG |
                       PARLEY_GUARANTEE_PARTITIONS | PARLEY_GUARANTEE_RECONFIGURES |
                       PARLEY_GUARANTEE_RECOVERS | guarantee_publishes |
                       guarantee_manages_partitions,
         .summary =
             "CASPaxos: one independently replicated register per partition, without a log."},
        fields),
    notes::all);

}  // namespace
}  // namespace parley::caspaxos

PARLEY_EXPORT_PLUGIN(parley::caspaxos::description, parley::BackendFactory,
                     parley::caspaxos::Factory);
