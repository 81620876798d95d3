// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/stored_proofs.h"

#include <utility>

#include "apps/host/node/hosted_role.h"
#include "apps/host/os/log.h"
#include "core/base/digest.h"
#include "core/kernel/certificates.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

constexpr Duration proof_poll_interval = 500ms;
constexpr Duration settled_proof_poll_interval = 30s;

/// Without this node's own signatures, which it recreates whenever it sends a proof.
Certificates certificates_held_by(const RoleMachine& machine) {
  std::vector<HeldProof> proofs;
  machine.role().proofs_in_variables(proofs);
  Certificates certificates;
  for (const HeldProof& proof : proofs) {
    const auto* signers = machine.endorsements().signers_of(proof);
    if (signers == nullptr || proof.proof == HeldProof::reference) continue;
    Certificate& certificate = certificates.emplace_back(Certificate{proof.type, proof.record});
    for (const auto& [issuer, endorsement] : *signers) {
      if (!endorsement.evidence.empty()) certificate.endorsements.push_back(endorsement);
    }
  }
  return certificates;
}

}  // namespace

StoredProofs::StoredProofs(EventLoop& loop, const Node& node)
    : node_(node),
      timer_(loop, [this] { refresh(); }),
      keys_(read_proof_keys(node.tables().deployment, node.self())) {
  refresh();
}

void StoredProofs::on_keys() {
  signers_.clear();
  refresh();
}

void StoredProofs::find_signers(InstanceId instance, Certificates certificates,
                                Signers& found) const {
  const Tables& tables = node_.tables();
  const PrincipalSet peers = tables.instance(instance)->hosts - PrincipalSet{node_.self()};
  if (peers.empty()) return;
  FrameView frame;  // As if a peer had sent the certificates.
  frame.instance = instance;
  frame.issuer = peers.members().front();
  Bytes scratch;
  const auto identify = [&](const AuthenticationRoute& route, const Sealer::Claim& claim,
                            SharedBytes* evidence) {
    const auto [signer, is_new] = found.try_emplace(fingerprint(*evidence));
    if (!is_new) return true;
    if (const auto known = signers_.find(signer->first); known != signers_.end()) {
      signer->second = known->second;
    } else if (const auto verified = node_.sealer()->verify(route, claim, scratch)) {
      const Mechanism& mechanism = tables.mechanisms[verified->mechanism];
      if (mechanism.factory->key_material() == KeyMaterial::None) return true;
      signer->second = Signer{
          {mechanism.name, verified->epoch},
          verified->mechanism == route.seals && verified->epoch == tables.deployment.key_epoch};
    }
    return true;
  };
  // One at a time, because the walk ends at a signature that no rule covers.
  for (Certificate& certificate : certificates) {
    Certificates one{std::move(certificate)};
    all_endorsements(frame, one, tables, node_.self(), identify);
  }
}

void StoredProofs::refresh() {
  const Deployment& deployment = node_.tables().deployment;
  Signers found;
  std::set<ProofKey> keys;
  bool has_roles = false;
  for (const InstanceRoute& route : node_.tables().instances) {
    const RoleMachine* machine = role_machine_of(node_.machine(route.id));
    if (machine == nullptr || !route.hosts.contains(node_.self()) ||
        deployment.non_repudiation.empty())
      continue;
    if (node_.suspension(route.id)) {  // Its proofs may be on disk only.
      keys = keys_;
      continue;
    }
    has_roles = true;
    find_signers(route.id, certificates_held_by(*machine), found);
  }
  signers_ = std::move(found);
  is_settled_ = !has_roles || !signers_.empty();
  for (const auto& [evidence, signer] : signers_) {
    if (signer) keys.insert(signer->key);
    if (signer && !signer->is_current) is_settled_ = false;
  }
  if (has_roles)
    timer_.start_after(is_settled_ ? settled_proof_poll_interval : proof_poll_interval);
  keys_ = std::move(keys);
  // The file may be damaged, or its last write may have failed.
  if (keys_ == read_proof_keys(deployment, node_.self())) return;
  if (const Status written = write_proof_keys(deployment, node_.self(), keys_); !written) {
    log_warning(deployment.principals[node_.self().value].name, written.error().message);
  }
}

void StoredProofs::add_metrics(MetricsText& out) {
  if (!is_settled_) refresh();
  for (const ProofKey& key : keys_) {
    out.gauge("parley_proof_keys_info", "The keys that signed the proofs which the node stores.",
              {{"mechanism", key.mechanism}, {"epoch", std::to_string(key.epoch)}}, 1);
  }
}

}  // namespace parley
