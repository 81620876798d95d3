// SPDX-License-Identifier: Apache-2.0
#include "core/api/backend.h"
#include "core/api/broadcast.h"
#include "core/api/plugin_export.h"
#include "core/api/settings_advice.h"
#include "parley_version.h"
#include "plugins/backend/single_paxos/notes.h"
#include "plugins/backend/single_paxos/single_paxos.h"

namespace parley::single_paxos {
namespace {

class Factory final : public BackendFactory, public SettingsAdvisor {
 public:
  SettingsAdvice advise(const Config& /*config*/, std::size_t members) const override {
    return {.tolerance = FaultTolerance::of_majority(members)};
  }
  std::uint32_t invokes_per_pull_max() const override { return 1; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return std::make_unique<SinglePaxos>(spec.initial, spec.config.duration("call_timeout"));
  }
};

constexpr parley_field fields[] = {
    {"call_timeout", PARLEY_FIELD_DURATION, 0, "500ms", 1'000'000, 3'600'000'000'000,
     "A pull or push without a quorum fails after 1 to 1.5 times this timeout."},
};

constexpr PluginDescription description =
    with_notes(with_fields({.kind = PARLEY_KIND_BACKEND,
                            .name = "single_paxos",
                            .version = PARLEY_VERSION,
                            .maturity = PARLEY_MATURITY_BETA,
                            .fault_model = PARLEY_FAULT_MODEL_CRASH,
                            .guarantees = PARLEY_GUARANTEE_LINEARIZABLE | guarantee_publishes,
                            .summary = "Single-decree Paxos: decides exactly one method."},
                           fields),
               notes::all);

}  // namespace
}  // namespace parley::single_paxos

PARLEY_EXPORT_PLUGIN(parley::single_paxos::description, parley::BackendFactory,
                     parley::single_paxos::Factory);
