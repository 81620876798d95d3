// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/simulated_links.h"

namespace parley {
namespace {

bool uses_tls(const Deployment& file) {
  return std::ranges::contains(file.links, LinkKind::Tls, &LinkRule::kind);
}

}  // namespace

Endpoint::Endpoint(const ClusterTables& cluster, DeploymentVersion version, PrincipalId self,
                   bool may_change)
    : cluster_(cluster),
      version_(std::move(version)),
      live_(may_change ? std::make_unique<LiveTables>(*version_.tables) : nullptr),
      self_(self),
      greeter_(tables(), version_.keys->of(self), self, 1) {
  resolve();
}

void Endpoint::follow(const DeploymentVersion& next) {
  version_ = next;
  live_->follow(next.tables);
  greeter_.reload(next.reload_of(self_));
  resolve();
}

void Endpoint::resolve() {
  nodes_.clear();
  for (std::uint32_t i = 0; i < tables().deployment.principals.size(); ++i)
    nodes_.push_back(node_named(cluster_, tables().deployment, PrincipalId{i}));
}

std::optional<PrincipalId> Endpoint::principal_at(PrincipalId node) const {
  for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i] == node && !tables().deployment.principals[i].removed) return PrincipalId{i};
  }
  return std::nullopt;
}

PrincipalId node_named(const ClusterTables& cluster, const Deployment& file,
                       PrincipalId principal) {
  const std::string_view name = base_name(file.principals[principal.value].name);
  if (principal.value < cluster.nodes_count() && cluster.name_of(principal) == name)
    return principal;
  PrincipalId node{cluster.nodes_count() - 1};
  while (cluster.name_of(node) != name) {
    PARLEY_ASSERT(node.value > 0);
    --node.value;
  }
  return node;
}

Result<Greetings> exchange_hellos(Endpoint& dialler, Endpoint& acceptor,
                                  PrincipalId acceptor_node) {
  constexpr std::uint64_t dialler_nonce = 1;
  constexpr std::uint64_t acceptor_nonce = 2;
  const std::optional<PrincipalId> wanted = dialler.principal_at(acceptor_node);
  if (!wanted) return Error{ErrorCode::BadSource, "it has no address for this node"};
  if (const Deployment& file = acceptor.tables().deployment;
      file.principals.size() == 1 && !uses_tls(file) && uses_tls(dialler.tables().deployment)) {
    acceptor.greeter().note_doubtful_call();
    return Error{ErrorCode::BadSource, "it uses TLS, but this node has no certificate"};
  }
  const Bytes dials = dialler.greeter().hello(HelloKind::Dials, *wanted, dialler_nonce, 0);
  if (const auto welcome = acceptor.greeter().read(dials); !welcome) return welcome.error();
  const Bytes answers =
      acceptor.greeter().hello(HelloKind::Answers, dialler.self(), acceptor_nonce, dialler_nonce);
  const Result<SealedHello> answer = dialler.greeter().read(answers);
  if (!answer) return Error{ErrorCode::BadSource, "it has refused this node's answer"};
  const Bytes confirms =
      dialler.greeter().hello(HelloKind::Confirms, *wanted, dialler_nonce, acceptor_nonce);
  const Result<SealedHello> confirmation = acceptor.greeter().read(confirms);
  if (!dialler.greeter().proves(*answer, HelloKind::Answers, dialler_nonce) ||
      !acceptor.greeter().proves(*confirmation, HelloKind::Confirms, acceptor_nonce))
    return Error{ErrorCode::BadSource, "hello: its evidence is wrong"};
  return Greetings{to_bytes(confirmation->hello.extensions), to_bytes(answer->hello.extensions)};
}

}  // namespace parley
