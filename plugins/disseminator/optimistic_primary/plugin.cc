// SPDX-License-Identifier: Apache-2.0
//
// OPTIMISTIC(PRIMARY) of the MOMMIE paper: the issuer sends only to the primary, which is one of
// the verifiers and forwards the statement to the others.
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/kit/relay/stateless_relay.h"

namespace parley::optimistic_primary {
namespace {

class OptimisticPrimary final : public StatelessRelay<OptimisticPrimary> {
 public:
  OptimisticPrimary(PrincipalId self, const Config& config)
      : StatelessRelay(self), forwards_(config.boolean("forward")) {}

  PrincipalSet next_hops(const RelayedStatement& statement, PrincipalId node) const override {
    // Without a first hop, the kernel sends to all verifiers. So does the primary itself.
    if (!statement.target || !statement.verifiers.contains(*statement.target)) return {};
    if (node == statement.issuer) return {*statement.target};
    if (node != *statement.target || !forwards_) return {};
    return statement.verifiers - PrincipalSet{node};
  }

 private:
  bool forwards_;
};

constexpr parley_field fields[] = {
    {"forward", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "The primary forwards the statement to the other verifiers."},
};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_DISSEMINATOR,
                 .name = "optimistic_primary",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_ANY,
                 .guarantees = PARLEY_GUARANTEE_RELAYS | PARLEY_GUARANTEE_TAKES_TARGET,
                 .summary = "Sends only to the primary, which forwards to the other verifiers."},
                fields);

}  // namespace
}  // namespace parley::optimistic_primary

PARLEY_EXPORT_PLUGIN(parley::optimistic_primary::description, parley::DisseminatorFactory,
                     parley::RelayFactory<parley::optimistic_primary::OptimisticPrimary>);
