// SPDX-License-Identifier: Apache-2.0
//
// What a member still knows of a log in which some records were lost: a prefix, and runs of entries
// after each gap. Another member's log supplies what lies before a run. Once the last run is
// joined, the member has every entry that it ever acknowledged (Alagappan et al., FAST 2018).
//
// All of this is in memory. The damaged records stay on disk until the member replaces them.
#pragma once

#include <deque>

#include "plugins/backend/multi_paxos/recovery_messages.h"
#include "plugins/kit/backend/log_replica.h"

namespace parley::multi_paxos {

class DamagedLog {
 public:
  /// Whether a record is empty, which stands for a lost one.
  static bool has_gaps(const Recovered& recovered);
  /// What `source` can send to a member with these runs: its state, and the entries that lead to
  /// the latest run which it can join. Empty if it can join none.
  static SharedBytes make_offer(const LogReplica& source, const std::vector<RunStart>& runs);

  /// `initial` outlives it.
  DamagedLog(const Object& initial, const Recovered& recovered, SharedMembership founders);

  /// The log as far as it has no gap.
  const LogReplica& prefix() const { return *prefix_; }
  /// The runs that are not joined yet; the latest ones if there are many.
  std::vector<RunStart> runs() const;
  /// Whether the prefix covers all that the member had.
  bool is_whole() const { return has_end_ && runs_.empty(); }
  const Bytes& facts() const { return facts_; }            ///< The latest that could be read.
  Ballot latest_ballot() const { return latest_ballot_; }  ///< Of any entry.
  LogIndex last_record() const { return last_record_; }

  /// Continues from another member's offer. Returns false if it is malformed or joins no run.
  bool take_offer(ByteView offer);
  void encode(StateWriter& out) const;

 private:
  /// Entries that were in the log together.
  struct Run {
    Index first = 1;
    std::vector<LogEntry> entries{};
    Index commit = 0;  ///< The member knew that log to be committed up to here.

    Index last() const { return first + entries.size() - 1; }
    RunStart start() const {
      return {first, entries.empty() ? 0 : entries.front().time, commit + 1 >= first};
    }
  };

  LogReplica make_replica(const Recovered& image) const;
  void add_change(ChangeRecord record);
  void add_committed_end(Index last);
  bool join_next_run(LogReplica& replica);

  const Object& initial_;
  SharedMembership founders_;
  std::optional<LogReplica> prefix_;
  std::deque<Run> runs_;
  bool has_end_ = false;  ///< No record was lost after the last run.
  Bytes facts_;
  Ballot latest_ballot_ = 0;
  LogIndex last_record_{};
};

}  // namespace parley::multi_paxos
