// SPDX-License-Identifier: Apache-2.0
//
// Known mistakes, one at a time, for the checkers to find: a checker that finds
// nothing wrong with any of them checks nothing. The plugin makes none. Modules
// for tests are built with PARLEY_MUTATIONS, and each says which one it makes.
#pragma once

#include "plugins/kit/backend/mutated.h"

namespace parley::caspaxos {

enum class Mutation {
  None,
  SmallerQuorum,         ///< A majority is one too low, to elect and to commit.
  MinorityCommit,        ///< A majority is one too low, to commit.
  VotesForOlderBallot,   ///< A promise is given below the promise.
  ForgetsPromise,        ///< A promise to another member is not persisted.
  ForgetsVote,           ///< A vote for another member's ballot is not persisted.
  ForgetsOwnBallot,      ///< A ballot is used before it is persisted.
  ForgetsNextPromise,    ///< The promise that a vote carries is not persisted.
  ForgetsBranches,       ///< Branches are numbered from 1 in every life.
  SnapshotWithoutVote,   ///< A snapshot leaves the values out.
  TrimsWithoutSnapshot,  ///< The log is trimmed and nothing kept instead.
  AdoptsMinimum,         ///< A pull takes over the earliest value, not the latest.
  DropsBase,             ///< A pull takes over no value at all.
  AcceptsBelowPromise,   ///< An acceptor votes in a ballot below its promise.
  ReadsUnconfirmed,      ///< A push that changes nothing asks nobody.
  TrustsMinority,        ///< A value that one member accepted is taken for committed.
  SharesBranch,          ///< invoke and push go to whatever branch is open.
  CatchUpTrustsAnyVote,  ///< A sweep takes the latest vote that it finds for committed.
  RecoveryWithoutVotes,  ///< A member that lost data copies no votes.
  RecoveryWithoutFloor,  ///< It accepts and reuses the ballots from before its loss.
  ChangeWithoutRewrite,  ///< The members change again before the registers are rewritten.
  RemovesAtMajority,     ///< A tombstone is removed once a majority holds it.
  RemovesPromise,        ///< The promise of a removed register is forgotten.
  RemovesSessions,       ///< The calls that a removed register has applied are forgotten.
  BatchLosesStatement,   ///< A batch leaves out the request for its first register.
};

}  // namespace parley::caspaxos
