// SPDX-License-Identifier: Apache-2.0
//
// One relay, which need not be a verifier, passes the statement to all verifiers.
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/kit/relay/stateless_relay.h"

namespace parley::via {
namespace {

class Via final : public StatelessRelay<Via> {
 public:
  Via(PrincipalId self, const Config& /*config*/) : StatelessRelay(self) {}

  PrincipalSet next_hops(const RelayedStatement& statement, PrincipalId node) const override {
    // Without a first hop, the kernel sends to all verifiers. So does the relay itself.
    if (!statement.target || *statement.target == statement.issuer) return {};
    if (node == statement.issuer) return {*statement.target};
    if (node != *statement.target) return {};
    return statement.verifiers - PrincipalSet{node};
  }
};

constexpr PluginDescription description{
    .kind = PARLEY_KIND_DISSEMINATOR,
    .name = "via",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .guarantees = PARLEY_GUARANTEE_RELAYS | PARLEY_GUARANTEE_TAKES_TARGET,
    .summary = "Sends through one relay, which need not be a verifier."};

}  // namespace
}  // namespace parley::via

PARLEY_EXPORT_PLUGIN(parley::via::description, parley::DisseminatorFactory,
                     parley::RelayFactory<parley::via::Via>);
