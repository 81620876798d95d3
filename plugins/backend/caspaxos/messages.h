// SPDX-License-Identifier: Apache-2.0
//
// What members of caspaxos tell each other, each about one register.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/api/message.h"
#include "core/base/ids.h"
#include "plugins/backend/caspaxos/ballot.h"

namespace parley::caspaxos {

inline constexpr std::size_t partition_size_max = std::size_t{128} << 10;
inline constexpr std::size_t method_size_max = std::size_t{1} << 20;
inline constexpr std::size_t state_size_max = std::size_t{4} << 20;
/// As many methods may depend on each other before one is known to be committed.
inline constexpr std::size_t tail_count_max = 64;
inline constexpr std::size_t value_size_max = std::size_t{12} << 20;

/// Object::partition, as bytes; the key of a register.
using Partition = std::string;

struct PartitionForm {
  void write(Writer& out, const Partition& value) const { out.text(value); }
  Partition read(Reader& in) const {
    const std::string_view partition = in.text();
    if (partition.size() > partition_size_max) in.fail();
    return in.ok() ? Partition{partition} : Partition{};
  }
};
inline constexpr PartitionForm as_partition;

struct TailForm {
  void write(Writer& out, const std::vector<SharedBytes>& value) const {
    out.varint(value.size());
    for (const SharedBytes& method : value) out.bytes(method);
  }
  std::vector<SharedBytes> read(Reader& in) const {
    constexpr BytesForm as_method{method_size_max};
    std::vector<SharedBytes> value;
    const std::uint64_t methods = in.varint();
    if (methods == 0 || methods > tail_count_max) in.fail();
    while (in.ok() && value.size() < methods) value.push_back(as_method.read(in));
    return value;
  }
};

/// What a register holds: the object's part, and how it came to be, as far as it
/// takes to decide every method: those after the last that was known committed.
struct Value {
  std::uint64_t count = 0;          ///< Methods that led here: the position of the last one.
  SharedBytes state{};              ///< Object::snapshot.
  std::vector<SharedBytes> tail{};  ///< The last methods; the first is count - size + 1.

  bool is_sound() const { return tail.size() <= count; }
  static void fields(auto& value, auto&& field) {
    field(value.count, NumberForm{.most = ballot_max});
    field(value.state, BytesForm{state_size_max});
    field(value.tail, TailForm{});
  }
};

/// An encoded Value.
struct ValueForm {
  void write(Writer& out, const SharedBytes& value) const { out.bytes(value); }
  SharedBytes read(Reader& in) const {
    SharedBytes value = BytesForm{value_size_max}.read(in);
    if (in.ok() && !decode<Value>(value)) in.fail();
    return value;
  }
};
inline constexpr ValueForm as_value;

/// A value, encoded, with the ballot in which it was accepted.
struct Vote {
  Ballot ballot = 0;
  SharedBytes value{};
  friend bool operator==(const Vote&, const Vote&) = default;

  static void fields(auto& vote, auto&& field) {
    field(vote.ballot, as_ballot);
    field(vote.value, as_value);
  }
};
inline constexpr MessageForm<Vote> as_vote;

inline constexpr VoteOrNoneForm<Vote> as_vote_or_none;

/// Phase 1: "promise me not to accept below `ballot`".
struct Prepare {
  static constexpr StatementType type{1};
  Partition partition;
  Ballot ballot;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
  }
};

struct Promise {
  static constexpr StatementType type{2};
  Partition partition;
  Ballot ballot;
  std::optional<Vote> accepted;  ///< The issuer's latest vote.
  bool decided = false;          ///< The issuer knows that it is committed.

  bool is_sound() const { return accepted ? accepted->ballot < ballot : !decided; }
  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
    field(message.accepted, as_vote_or_none);
    field(message.decided, as_flag);
  }
};

/// A Promise whose vote the issuer copied during a recovery. The issuer may never have cast that
/// vote, so it is no evidence of a commit.
inline constexpr StatementType type_promise_of_copy{10};

/// Phase 2: "accept `value` in `ballot`, and promise me `next`".
struct Accept {
  static constexpr StatementType type{3};
  Partition partition;
  Ballot ballot;
  Ballot next = 0;       ///< 0: no promise is asked for.
  Ballot committed = 0;  ///< What was accepted in it is committed. 0: says nothing.
  SharedBytes value{};

  bool is_sound() const { return (next == 0 || next > ballot) && committed < ballot; }
  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
    field(message.next, as_ballot_or_none);
    field(message.committed, as_ballot_or_none);
    field(message.value, as_value);
  }
};

/// Also a promise of the Accept's `next`.
struct Accepted {
  static constexpr StatementType type{4};
  Partition partition;
  Ballot ballot;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
  }
};

/// `ballot` is refused: the issuer promised `promised`, which is later.
struct Refused {
  static constexpr StatementType type{5};
  Partition partition;
  Ballot ballot;
  Ballot promised;

  bool is_sound() const { return promised > ballot; }
  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
    field(message.promised, as_ballot);
  }
};

/// To members: what was accepted in `ballot` is committed.
struct Committed {
  static constexpr StatementType type{6};
  Partition partition;
  Ballot ballot;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
  }
};

/// To learners, who accepted nothing: this is committed.
struct Learn {
  static constexpr StatementType type{7};
  Partition partition;
  Vote vote;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.vote, as_vote);
  }
};

/// For a push that changes nothing: "confirm that you have promised nothing later
/// than `ballot`". A ballot may be confirmed many times, so each time has a number.
struct Confirm {
  static constexpr StatementType type{8};
  Partition partition;
  Ballot ballot;
  std::uint64_t round;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
    field(message.round, as_number);
  }
};

struct Confirmed {
  static constexpr StatementType type{9};
  Partition partition;
  Ballot ballot;
  std::uint64_t round;

  static void fields(auto& message, auto&& field) {
    field(message.partition, as_partition);
    field(message.ballot, as_ballot);
    field(message.round, as_number);
  }
};

}  // namespace parley::caspaxos
