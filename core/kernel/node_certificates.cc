// SPDX-License-Identifier: Apache-2.0
//
// Adds a node's own signatures to the certificates that it publishes. A machine knows its own
// statements without a signature, so it leaves those endorsements empty.
#include <algorithm>

#include "core/kernel/certificates.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/node_state.h"

namespace parley {
namespace {

/// Null if the certificate lacks no signature.
Endorsement* unsigned_endorsement(Certificate& certificate) {
  const auto found = std::ranges::find_if(
      certificate.endorsements, [](const Endorsement& one) { return one.evidence.empty(); });
  return found == certificate.endorsements.end() ? nullptr : &*found;
}

/// Its only verifier is its issuer, so nobody can deliver it as a frame of its own.
SharedBytes endorsed_body(InstanceId instance, const Certificate& certificate,
                          const Endorsement& own, std::uint8_t mechanism) {
  return encode_body({.instance = instance,
                      .type = certificate.type,
                      .issuer = own.issuer,
                      .verifiers = {own.issuer},
                      .auditors = own.audience,
                      .record = certificate.record},
                     {.mechanism = mechanism});
}

/// Whether every verifier of the statement has a rule by which it can check this signer.
bool is_verifiable(const Tables& tables, const Statement& statement, StatementType type,
                   PrincipalId signer) {
  const auto route_to = [&](PrincipalId node) {
    return tables.authentication(signer, node, statement.instance, true, type);
  };
  const std::vector<PrincipalId> verifiers = statement.verifiers.members();
  const AuthenticationRoute* used =
      route_to(signer == statement.issuer ? verifiers.front() : statement.issuer);
  return used != nullptr && std::ranges::all_of(verifiers, [&](PrincipalId verifier) {
           const AuthenticationRoute* route = verifier == signer ? used : route_to(verifier);
           return route != nullptr && std::ranges::contains(route->accepts, used->seals);
         });
}

/// A deployment need not cover the signatures that go with plain references. One that a verifier
/// cannot check would make it reject the whole statement.
void drop_unverifiable(const Tables& tables, Publication& publication) {
  for (Certificate& certificate : publication.certificates) {
    std::erase_if(certificate.endorsements, [&](const Endorsement& one) {
      return !is_verifiable(tables, publication.statement, certificate.type, one.issuer);
    });
  }
  std::erase_if(publication.certificates,
                [](const Certificate& certificate) { return certificate.endorsements.empty(); });
}

}  // namespace

bool Node::State::complete_certificates(PublicationKey key, Publication& publication) {
  drop_unverifiable(*tables, publication);
  const PrincipalId verifier = publication.statement.verifiers.members().front();
  bool complete = true;
  for (Certificate& certificate : publication.certificates) {
    Endorsement* own = unsigned_endorsement(certificate);
    if (own == nullptr) continue;
    PARLEY_ASSERT(own->issuer == self);
    const auto mechanism = sealer->mechanism_for(verifier, key.instance, true, certificate.type);
    if (!mechanism) {
      note(kernel_notes::no_route, {verifier.value});
      return false;
    }
    const SharedBytes body = endorsed_body(key.instance, certificate, *own, *mechanism);
    const PrincipalSet& hosts = hosted(key.instance)->route->hosts;
    if (const std::optional<SharedBytes> seal = sealer->seal(*mechanism, body, hosts)) {
      own->evidence = endorsement_of(body, *seal);
    } else {
      ask_machine_part(*mechanism, body, hosts, key);
      complete = false;
    }
  }
  if (complete) {
    publication.attachment =
        encode_certificates(publication.certificates, publication.statement.record);
  }
  return complete;
}

void Node::State::endorsement_ready(PublicationKey key, const AwaitedEvidence& ready,
                                    ByteView seal) {
  bool complete = true;
  bool changed = false;
  for (Certificate& certificate : dissemination.find(key)->certificates) {
    Endorsement* own = unsigned_endorsement(certificate);
    if (own == nullptr) continue;
    if (endorsed_body(key.instance, certificate, *own, ready.mechanism) == ready.body) {
      own->evidence = endorsement_of(ready.body, seal);
      changed = true;
    } else {
      complete = false;
    }
  }
  if (changed && complete) begin(key);
}

}  // namespace parley
