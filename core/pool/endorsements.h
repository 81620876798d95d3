// SPDX-License-Identifier: Apache-2.0
//
// The signatures behind a role's proofs. A proof may outlive its statements, in a variable or
// inside another statement, so signatures are kept apart from the pool and collected as garbage.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/certificate.h"
#include "core/api/role.h"
#include "core/pool/known.h"
#include "core/pool/log_items.h"

namespace parley {

struct NeededCertificate {
  const Certificate* certificate;
  bool is_proof;  ///< Otherwise only its audience may learn from it.
};

/// The certificates that the statement's proofs and relayed references call for, out of those that
/// came with it. Nullopt if the record is malformed, or the signers of a proof are not enough.
std::optional<std::vector<NeededCertificate>> needed_certificates(
    const Role& role, StatementType type, ByteView record, std::span<const Certificate> attached);

class Endorsements {
 public:
  /// Keeps it, unless this issuer's endorsement of the record is here already.
  void add(StatementType type, ByteView record, const Endorsement& endorsement);
  /// The same for one that the log has.
  void restore(const Endorsed& item, ByteView log_record);

  /// The log now has this record, so it needs its endorsements too, including later ones.
  void make_durable(StatementType type, const SharedBytes& record);
  /// The same for the fact and for the proofs in it.
  void make_durable(const Role& role, const RoleTables& tables, const Fact& fact);
  /// The same for every record that occurs in these bytes.
  void make_durable_within(ByteView bytes);
  /// A snapshot or the recovered log has all endorsements.
  void mark_all_logged();

  /// What has to be sent with the statement: for each proof, no more signers than it needs.
  /// Nullopt if the evidence of a proof is missing.
  std::optional<Certificates> certify(const Role& role, PrincipalId self,
                                      const NewStatement& statement) const;

  /// Whether enough was added since the last collection to pay for another.
  bool is_collection_due() const { return added_bytes_ > kept_bytes_ + collect_after; }
  /// Discards what neither a known statement nor a variable refers to.
  void collect(const Role& role, const Known& known, const RoleTables& tables);

  /// Appends a log item for each endorsement that the log needs and lacks.
  void write_new(Bytes& log_record);
  /// Writes a log item for each endorsement.
  void write_all(Writer& out) const;
  std::size_t size() const { return by_record_.size(); }
  /// Null if there are none.
  const std::map<PrincipalId, Endorsement>* signers_of(const HeldProof& proof) const {
    const auto found = by_record_.find(Key{proof.type, proof.record});
    return found == by_record_.end() ? nullptr : &found->second.signers;
  }

 private:
  static constexpr std::size_t collect_after = std::size_t{256} << 10;
  using Key = std::pair<StatementType, SharedBytes>;
  struct Entry {
    std::map<PrincipalId, Endorsement> signers;
    bool durable = false;
  };
  using Entries = std::map<Key, Entry, TaggedBytesOrder>;

  Entries::value_type& entry(StatementType type, ByteView record);

  Entries by_record_;
  std::vector<std::pair<Key, PrincipalId>> unlogged_;
  std::size_t added_bytes_ = 0;
  std::size_t kept_bytes_ = 0;
};

}  // namespace parley
