// SPDX-License-Identifier: Apache-2.0
//
// Known mistakes, one at a time, for the checkers to find: a checker that finds
// nothing wrong with any of them checks nothing. The plugin makes none. Modules
// for tests are built with PARLEY_MUTATIONS, and each says which one it makes.
#pragma once

#include "plugins/kit/backend/mutated.h"

namespace parley::multi_paxos {

enum class Mutation {
  None,
  SmallerQuorum,           ///< A majority is one too low, to elect and to commit.
  MinorityElection,        ///< A majority is one too low, to elect.
  VotesForShorterLog,      ///< A vote is given without comparing logs.
  VotesForOlderBallot,     ///< A vote is given below the promise.
  AcceptsBelowPromise,     ///< Entries are accepted below the promise.
  CommitsAfterOneAccept,   ///< One follower's answer commits.
  CommitsInherited,        ///< Entries of older ballots commit without an own one (Raft, figure 8).
  ForgetsPromise,          ///< A vote is not persisted.
  ForgetsEntries,          ///< Accepted entries are not persisted.
  CountsUnsyncedVote,      ///< The leader counts its own vote before its sync.
  AcknowledgesUnsynced,    ///< A follower acknowledges entries before its sync.
  TrimsWithoutSnapshot,    ///< The log is trimmed and nothing kept instead.
  SnapshotWithoutTail,     ///< A snapshot leaves out the entries after it.
  ReadsUnconfirmed,        ///< A leader answers reads without lease or question.
  VotesDuringLease,        ///< A vote is given while the leader's lease may run.
  ForgetsLease,            ///< A restarted member votes at once.
  PushesOnMovedBase,       ///< A push goes on although the log moved since the pull.
  SharesBranch,            ///< Two pulls open one branch.
  SkipsRule1,              ///< Reconfiguration: any members may follow any others.
  SkipsRule2,              ///< Reconfiguration: while another is not committed.
  StrictRule2,             ///< Rule 2 does not look at the end of the log itself.
  SkipsRule3,              ///< Reconfiguration: before an entry of this ballot is committed.
  RecoveryVotesAtOnce,     ///< A member that lost data takes part at once.
  RecoveryWithoutPromise,  ///< Recovery leaves the promise as the disk has it.
  RecoveryWithoutFloor,    ///< After recovery a member votes by its own, shortened log.
  RecoveryPromiseIsVote,   ///< A restored promise counts as a vote for its ballot.
  RecoveryFromOneAnswer,   ///< Recovery without a leader does not wait for all members.
  RecoveryWithoutBarrier,  ///< A leader ends a recovery before it has committed anything new.
  RecoveryAfterQuorumLoss,  ///< Recovery ends although a quorum lost its data.
  RecoveryInOneRound,       ///< Recovery does not ask again after another member lost data.
  RecoveryLowersAnyFloor,   ///< A floor is lowered although a quorum lost its data.
  RecoveryTrustsTornLog,    ///< A torn log counts as whole although another member lost its disk.
  RecoveryIgnoresFork,      ///< A returning member lets a forked history replace its own.
  RecoveryJoinsAnyLog,      ///< A gap is filled with entries whose ballots are not compared.
  RecoveryTrustsLostEnd,    ///< A damaged log counts as whole although its last record is lost.
  ReadIndexUnconfirmed,  ///< A leader gives a follower its commit index without lease or question.
  ReadIgnoresIndex,      ///< A follower answers a read before it has applied the leader's index.
  ReadSharesEarlierRequest,  ///< A read uses the answer to a request that was sent before it came.
};

}  // namespace parley::multi_paxos
