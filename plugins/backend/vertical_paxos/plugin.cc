// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {
namespace {

class Factory final : public BackendFactory, public SettingsAdvisor {
 public:
  SettingsAdvice advise(const Config& config, std::size_t members) const override {
    SettingsAdvice advice = mastered::advise_on_epochs(config, members);
    const std::string& word = config.text("write_quorum");
    const std::optional<WriteQuorum> quorum = write_quorum_of(word);
    if (!quorum) {
      advice.warnings.push_back(
          {SettingWarning::Kind::Misspelt, "write_quorum",
           "expected all, majority or one, found '" + word + "', which counts as all"});
    } else if (quorum == WriteQuorum::Majority) {
      advice.tolerance = {members - majority(members),
                          std::min(advice.tolerance->copies, majority(members))};
    } else if (quorum == WriteQuorum::One) {
      advice.tolerance = {.failures = 0, .copies = 1};
      advice.warnings.push_back({SettingWarning::Kind::Dangerous, "write_quorum",
                                 "a write is acknowledged when only the leader's disk has it"});
    }
    return advice;
  }
  std::uint32_t invokes_per_pull_max() const override { return 0; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return make_machine(spec);
  }
};

constexpr std::int64_t hour = 3'600'000'000'000;

constexpr parley_field fields[] = {
    {"write_quorum", PARLEY_FIELD_STRING, 0, "majority", 0, 0,
     "Members of an epoch that must acknowledge a write: all, majority or one. Starting the next "
     "epoch then needs one, a majority or all of them, respectively."},
    {"call_timeout", PARLEY_FIELD_DURATION, 0, "500ms", 1'000'000, hour,
     "A call that cannot be served fails after 1 to 2.5 times this timeout."},
    {"heartbeat", PARLEY_FIELD_DURATION, 0, "50ms", 1'000'000, hour,
     "Interval of the leader's heartbeats and of retransmissions."},
    {"suspect_after", PARLEY_FIELD_DURATION, 0, "300ms", 1'000'000, hour,
     "Minimum time that a member is unresponsive before it is suspected and an epoch without it is "
     "proposed."},
    {"snapshot_after", PARLEY_FIELD_SIZE, 0, "4MiB", 1, std::int64_t{1} << 40,
     "Replace the log with a snapshot after this many bytes, or after the size of the last "
     "snapshot if that is larger."},
    mastered::members_min_field,
    {"early_send", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Send entries while they are being synced, so that a write takes one sync. A leader that "
     "restarts then needs a new epoch from the master."},
};

constexpr PluginDescription description = with_notes(
    with_fields({.kind = PARLEY_KIND_BACKEND,
                 .name = "vertical_paxos",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_CRASH,
                 .guarantees = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG |
                               PARLEY_GUARANTEE_NEEDS_CONFIGURATION | PARLEY_GUARANTEE_RECOVERS |
                               PARLEY_GUARANTEE_STREAMS_RECOVERY | guarantee_takes_delay_reports,
                 .summary = "Vertical Paxos: epochs from a configuration master, with configurable "
                            "read and write quorums."},
                fields),
    notes::all);

}  // namespace
}  // namespace parley::vertical_paxos

PARLEY_EXPORT_PLUGIN(parley::vertical_paxos::description, parley::BackendFactory,
                     parley::vertical_paxos::Factory);
