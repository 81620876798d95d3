// SPDX-License-Identifier: Apache-2.0
//
// What a node remembers about the logs that the recovery guard does not cover: how far its peers'
// logs have come, and how much of its own each later start has found. It is in the file `logs.seen`
// and in every hello, so both ends of a link can tell whether either has lost a log.
#pragma once

#include <map>
#include <vector>

#include "apps/control/file_path.h"
#include "apps/control/revision/field_codec.h"

namespace parley {

using LogLengths = std::map<InstanceId, std::uint64_t>;

/// A node's statement that so many records of a log were durable during one of its starts.
struct LogMark {
  std::uint64_t directory = 0;
  std::uint64_t start = 0;
  std::uint64_t token = 0;
  std::uint64_t records = 0;
  friend bool operator==(const LogMark&, const LogMark&) = default;
};

struct ReportedStart {
  std::uint64_t token = 0;  ///< Random.
  /// The shortest logs that any later start has found, and the peaks of LogWitness::may_shrink.
  LogLengths kept{};
};

struct WitnessRecord {
  std::uint64_t directory = 0;          ///< Random.
  std::uint64_t first_start = 0;        ///< The number of the first of `starts`.
  std::vector<ReportedStart> starts{};  ///< The latest in which the node has sent marks.
  std::map<InstanceId, std::map<PrincipalId, LogMark>> peers{};
  /// As ReportedStart::kept, for the time before `directory` was drawn.
  LogLengths inherited{};
  /// The node has made up for a loss of these logs, so marks from that time are void.
  std::vector<InstanceId> rejoined{};

  /// An empty record if the file is missing or damaged.
  static WitnessRecord read(const FilePath& folder);
  Status write(const FilePath& folder) const;

  /// Null if the peer has sent none.
  const LogMark* mark_of(InstanceId log, PrincipalId peer) const;
  /// Whether this node lacks records for which it has sent the mark.
  bool falls_short_of(InstanceId log, const LogMark& mark) const;
  /// The start with this token has found so many records.
  void on_found(InstanceId log, std::uint64_t records, std::uint64_t own_token);
  void forget(InstanceId log);
  void add_start(std::uint64_t token);
};

auto fields_of(revision::MaybeConst<LogMark> auto& m) {
  return std::tie(m.directory, m.start, m.token, m.records);
}

auto fields_of(revision::MaybeConst<ReportedStart> auto& s) {
  return std::tie(s.token, s.kept);
}

auto fields_of(revision::MaybeConst<WitnessRecord> auto& r) {
  return std::tie(r.directory, r.first_start, r.starts, r.peers, r.inherited, r.rejoined);
}

}  // namespace parley
