// SPDX-License-Identifier: Apache-2.0
//
// One watch: what its client has asked for, its position in the history, and its responses.
#pragma once

#include "plugins/frontend/etcd/rpc.h"
#include "plugins/object/mvcc/wire/changes.h"

namespace parley::etcd {

/// In a response that concerns all watches of its stream, or none.
inline constexpr std::int64_t no_watch_id = -1;

struct Watch {
  std::int64_t id = 0;  ///< Within its stream.
  std::string key{};
  std::string end{};
  /// It has been sent all changes before this revision, and none from it on. Watches::head_ may
  /// say more.
  std::int64_t next = 0;
  bool wants_previous = false;
  bool wants_progress = false;
  bool takes_fragments = false;
  bool skips_puts = false;
  bool skips_deletions = false;

  /// From a WatchCreateRequest. nullopt: it is malformed.
  static std::optional<Watch> parse(Text request);

  mvcc::KeyRange keys() const { return {key, end}; }
  /// Why etcd would refuse to create it. Empty: it would not.
  Text refusal() const;
  bool wants(const mvcc::Change& change) const;
  /// What it counts against the budget for clients.
  std::size_t charge() const { return 384 + 2 * key.size() + end.size(); }

  /// Sends changes that it wants. The watch then has all up to the revision `through`.
  void send(Rpc& rpc, std::span<const mvcc::Change* const> changes, std::int64_t through) const;
};

/// A WatchResponse without events.
struct WatchNotice {
  std::int64_t id = no_watch_id;
  bool is_created = false;
  bool is_cancelled = false;
  std::int64_t compacted = 0;
  Text reason{};

  void send(Rpc& rpc, std::int64_t revision) const;
};

}  // namespace parley::etcd
