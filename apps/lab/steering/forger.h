// SPDX-License-Identifier: Apache-2.0
//
// Makes up statements of Byzantine members. It has their keys, and the values and signatures of
// every statement that names one of them as a verifier or an auditor. Nodes ignore most random
// statements, so it tries its candidates on a copy of a correct node.
#pragma once

#include <map>
#include <optional>

#include "apps/lab/steering/execution.h"
#include "apps/lang/mommie/held_proofs.h"

namespace parley::steering {

class Forger {
 public:
  /// Both outlive it.
  Forger(Context& context, const Execution& execution);

  /// The same statement in the name of `issuer`, if the Byzantine members know it.
  std::optional<Statement> second(const Statement& original, PrincipalId issuer) const;
  /// A statement that differs a little from one of a Byzantine member.
  std::optional<Statement> vary(const Statement& original);
  /// A statement that makes `victim` fire a transition, or that may count towards a quorum.
  std::optional<Statement> invent(PrincipalId issuer, NodeId victim);

 private:
  bool is_known(const Statement& statement) const;
  void catch_up();
  std::optional<Statement> reassemble(const TypedRecord& record, PrincipalId issuer);
  /// nullopt: a proof in the record lacks signatures.
  std::optional<Statement> sign(TypedRecord record, PrincipalId issuer) const;

  Context& context_;
  const Execution& execution_;
  RecordForger records_;
  mommie::HeldProofs proofs_;
  std::vector<StatementType> proposal_types_;
  std::size_t observed_ = 0;  ///< Messages.
  std::map<std::pair<StatementType, SharedBytes>, PrincipalSet, TaggedBytesOrder> signers_;
};

}  // namespace parley::steering
