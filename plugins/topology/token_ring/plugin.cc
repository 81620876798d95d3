// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/topology/token_ring/token_ring.h"

namespace parley::token_ring {
namespace {

class Factory final : public TopologyFactory {
 public:
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<TokenRing>(RingOptions{.eager = config.boolean("eager"),
                                                   .deltas = config.boolean("deltas"),
                                                   .direct = config.boolean("direct")});
  }
  std::uint32_t parent(const Config& /*config*/, std::uint32_t member,
                       std::uint32_t members) const override {
    return (member + 1) % members;
  }
};

constexpr parley_field fields[] = {
    {"eager", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Send the next token as soon as the previous one has returned and a member has an update."},
    {"deltas", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Encode tokens as changes to an earlier token: smaller tokens, but more memory and CPU time."},
    {"direct", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "After a crash or a join, the leader queries all members in parallel: faster, but more "
     "tokens."},
};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_TOPOLOGY,
                 .name = "token_ring",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_CRASH,
                 .guarantees = PARLEY_GUARANTEE_FOLDS_ONCE | PARLEY_GUARANTEE_RELAYS,
                 .summary = "A token circulates among the members and aggregates their values."},
                fields);

}  // namespace
}  // namespace parley::token_ring

PARLEY_EXPORT_PLUGIN(parley::token_ring::description, parley::TopologyFactory,
                     parley::token_ring::Factory);
