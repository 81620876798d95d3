// SPDX-License-Identifier: Apache-2.0
#include <iterator>

#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/program/carrier/carrier.h"
#include "plugins/program/carrier/notes.h"

namespace parley::carrier {
namespace {

constexpr parley_field fields[] = {
    {"members", PARLEY_FIELD_GROUP, 0, "*", 0, 0,
     "The principals that may join. They must be the members of the hierarchy."},
    {"window", PARLEY_FIELD_SIZE, 0, "256KiB", 128 << 10, 64 << 20,
     "How much a member may have sent that is not yet cleaned up."},
    {"transfer_state", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Whether a member that joins an ordered multicast gets the application's state."},
    {"state_size_max", PARLEY_FIELD_SIZE, 0, "8MiB", 0, 1 << 30,
     "Maximum size of the application's state."},
    {"state_timeout", PARLEY_FIELD_DURATION, 0, "10s", 1'000'000'000, 3'600'000'000'000,
     "How long a joining member waits for an application to supply its state."},
};

constexpr const char* reason = "members deliver what other members relay";
constexpr StatementNeed statements[] = {
    {Payloads::type, "payloads", false, reason}, {Offer::type, "offer", false, reason},
    {Want::type, "want", false, reason},         {Behind::type, "behind", false, reason},
    {Batches::type, "batches", false, reason},   {Preparing::type, "preparing", false, reason},
    {StatePart::type, "state", false, reason},   {Hold::type, "hold", false, reason},
};

class Factory final : public ProgramFactory {
 public:
  std::vector<RoleMembers> roles(const Config& config) const override {
    return {{.name = "Member",
             .members = config.group("members"),
             .inputs = {input_names.begin(), input_names.end()},
             .outputs = {output_names.begin(), output_names.end()}}};
  }
  std::span<const StatementNeed> needs() const override { return statements; }
  std::string_view declared_ports_source() const override { return signatures; }

  std::unique_ptr<Machine> create(const ProgramSpec& spec) const override {
    const Config& config = spec.config;
    const TransferOptions transfer{
        .asks_application = config.boolean("transfer_state"),
        .state_size_max = static_cast<std::size_t>(config.integer("state_size_max")),
        .application_ticks =
            static_cast<std::uint32_t>(config.duration("state_timeout") / tick_period)};
    return std::make_unique<Carrier>(
        Options{.self = spec.self,
                .members = config.group("members"),
                .window = static_cast<std::size_t>(config.integer("window")),
                .transfer = transfer});
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_PROGRAM,
    .name = "carrier",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_CRASH,
    .summary = "Carries the messages of a reliable or totally ordered multicast.",
    .fields = fields,
    .fields_count = std::size(fields),
    .notes = notes::all,
    .notes_count = std::size(notes::all),
};

}  // namespace
}  // namespace parley::carrier

PARLEY_EXPORT_PLUGIN(parley::carrier::description, parley::ProgramFactory,
                     parley::carrier::Factory);
