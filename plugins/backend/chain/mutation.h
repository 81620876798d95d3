// SPDX-License-Identifier: Apache-2.0
//
// Known mistakes, one at a time, for the checkers to find: a checker that finds
// nothing wrong with any of them checks nothing. The plugin makes none. Modules
// for tests are built with PARLEY_MUTATIONS, and each says which one it makes.
#pragma once

#include "plugins/kit/backend/mutated.h"

namespace parley::chain {

enum class Mutation {
  None,
  NoBarrier,              ///< A new head adds no entry of its own epoch.
  ShufflesOrder,          ///< The next epoch is proposed in reverse: who joins is its head.
  UncheckedEpoch,         ///< Entries are taken from anybody, whatever their epoch.
  CommitsAfterOneAccept,  ///< What one other member has is committed.
  ReadsUnconfirmed,       ///< A head answers reads without asking the members.
  ForgetsEntries,         ///< Entries are not persisted.
  ForgetsEpoch,           ///< An epoch is not persisted.
  CountsUnsynced,         ///< Entries count before they are synced.
  ResumesEarlyEpoch,      ///< A restarted head appends in an epoch in which it sent early.
  AcknowledgesInherited,  ///< Inherited entries commit before the barrier does.
  TrimsWithoutSnapshot,   ///< The log is trimmed and nothing kept instead.
  SnapshotWithoutTail,    ///< A snapshot leaves out the entries after it.
  PushesOnMovedBase,      ///< A push goes on although the log moved since the pull.
  SharesBranch,           ///< Two pulls open one branch.
  RecoveryCountsLostLog,  ///< A node that has lost data counts as holding the state.
};

}  // namespace parley::chain
