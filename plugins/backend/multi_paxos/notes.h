// SPDX-License-Identifier: Apache-2.0
//
// The notes of multi_paxos beside those of core/api/refinement.h, which it emits too.
#pragma once

#include "core/api/recovery.h"
#include "core/api/refinement.h"

namespace parley::multi_paxos::notes {

inline constexpr NoteDeclaration became_leader{
    "multi_paxos_became_leader", "This member became the leader of a ballot.", "ballot"};
inline constexpr NoteDeclaration stepped_down{"multi_paxos_stepped_down",
                                              "This member is no longer the leader of a ballot.",
                                              "ballot promised"};
inline constexpr NoteDeclaration resigned{
    "multi_paxos_resigned", "This leader stepped down because a client of another member pulled.",
    "ballot to"};
inline constexpr NoteDeclaration campaign{"multi_paxos_campaign", "This member started a pre-vote.",
                                          "ballot"};
inline constexpr NoteDeclaration campaign_lost{"multi_paxos_campaign_lost",
                                               "An election can no longer be won.", "ballot later"};
inline constexpr NoteDeclaration leader_silent{
    "multi_paxos_leader_silent", "No message from a leader arrived within the election timeout.",
    "promised"};
inline constexpr NoteDeclaration slow_disk{
    "multi_paxos_slow_disk", "The leader stepped down because a quorum has much faster disks.",
    "ballot"};
inline constexpr NoteDeclaration quorum_silent{
    "multi_paxos_quorum_silent", "A leader stepped down because no quorum answered it.", "ballot"};
inline constexpr NoteDeclaration vote_refused{
    "multi_paxos_vote_refused",
    "A vote was refused because of a later promise, an active lease or a more recent log.",
    "ballot promised held"};
inline constexpr NoteDeclaration refused_ballot{
    "multi_paxos_refused_ballot", "Entries of a ballot below the promise were refused.",
    "ballot promised"};
inline constexpr NoteDeclaration preempted{
    "multi_paxos_preempted",
    "A pull was refused because another member is, or is becoming, the leader.", "owner"};
inline constexpr NoteDeclaration not_a_member{
    "multi_paxos_not_a_member", "A pull arrived at a non-voting node that knows no leader.",
    "port"};
inline constexpr NoteDeclaration stale_call{
    "multi_paxos_stale_call", "An invoke or push was malformed or named no open branch.",
    "port branch"};
inline constexpr NoteDeclaration stale_base{
    "multi_paxos_stale_base", "A push was refused because the log advanced after the pull.",
    "branch"};
inline constexpr NoteDeclaration branch_dropped{
    "multi_paxos_branch_dropped", "The oldest branch was evicted to open a new one.", "branch"};
inline constexpr NoteDeclaration method_too_large{
    "multi_paxos_method_too_large", "A method over a branch's size limit was not invoked.", "size"};
inline constexpr NoteDeclaration overloaded_push{
    "multi_paxos_overloaded", "A push was refused because too much data is uncommitted.", "bytes"};
inline constexpr NoteDeclaration timed_out{"multi_paxos_timed_out", "A call timed out.", "port"};
inline constexpr NoteDeclaration push_unknown{
    "multi_paxos_push_unknown", "A push was pending when its leader stepped down.", "index"};
inline constexpr NoteDeclaration lease_read{
    "multi_paxos_lease_read", "A read was answered under the leader's lease.", "index"};
inline constexpr NoteDeclaration confirmed_read{
    "multi_paxos_confirmed_read", "A read was answered after a quorum confirmed the leader.",
    "index round"};
inline constexpr NoteDeclaration follower_read{
    "multi_paxos_follower_read",
    "A follower or learner answered a read at the leader's commit index.", "index request"};
inline constexpr NoteDeclaration read_redirected{
    "multi_paxos_read_redirected",
    "Reads were sent to the leader because this replica lacks committed entries.", "index commit"};
inline constexpr NoteDeclaration lease_expired{
    "multi_paxos_lease_expired", "The leader's lease expired before a quorum renewed it.",
    "ballot"};
inline constexpr NoteDeclaration wait_over{
    "multi_paxos_wait_over", "Every lease that this member acknowledged has expired.", "ballot"};
inline constexpr NoteDeclaration resent{
    "multi_paxos_resent", "A follower lacks entries that it was sent, and is sent them again.",
    "to from_index"};
inline constexpr NoteDeclaration log_mismatch{
    "multi_paxos_log_mismatch", "Received entries did not match this member's log.", "index last"};
inline constexpr NoteDeclaration suffix_dropped{
    "multi_paxos_suffix_dropped", "Uncommitted entries were replaced by those of a later leader.",
    "from_index to_index"};
inline constexpr NoteDeclaration conflict{"multi_paxos_conflict",
                                          "Entries contradict committed ones: agreement is broken.",
                                          "from index"};
inline constexpr NoteDeclaration image_offered{
    "multi_paxos_image_offered",
    "A follower that lags behind the retained log is sent a state snapshot.", "to index"};
inline constexpr NoteDeclaration image_installed{
    "multi_paxos_image_installed", "A state snapshot from the leader was installed.", "from index"};
inline constexpr NoteDeclaration compacted{"multi_paxos_compacted",
                                           "The log was replaced by a snapshot.", "index record"};
inline constexpr NoteDeclaration members_changed{
    "multi_paxos_members_changed", "A new membership took effect at a log entry.", "index members"};
inline constexpr NoteDeclaration reconfiguration_refused{
    "multi_paxos_reconfiguration_refused",
    "A membership change violates the rule with the given number.", "rule epoch"};
inline constexpr NoteDeclaration membership_fixed{
    "multi_paxos_membership_fixed",
    "An external membership change was ignored: the log determines the members.", "epoch"};
inline constexpr NoteDeclaration exhausted{
    "multi_paxos_exhausted", "A request was refused because the ballot has run out of numbers.",
    "ballot"};
inline constexpr NoteDeclaration late{"multi_paxos_late",
                                      "A reply arrived that nothing is waiting for.", "from type"};
inline constexpr NoteDeclaration malformed{
    "multi_paxos_malformed", "A statement that no correct member would send was dropped.",
    "from type"};
inline constexpr NoteDeclaration recovery_begun{
    "multi_paxos_recovery_begun", "This member may have lost data, and stopped voting.",
    "last_append_only"};
inline constexpr NoteDeclaration recovery_finished{
    "multi_paxos_recovery_finished", "This member has restored its promise and its log.", "index"};
inline constexpr NoteDeclaration abstained{
    "multi_paxos_abstained", "A recovering member did not answer a message.", "issuer type"};
inline constexpr NoteDeclaration quorum_lost{
    "multi_paxos_quorum_lost", "Recovery cannot finish because a quorum of members lost data.",
    "others"};
inline constexpr NoteDeclaration gap_filled{
    "multi_paxos_gap_filled", "Another member supplied entries that a damaged log had lost.",
    "issuer index"};
inline constexpr NoteDeclaration log_repaired{
    "multi_paxos_log_repaired", "This member has filled the gaps of its damaged log.", "index"};
inline constexpr NoteDeclaration log_went_back{"multi_paxos_log_went_back",
                                               "A follower lacks entries that it had acknowledged.",
                                               "follower acknowledged has"};

inline constexpr const NoteDeclaration* all[] = {
    &ado_notes::promise,
    &ado_notes::elected,
    &ado_notes::append,
    &ado_notes::reconfigure,
    &ado_notes::accept,
    &ado_notes::install,
    &ado_notes::commit_claim,
    &became_leader,
    &stepped_down,
    &resigned,
    &campaign,
    &campaign_lost,
    &leader_silent,
    &slow_disk,
    &quorum_silent,
    &vote_refused,
    &refused_ballot,
    &preempted,
    &not_a_member,
    &stale_call,
    &stale_base,
    &branch_dropped,
    &method_too_large,
    &overloaded_push,
    &timed_out,
    &push_unknown,
    &lease_read,
    &confirmed_read,
    &follower_read,
    &read_redirected,
    &lease_expired,
    &wait_over,
    &resent,
    &log_mismatch,
    &suffix_dropped,
    &conflict,
    &image_offered,
    &image_installed,
    &compacted,
    &members_changed,
    &reconfiguration_refused,
    &membership_fixed,
    &exhausted,
    &late,
    &malformed,
    &ado_notes::restored,
    &recovery_begun,
    &recovery_finished,
    &abstained,
    &quorum_lost,
    &log_went_back,
    &gap_filled,
    &log_repaired,
};

}  // namespace parley::multi_paxos::notes
