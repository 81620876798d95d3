// SPDX-License-Identifier: Apache-2.0
//
// primary_backup: the machine of chain with the head at the centre of a star.
#include "core/api/broadcast.h"
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/backend/chain/chain.h"

namespace parley::chain {
namespace {

class Factory final : public BackendFactory, public SettingsAdvisor {
 public:
  SettingsAdvice advise(const Config& config, std::size_t members) const override {
    return mastered::advise_on_epochs(config, members);
  }
  std::uint32_t invokes_per_pull_max() const override { return 0; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return make_machine(spec, Shape::Star);
  }
};

constexpr PluginDescription description = with_notes(
    with_fields(
        {.kind = PARLEY_KIND_BACKEND,
         .name = "primary_backup",
         .version = PARLEY_VERSION,
         .maturity = PARLEY_MATURITY_BETA,
         .fault_model = PARLEY_FAULT_MODEL_CRASH,
         .guarantees = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG |
                       PARLEY_GUARANTEE_NEEDS_CONFIGURATION | PARLEY_GUARANTEE_RECOVERS |
                       PARLEY_GUARANTEE_STREAMS_RECOVERY | guarantee_takes_delay_reports |
                       guarantee_waits_for_all,
         .summary = "Primary-backup replication: a write commits once all members have it."},
        fields),
    all_notes<primary_backup_notes>);

}  // namespace
}  // namespace parley::chain

PARLEY_EXPORT_PLUGIN(parley::chain::description, parley::BackendFactory, parley::chain::Factory);
