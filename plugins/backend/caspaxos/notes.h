// SPDX-License-Identifier: Apache-2.0
//
// The notes of caspaxos: those of core/api/refinement.h, which a checker replays
// against one cache tree per partition, and its own.
#pragma once

#include "core/api/note.h"
#include "core/api/recovery.h"
#include "core/api/refinement.h"

namespace parley::caspaxos::notes {

using ado_notes::accept;
using ado_notes::append;
using ado_notes::commit_claim;
using ado_notes::elected;
using ado_notes::promise;

inline constexpr NoteDeclaration held{
    "caspaxos_held", "A pull was answered locally, from promises piggybacked on earlier votes.",
    "ballot partition"};
inline constexpr NoteDeclaration waiting{"caspaxos_waiting",
                                         "A pull is waiting for the previous one on its partition.",
                                         "ahead partition"};
inline constexpr NoteDeclaration confirmed{
    "caspaxos_confirmed", "A push of a read-only method was confirmed by a quorum.",
    "ballot partition"};
inline constexpr NoteDeclaration written_back{
    "caspaxos_written_back",
    "A possibly uncommitted value is proposed again, for a read-only method or because too many "
    "methods depend on it.",
    "ballot partition"};
inline constexpr NoteDeclaration learned{
    "caspaxos_learned", "This member learned from another member that a value is committed.",
    "from ballot partition"};
inline constexpr NoteDeclaration missed{
    "caspaxos_missed", "This node did not learn in time of methods that other members decided.",
    "first count partition"};
inline constexpr NoteDeclaration preempted{
    "caspaxos_preempted", "This member's ballot lost to a later one.", "ballot later partition"};
inline constexpr NoteDeclaration timed_out{
    "caspaxos_timed_out", "A quorum did not answer a call in time.", "ballot partition"};
inline constexpr NoteDeclaration abandoned{
    "caspaxos_abandoned", "An idle branch was closed because other pulls are waiting.",
    "branch partition"};
inline constexpr NoteDeclaration push_refused{
    "caspaxos_push_refused", "A push was refused by too many members to reach a quorum.",
    "ballot partition"};
inline constexpr NoteDeclaration refused_ballot{"caspaxos_refused_ballot",
                                                "This member refused a ballot below its promise.",
                                                "ballot promised partition"};
inline constexpr NoteDeclaration stale_call{
    "caspaxos_stale_call", "A pull, invoke or push was refused: out of order, or malformed.",
    "port"};
inline constexpr NoteDeclaration busy{
    "caspaxos_busy", "A pull was refused because too many are waiting on its partition.",
    "partition"};
inline constexpr NoteDeclaration not_an_acceptor{
    "caspaxos_not_an_acceptor", "A call arrived at a node that is not a member.", "port"};
inline constexpr NoteDeclaration too_large{
    "caspaxos_too_large", "A method, or the value it leads to, is over the size limit.", "size"};
inline constexpr NoteDeclaration ballots_exhausted{
    "caspaxos_ballots_exhausted", "The ballot numbers are exhausted.", "ballot partition"};
inline constexpr NoteDeclaration unreadable{
    "caspaxos_unreadable", "The object rejected a value that a member had accepted.",
    "ballot partition"};
inline constexpr NoteDeclaration late{"caspaxos_late",
                                      "A reply arrived that no call is waiting for.", "from type"};
inline constexpr NoteDeclaration malformed{
    "caspaxos_malformed", "A statement that no correct member would send was dropped.",
    "from type"};
inline constexpr NoteDeclaration not_a_member{"caspaxos_not_a_member",
                                              "A statement from a non-member was ignored.", "from"};
inline constexpr NoteDeclaration membership_fixed{
    "caspaxos_membership_fixed",
    "A membership from outside was ignored: the members agree on their own.", "epoch"};
inline constexpr NoteDeclaration compacted{"caspaxos_compacted",
                                           "The log was replaced by a snapshot of all registers.",
                                           "index registers bytes"};
inline constexpr NoteDeclaration batched{
    "caspaxos_batched", "The requests for several registers were sent as one statement.",
    "statements"};
inline constexpr NoteDeclaration caught_up{
    "caspaxos_caught_up", "This member copied a committed value that it had missed.",
    "ballot partition"};
inline constexpr NoteDeclaration rewritten{
    "caspaxos_rewritten", "Every register is committed by the members of this era.", "era"};
inline constexpr NoteDeclaration change_refused{
    "caspaxos_change_refused",
    "A membership change was refused: it is outdated, or concerns several members.", "epoch"};
inline constexpr NoteDeclaration other_era{"caspaxos_other_era",
                                           "A statement of another era was dropped.", "from era"};
inline constexpr NoteDeclaration recovery_begun{
    "caspaxos_recovery_begun", "This node abstains until it has restored its votes.",
    "last_append_only"};
inline constexpr NoteDeclaration recovery_finished{
    "caspaxos_recovery_finished", "This node has restored its votes from the other members.",
    "registers"};
inline constexpr NoteDeclaration quorum_lost{
    "caspaxos_quorum_lost",
    "This node cannot recover, because too few members have kept their data.", "intact"};
inline constexpr NoteDeclaration abstained{"caspaxos_abstained",
                                           "A recovering node ignored a statement.", "from type"};
inline constexpr NoteDeclaration promise_dropped{
    "caspaxos_promise_dropped", "An idle register without a value was removed.", "partition"};
inline constexpr NoteDeclaration expired{
    "caspaxos_expired", "This member began to drop the expired data of a register.", "partition"};

inline constexpr const NoteDeclaration* all[] = {
    &promise,
    &elected,
    &append,
    &accept,
    &commit_claim,
    &held,
    &waiting,
    &confirmed,
    &written_back,
    &learned,
    &missed,
    &preempted,
    &timed_out,
    &abandoned,
    &push_refused,
    &refused_ballot,
    &stale_call,
    &busy,
    &not_an_acceptor,
    &too_large,
    &ballots_exhausted,
    &unreadable,
    &late,
    &malformed,
    &not_a_member,
    &membership_fixed,
    &compacted,
    &batched,
    &caught_up,
    &rewritten,
    &change_refused,
    &other_era,
    &recovery_begun,
    &recovery_finished,
    &quorum_lost,
    &abstained,
    &promise_dropped,
    &expired,
    &ado_notes::install,
    &ado_notes::restored,
    &ado_notes::removed,
    &ado_notes::era,
};

}  // namespace parley::caspaxos::notes
