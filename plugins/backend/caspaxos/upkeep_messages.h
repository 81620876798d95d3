// SPDX-License-Identifier: Apache-2.0
//
// The statements of caspaxos that concern many registers: batches, views, listings and removals.
// Release 0.2.0 drops them as malformed.
#pragma once

#include "core/api/reconfigure.h"
#include "plugins/backend/caspaxos/messages.h"
#include "plugins/kit/backend/partitions.h"

namespace parley::caspaxos {

/// Statements of messages.h, each as its type and its record.
inline constexpr StatementType type_batch{11};

/// The register in which the members of one era agree on the View of the next.
inline constexpr std::string_view view_partition = "\xFF.caspaxos.view";

inline constexpr NumberForm as_era{.most = era_max};
inline constexpr OptionalForm as_bound{as_partition};
inline constexpr MessageForm<Residue> as_residue;

struct SharedMembershipForm {
  void write(Writer& out, const SharedMembership& value) const {
    out.bytes(encode_reconfiguration(*value));
  }
  SharedMembership read(Reader& in) const {
    const std::optional<Membership> membership = decode_reconfiguration(in.bytes());
    if (!membership) in.fail();
    return std::make_shared<const Membership>(membership.value_or(Membership{}));
  }
};

/// The members of one era.
struct View {
  Era era = 0;
  SharedMembership membership{};
  std::map<std::uint64_t, Era> joined{};  ///< By principal, the last era that added it.

  bool follows(const View& other) const {
    return era > other.era && membership->epoch > other.membership->epoch;
  }
  static void fields(auto& view, auto&& field) {
    field(view.era, as_era);
    field(view.membership, SharedMembershipForm{});
    field(view.joined, SortedMapForm<NumberForm, NumberForm>{});
  }
};

/// Sent periodically, and whenever two nodes find that they are in different eras.
struct Gossip {
  static constexpr StatementType type{12};
  View view;
  Residue residue;
  std::optional<std::uint64_t> digest;  ///< Of the issuer's votes, if it votes.
  Era rewritten = 0;                    ///< As Floors::rewritten.

  bool is_sound() const { return rewritten <= view.era; }
  static void fields(auto& message, auto&& field) {
    field(message.view, MessageForm<View>{});
    field(message.residue, as_residue);
    field(message.digest, OptionalForm{as_number});
    field(message.rewritten, as_era);
  }
};

/// The ballots of some registers' votes.
using Ballots = std::map<Partition, Ballot>;
inline constexpr SortedMapForm<PartitionForm, NumberForm> as_ballots{as_partition, as_ballot};

/// Asks for the votes in a range of registers. A missing bound is open.
struct List {
  static constexpr StatementType type{13};
  std::uint64_t id = 0;
  Era era = 0;
  bool is_probe = false;  ///< No votes are wanted.
  bool recovers = false;
  Ballot floor = 0;  ///< The recipient first promises to refuse all ballots up to this one.
  std::optional<Partition> after{};
  std::optional<Partition> until{};
  Ballots held{};  ///< By the issuer, which needs the values of later votes only.

  bool is_sound() const { return era_of(floor) <= era; }
  static void fields(auto& message, auto&& field) {
    field(message.id, as_number);
    field(message.era, as_era);
    field(message.is_probe, as_flag);
    field(message.recovers, as_flag);
    field(message.floor, as_ballot_or_none);
    field(message.after, as_bound);
    field(message.until, as_bound);
    field(message.held, as_ballots);
  }
};

struct ListedVote {
  Ballot ballot = 0;
  bool is_committed = false;
  bool is_copy = false;  ///< As for type_promise_of_copy.
  bool is_busy = false;  ///< The issuer is proposing on this register.
  std::optional<SharedBytes> value{};

  static void fields(auto& vote, auto&& field) {
    field(vote.ballot, as_ballot);
    for (auto* flag : {&vote.is_committed, &vote.is_copy, &vote.is_busy}) field(*flag, as_flag);
    field(vote.value, OptionalForm{as_value});
  }
};
using ListedVotes = std::map<Partition, ListedVote>;

struct Listing {
  static constexpr StatementType type{14};
  std::uint64_t id = 0;
  ListedVotes votes{};
  std::optional<Partition> until{};  ///< Before the end of the range if the page is full.
  // The rest is for a node that recovers.
  std::uint64_t episode = 0;  ///< Of the issuer's own recovery; 0: none.
  bool is_lost = false;       ///< The issuer has lost more than its last append.
  Ballot highest = 0;
  Ballot removed = 0;
  PrincipalSet joining{};  ///< The node that a proposed View would add.
  Residue residue{};

  static void fields(auto& message, auto&& field) {
    field(message.id, as_number);
    field(message.votes, SortedMapForm<PartitionForm, MessageForm<ListedVote>>{});
    field(message.until, as_bound);
    field(message.episode, as_number);
    field(message.is_lost, as_flag);
    field(message.highest, as_ballot_or_none);
    field(message.removed, as_ballot_or_none);
    field(message.joining, as_principals);
    field(message.residue, as_residue);
  }
};

template <std::uint16_t number>
struct RemovalStep {
  static constexpr StatementType type{number};
  std::uint64_t id = 0;
  Era era = 0;
  Ballots tombstones{};
  Residue residue{};  ///< Only in Retire.

  static void fields(auto& message, auto&& field) {
    field(message.id, as_number);
    field(message.era, as_era);
    field(message.tombstones, as_ballots);
    field(message.residue, as_residue);
  }
};
/// Asks a member to store the residue, and to report which of the tombstones it holds.
using Retire = RemovalStep<15>;
using Retired = RemovalStep<16>;
/// All members have reported these tombstones.
using Remove = RemovalStep<17>;

}  // namespace parley::caspaxos
