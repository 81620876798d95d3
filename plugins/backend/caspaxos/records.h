// SPDX-License-Identifier: Apache-2.0
//
// What a member of caspaxos keeps on disk: a log of records, each about one
// register, of which the latest promise and the latest vote count. A snapshot is
// the same records again, one or two a register.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "core/api/object.h"
#include "plugins/backend/caspaxos/upkeep_messages.h"

namespace parley::caspaxos {

/// The register promised `promised`, to this member or to another.
struct PromiseRecord {
  Partition partition;
  Ballot promised = 0;

  static void fields(auto& record, auto&& field) {
    field(record.partition, as_partition);
    field(record.promised, as_ballot);
  }
};

/// The register accepted a value, and promised `promised` with that.
struct VoteRecord {
  Partition partition;
  Ballot promised = 0;
  Vote vote{};

  bool is_sound() const {
    return vote.ballot <= promised || mutated(Mutation::AcceptsBelowPromise);
  }
  static void fields(auto& record, auto&& field) {
    field(record.partition, as_partition);
    field(record.promised, as_ballot);
    field(record.vote, as_vote);
  }
};

/// Branches below `limit` may have been opened.
struct BranchRecord {
  Branch limit = 0;

  static void fields(auto& record, auto&& field) { field(record.limit, as_number); }
};

/// The register holds a vote that was copied from another member.
struct CopyRecord {
  VoteRecord copy;
  bool is_committed = false;

  static void fields(auto& record, auto&& field) {
    field(record.copy, MessageForm<VoteRecord>{});
    field(record.is_committed, as_flag);
  }
};

struct RemovalRecord {
  Ballots tombstones;

  static void fields(auto& record, auto&& field) { field(record.tombstones, as_ballots); }
};

/// What holds for all registers. No field ever decreases.
struct Floors {
  Ballot all = 0;      ///< Ballots up to this one are refused.
  Ballot absent = 0;   ///< Likewise for registers without a promise, which may have been removed.
  Ballot removed = 0;  ///< The latest ballot of a removed tombstone.
  Residue residue{};
  Era rewritten = 0;  ///< The latest era in which every register is known to be committed.

  friend bool operator==(const Floors&, const Floors&) = default;
  static void fields(auto& record, auto&& field) {
    for (auto* ballot : {&record.all, &record.absent, &record.removed})
      field(*ballot, as_ballot_or_none);
    field(record.residue, as_residue);
    field(record.rewritten, as_era);
  }
};

using Record =
    std::variant<PromiseRecord, VoteRecord, BranchRecord, CopyRecord, RemovalRecord, Floors, View>;

using parley::encode;
SharedBytes encode(const Record& record);
/// Total; refuses bytes left over.
std::optional<Record> decode_record(ByteView bytes);

/// A part of a snapshot: records, each with its length.
std::optional<std::vector<Record>> decode_chunk(ByteView bytes);

}  // namespace parley::caspaxos
