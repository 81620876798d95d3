// SPDX-License-Identifier: Apache-2.0
//
// The verifiers form a complete tree below the issuer. They take its places in ascending order,
// starting after the issuer, so that different issuers load different nodes.
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/kit/relay/stateless_relay.h"

namespace parley::tree {
namespace {

class RelayTree final : public StatelessRelay<RelayTree> {
 public:
  RelayTree(PrincipalId self, const Config& config)
      : StatelessRelay(self), arity_(static_cast<std::size_t>(config.integer("arity"))) {}

  PrincipalSet next_hops(const RelayedStatement& statement, PrincipalId node) const override {
    const std::vector<PrincipalId> places = ring_from(statement.issuer, statement.verifiers);
    const std::size_t first = position_in(places, node) * arity_ + 1;
    PrincipalSet children;
    for (std::size_t child = first; child < std::min(first + arity_, places.size()); ++child) {
      children.insert(places[child]);
    }
    return children;
  }

 private:
  std::size_t arity_;
};

constexpr parley_field fields[] = {
    {"arity", PARLEY_FIELD_INT, 0, "2", 1, 1'024, "Number of children of each node in the tree."},
};

constexpr PluginDescription description =
    with_fields({.kind = PARLEY_KIND_DISSEMINATOR,
                 .name = "tree",
                 .version = PARLEY_VERSION,
                 .maturity = PARLEY_MATURITY_BETA,
                 .fault_model = PARLEY_FAULT_MODEL_ANY,
                 .guarantees = PARLEY_GUARANTEE_RELAYS,
                 .summary = "Relays down a tree of the verifiers, with the issuer at its root."},
                fields);

}  // namespace
}  // namespace parley::tree

PARLEY_EXPORT_PLUGIN(parley::tree::description, parley::DisseminatorFactory,
                     parley::RelayFactory<parley::tree::RelayTree>);
