// SPDX-License-Identifier: Apache-2.0
//
// A backend that is only a replicated log (docs/plugins/backend.md). The plugin elects a leader,
// copies the leader's entries to the other nodes, and says which are committed. Parley stores the
// log, detects failures, and supplies calls, reads, snapshots and their transfer.
//
// Entries are numbered from 1, and keep the term of the leader that proposed them. The plugin must
// guarantee what Raft does:
//
//   1. At most one node leads in a term, also across crashes.
//   2. Two logs that have the same term at an index are equal up to that index.
//   3. A committed entry is in the log of every leader of a later term.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/api/backend.h"
#include "core/api/node_delays.h"
#include "core/api/plugin.h"

namespace parley {

/// For the plugin's description. Add PARLEY_GUARANTEE_RECONFIGURES if every quorum is a majority
/// of LogHost::members. Without it, Parley changes the members by copying the state.
inline constexpr std::uint64_t log_backend_guarantees =
    PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG | guarantee_takes_delay_reports;

/// One node's log, and its way to the other nodes. It is valid during one call of a LogProtocol,
/// and what it returns is valid until the next change.
///
/// The changes of one call become durable together. Messages and commits take effect only when
/// those changes and all earlier ones are durable, so a node can vote and answer in one call. The
/// one exception is stated at LogProtocol::propose.
///
/// If a call breaks a precondition, Parley ignores the rest of that call and reports the rule.
class LogHost {
 public:
  virtual PrincipalId self() const = 0;
  /// The nodes that vote, as of the last entry of this log, whether that is committed or not.
  /// Parley adds or removes one at a time, and never removes the leader.
  virtual const PrincipalSet& members() const = 0;
  /// The other nodes to which a leader copies its log. They include learners, which do not vote.
  virtual const PrincipalSet& followers() const = 0;

  /// compacted <= committed <= last. The entries up to `compacted` have been discarded. Between two
  /// calls, Parley may discard more, or replace the log with a fetched state.
  virtual std::uint64_t compacted() const = 0;
  virtual std::uint64_t committed() const = 0;
  virtual std::uint64_t last() const = 0;
  /// 0 for index 0, and unless compacted <= index <= last.
  virtual std::uint64_t term(std::uint64_t index) const = 0;
  /// At most 16 MiB. Empty unless compacted < index <= last.
  virtual ByteView entry(std::uint64_t index) const = 0;
  /// The bytes of the latest `save`; empty before the first.
  virtual ByteView saved() const = 0;

  /// Precondition: this node does not lead, and term >= max(1, term(last)).
  virtual void append(std::uint64_t term, ByteView entry) = 0;
  /// Removes the entries after `index`. Precondition: this node does not lead, index >= committed.
  virtual void truncate(std::uint64_t index) = 0;
  /// Stores what must survive a crash besides the log, such as a term and a vote.
  /// Precondition: at most 64 KiB.
  virtual void save(ByteView state) = 0;

  /// The message may be lost, delayed, repeated or overtaken.
  /// Precondition: it has at most 32 MiB, and `to` is another host of the object.
  virtual void send(PrincipalId to, SharedBytes message) = 0;
  /// The entries up to `index` are committed. An index below `committed` changes nothing.
  /// Precondition: index <= last.
  virtual void commit(std::uint64_t index) = 0;
  /// This node has won an election. Parley then proposes an empty entry of this term.
  /// Precondition: term > term(last).
  virtual void lead(std::uint64_t term) = 0;
  /// This node does not lead, and `leader` does if it is known. It may be repeated.
  virtual void follow(std::optional<PrincipalId> leader) = 0;
  /// This node lacks entries up to `index`, which the leader has discarded. Parley fetches a peer's
  /// state, and then advances `compacted` at least that far. It may be repeated.
  virtual void fetch_state(std::uint64_t index) = 0;
  /// Counts an event that the plugin's description declares.
  virtual void note(Note note) = 0;

 protected:
  ~LogHost() = default;
};

/// The consensus protocol on one node. Like a Machine, it has no clock, entropy, I/O or threads.
class LogProtocol {
 public:
  static constexpr Duration tick_interval = 100ms;

  virtual ~LogProtocol() = default;
  /// The first call after the node has started. The node does not lead.
  virtual void start(LogHost& log) = 0;
  /// Tries to become the leader. Parley asks one member at a time, when the leader has failed or
  /// hands over, and asks again if no leader results.
  virtual void campaign(LogHost& log) = 0;
  /// Parley has appended an entry to this leader's log. Messages that this call sends before any
  /// `commit` or `save` leave while the entry is being synced, so they must not count as its vote.
  virtual void propose(LogHost& log) = 0;
  /// `from` is authentic, but the message may be malformed.
  virtual void receive(LogHost& log, PrincipalId from, ByteView message) = 0;
  /// Comes every `tick_interval`, to repeat what may have been lost.
  virtual void tick(LogHost& log) = 0;

  /// As in Machine.
  virtual void encode(StateWriter& out) const = 0;
  virtual std::unique_ptr<LogProtocol> clone() const = 0;
};

class LogBackendFactory : public BackendFactory {
 public:
  virtual std::unique_ptr<LogProtocol> create_protocol(const Config& config) const = 0;

  std::uint32_t invokes_per_pull_max() const final { return 0; }
  /// Returns null, because the host builds the Machine around the protocol.
  std::unique_ptr<Machine> create(const BackendSpec& /*spec*/) const final { return nullptr; }
};

}  // namespace parley
