// SPDX-License-Identifier: Apache-2.0
//
// Push gossip. The verifiers stand in a ring that is shuffled for each statement. Each node
// forwards to its successor, so that all are reached, and to random others, so that this takes few
// hops and survives failures. The statement seeds the choices, so that every node can compute them.
#include "core/api/plugin_export.h"
#include "core/base/prng.h"
#include "parley_version.h"
#include "plugins/kit/relay/stateless_relay.h"

namespace parley::gossip {
namespace {

class PushGossip final : public StatelessRelay<PushGossip> {
 public:
  PushGossip(PrincipalId self, const Config& config)
      : StatelessRelay(self), fanout_(static_cast<std::size_t>(config.integer("fanout"))) {}

  PrincipalSet next_hops(const RelayedStatement& statement, PrincipalId node) const override {
    std::vector<PrincipalId> ring = statement.verifiers.members();
    const std::uint64_t seed = (statement.serial << 32) ^ statement.issuer.value;
    Prng order{seed};
    for (std::size_t i = ring.size(); i > 1; --i) std::swap(ring[i - 1], ring[order.below(i)]);

    const std::size_t position = position_in(ring, node);
    const bool is_issuer = position == ring.size();
    if (ring.empty() || (is_issuer && node != statement.issuer)) return {};
    std::rotate(ring.begin(),
                ring.begin() + static_cast<std::ptrdiff_t>(is_issuer ? 0 : position + 1),
                ring.end());
    if (!is_issuer) ring.pop_back();
    Prng choice{seed ^ (std::uint64_t{node.value + 1} << 16)};
    PrincipalSet peers;
    for (std::size_t i = 0; i < std::min(fanout_, ring.size()); ++i) {
      if (i > 0) std::swap(ring[i], ring[i + choice.below(ring.size() - i)]);
      peers.insert(ring[i]);
    }
    return peers;
  }

 private:
  std::size_t fanout_;
};

constexpr parley_field fields[] = {
    {"fanout", PARLEY_FIELD_INT, 0, "3", 1, 1'024, "Number of peers to which each node forwards."},
};

constexpr PluginDescription description = with_fields(
    {.kind = PARLEY_KIND_DISSEMINATOR,
     .name = "gossip",
     .version = PARLEY_VERSION,
     .maturity = PARLEY_MATURITY_BETA,
     .fault_model = PARLEY_FAULT_MODEL_ANY,
     .guarantees = PARLEY_GUARANTEE_RELAYS,
     .summary = "Each verifier forwards to a few others, chosen separately for each statement."},
    fields);

}  // namespace
}  // namespace parley::gossip

PARLEY_EXPORT_PLUGIN(parley::gossip::description, parley::DisseminatorFactory,
                     parley::RelayFactory<parley::gossip::PushGossip>);
