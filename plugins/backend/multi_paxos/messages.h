// SPDX-License-Identifier: Apache-2.0
//
// What members of multi_paxos tell each other.
#pragma once

#include <vector>

#include "plugins/backend/multi_paxos/ballot.h"
#include "plugins/kit/backend/log_message.h"

namespace parley::multi_paxos {

/// Entries of one message, unless a single one is larger. A slow link delivers nothing else
/// while it carries a message, so it must be small compared with `election_timeout`.
inline constexpr std::size_t message_bytes_max = std::size_t{128} << 10;
inline constexpr std::size_t resigned_max = 16;
/// Of the longest lease, under clocks that drift as far as can be said.
inline constexpr Duration silence_max = 7'201s;

inline constexpr NumberForm as_ballot = as_time_of(ballots);
inline constexpr NumberForm as_ballot_or_none = as_time_or_none_of(ballots);
inline constexpr DurationForm as_silence{silence_max};

struct ResignedForm {
  void write(Writer& out, const std::vector<Ballot>& value) const {
    out.varint(value.size());
    for (const Ballot ballot : value) out.varint(ballot);
  }
  std::vector<Ballot> read(Reader& in) const {
    std::vector<Ballot> value;
    const std::uint64_t count = in.varint();
    if (count > resigned_max) in.fail();
    for (LogicalTimes later = ballots; in.ok() && value.size() < count;) {
      value.push_back(read_time(in, later));
      later.least = value.back() + 1;
    }
    return value;
  }
};

/// "Vote for me in `ballot`: my log ends at `last`." A trial asks who would.
struct AskVote {
  static constexpr StatementType type{1};
  Ballot ballot = 0;
  bool trial = false;
  Position last{};
  std::vector<Ballot> resigned{};  ///< Their leaders gave up lease and office. Ascending.

  bool is_sound() const { return last.time < ballot; }
  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.trial, as_flag);
    field(message.last, PositionForm{ballots});
    field(message.resigned, ResignedForm{});
  }
};

struct Vote {
  static constexpr StatementType type{2};
  Ballot ballot = 0;
  bool trial = false;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.trial, as_flag);
  }
};

/// `ballot` is refused: the issuer promised a later one; or it owes the leader of
/// `held` its silence; or neither, and its log is the better one.
struct Refused {
  static constexpr StatementType type{3};
  Ballot ballot = 0;
  bool trial = false;
  Ballot promised = 0;
  Ballot held = 0;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.trial, as_flag);
    field(message.promised, as_ballot_or_none);
    field(message.held, as_ballot_or_none);
  }
};

/// "Your log, where it agrees with mine at `previous`, goes on with `entries`."
/// Without entries a heartbeat.
struct AcceptEntries {
  static constexpr StatementType type{4};
  Ballot ballot = 0;
  std::uint64_t round = 0;  ///< Of heartbeats, from 1.
  Index previous = 0;
  Ballot previous_time = 0;
  Index commit = 0;
  std::vector<LogEntry> entries{};
  /// How long whoever answers votes for nobody else, for a lease. 0: there is none.
  Duration silence{};

  bool is_sound() const { return can_follow(previous, previous_time, ballot, entries); }
  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.round, as_count_from_1);
    field(message.previous, as_entry_index);
    field(message.previous_time, as_ballot_or_none);
    field(message.commit, as_entry_index);
    field(message.silence, as_silence);
    field(message.entries, EntriesForm{ballots, EntryKind::Members});
  }
};

/// Answers AcceptEntries. `matched`: the logs agree up to `index`. Otherwise they
/// may agree up to `index`, not beyond.
struct Accepted {
  static constexpr StatementType type{5};
  Ballot ballot = 0;
  std::uint64_t round = 0;
  bool matched = false;
  Index index = 0;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.round, as_number);
    field(message.matched, as_flag);
    field(message.index, as_entry_index);
  }
};

/// Everything up to `index` is committed.
struct Committed {
  static constexpr StatementType type{6};
  Ballot ballot = 0;
  Index index = 0;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.index, as_entry_index);
  }
};

/// "Are you done with `ballot`?" `wanted`: a caller of the issuer asks for the lead.
struct AskResign {
  static constexpr StatementType type{7};
  Ballot ballot = 0;
  bool wanted = false;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.wanted, as_flag);
  }
};

/// The owner of `ballot` does not lead in it, and never will; or goes on leading. Who was
/// not asked says so to the member that shall lead next.
struct ResignAnswer {
  static constexpr StatementType type{8};
  Ballot ballot = 0;
  bool resigned = false;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.resigned, as_flag);
  }
};

/// To a follower that lacks entries which are gone.
struct SendPart {
  static constexpr StatementType type{9};
  Ballot ballot = 0;
  std::uint64_t round = 0;
  ImagePart part{};
  Duration silence{};  ///< As of AcceptEntries.

  bool is_sound() const { return part.time <= ballot; }
  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.round, as_count_from_1);
    field(message.silence, as_silence);
    field(message.part, ImagePartForm{ballots});
  }
};

/// Answers SendPart, unless the image is whole: that is Accepted.
struct TookPart {
  static constexpr StatementType type{10};
  Ballot ballot = 0;
  std::uint64_t round = 0;
  PartsTaken taken{};

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.round, as_number);
    field(message.taken, as_parts_taken);
  }
};

/// "What is committed?" A follower asks on behalf of the reads that have arrived so far.
struct AskReadIndex {
  static constexpr StatementType type{13};
  std::uint64_t life = 0;    ///< Differs after each restart of the follower.
  std::uint64_t number = 0;  ///< Counts its requests in that life.

  static void fields(auto& message, auto&& field) {
    field(message.life, as_count_from_1);
    field(message.number, as_count_from_1);
  }
};

/// Answers AskReadIndex. Nothing after `index` was committed when that request was sent.
struct ReadIndex {
  static constexpr StatementType type{14};
  Ballot ballot = 0;
  std::uint64_t life = 0;
  std::uint64_t number = 0;
  Index index = 0;

  static void fields(auto& message, auto&& field) {
    field(message.ballot, as_ballot);
    field(message.life, as_count_from_1);
    field(message.number, as_count_from_1);
    field(message.index, as_entry_index);
  }
};

}  // namespace parley::multi_paxos
