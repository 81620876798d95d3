// SPDX-License-Identifier: Apache-2.0
//
// The notes of vertical_paxos beside those of core/api/refinement.h.
#pragma once

#include "core/api/recovery.h"
#include "core/api/refinement.h"

namespace parley::vertical_paxos::notes {

inline constexpr NoteDeclaration epoch_adopted{
    "vertical_paxos_epoch_adopted", "This node adopted a new epoch and rejects all earlier ones.",
    "epoch leader members"};
inline constexpr NoteDeclaration fetching{
    "vertical_paxos_fetching", "A new leader fetches a log that is more recent than its own.",
    "from last_time last_version"};
inline constexpr NoteDeclaration fetch_given_up{
    "vertical_paxos_fetch_given_up",
    "The member with the most recent log became unresponsive; its vote is discarded.", "from"};
inline constexpr NoteDeclaration took_over{
    "vertical_paxos_took_over",
    "This node became the leader of an epoch, after a read quorum of each earlier one.",
    "epoch index"};
inline constexpr NoteDeclaration resumed{"vertical_paxos_resumed",
                                         "A restarted leader resumes its epoch.", "epoch"};
inline constexpr NoteDeclaration epoch_transferred{
    "vertical_paxos_epoch_transferred",
    "A write quorum of the epoch has the whole state, and the master is notified.", "epoch"};
inline constexpr NoteDeclaration proposed{
    "vertical_paxos_proposed", "This node proposed the next epoch.", "after_epoch members"};
inline constexpr NoteDeclaration suspected{
    "vertical_paxos_suspected", "A member was unresponsive for too long and is suspected.",
    "epoch member"};
inline constexpr NoteDeclaration no_read_quorum{
    "vertical_paxos_no_read_quorum",
    "No epoch was proposed because the unsuspected members could not start one.", "epoch"};
inline constexpr NoteDeclaration isolated{
    "vertical_paxos_isolated",
    "Too few members respond to the leader, so it stops sending heartbeats.", "epoch"};
inline constexpr NoteDeclaration slow_disk{"vertical_paxos_slow_disk",
                                           "The leader's disk is much slower than this member's.",
                                           "epoch leader"};
inline constexpr NoteDeclaration log_went_back{"vertical_paxos_log_went_back",
                                               "A node lacks entries that it had acknowledged.",
                                               "node had has"};
inline constexpr NoteDeclaration joiner{"vertical_paxos_joiner",
                                        "A node that is not yet a member is catching up.", "node"};
inline constexpr NoteDeclaration joiner_dropped{
    "vertical_paxos_joiner_dropped", "A node that was catching up became unresponsive.", "node"};
inline constexpr NoteDeclaration asked_master{
    "vertical_paxos_asked_master", "This node sent a request to the configuration master.", "kind"};
inline constexpr NoteDeclaration master_unavailable{
    "vertical_paxos_master_unavailable", "The configuration master gave no usable reply.", "kind"};
inline constexpr NoteDeclaration fenced{"vertical_paxos_fenced",
                                        "A message of an older epoch was refused.", "from epoch"};
inline constexpr NoteDeclaration behind{"vertical_paxos_behind",
                                        "A message arrived from a later epoch than this node's.",
                                        "from epoch"};
inline constexpr NoteDeclaration preempted{
    "vertical_paxos_preempted", "A pull was refused: another node is the leader.", "owner"};
inline constexpr NoteDeclaration not_ready{
    "vertical_paxos_not_ready", "A pull was refused: this leader has not taken over yet.", "epoch"};
inline constexpr NoteDeclaration stale_call{
    "vertical_paxos_stale_call", "An invoke or push was malformed or named no open branch.",
    "port branch"};
inline constexpr NoteDeclaration stale_base{
    "vertical_paxos_stale_base", "A push was refused because the log advanced after the pull.",
    "branch"};
inline constexpr NoteDeclaration branch_dropped{
    "vertical_paxos_branch_dropped", "The oldest branch was evicted to open a new one.", "branch"};
inline constexpr NoteDeclaration method_too_large{
    "vertical_paxos_method_too_large", "A method over a branch's size limit was not invoked.",
    "size"};
inline constexpr NoteDeclaration overloaded{
    "vertical_paxos_overloaded", "A push was refused because too much data is uncommitted.",
    "bytes"};
inline constexpr NoteDeclaration exhausted{
    "vertical_paxos_exhausted",
    "An epoch takes no more entries: it has run out of versions, or its leader has restarted.",
    "epoch"};
inline constexpr NoteDeclaration timed_out{"vertical_paxos_timed_out", "A call timed out.", "port"};
inline constexpr NoteDeclaration push_unknown{"vertical_paxos_push_unknown",
                                              "A push was pending when its epoch ended.", "index"};
inline constexpr NoteDeclaration confirmed_read{
    "vertical_paxos_confirmed_read",
    "A read was answered after a write quorum confirmed the epoch.", "index round"};
inline constexpr NoteDeclaration resent{"vertical_paxos_resent",
                                        "A node reported a gap and is sent its entries again.",
                                        "to from_index"};
inline constexpr NoteDeclaration log_mismatch{
    "vertical_paxos_log_mismatch", "Received entries did not match this node's log.", "index last"};
inline constexpr NoteDeclaration suffix_dropped{
    "vertical_paxos_suffix_dropped", "Uncommitted entries were replaced by those of a new leader.",
    "from_index to_index"};
inline constexpr NoteDeclaration conflict{"vertical_paxos_conflict",
                                          "Entries contradict committed ones: agreement is broken.",
                                          "from index"};
inline constexpr NoteDeclaration portion_offered{
    "vertical_paxos_portion_offered",
    "A node that lags behind the retained log is sent a state snapshot.", "to after"};
inline constexpr NoteDeclaration image_installed{"vertical_paxos_image_installed",
                                                 "A state snapshot was installed.", "from index"};
inline constexpr NoteDeclaration compacted{"vertical_paxos_compacted",
                                           "The log was replaced by a snapshot.", "index record"};
inline constexpr NoteDeclaration below_floor{
    "vertical_paxos_below_floor",
    "A write or a removal was refused because too few members would hold the state.",
    "epoch floor"};
inline constexpr NoteDeclaration recovery_begun{
    "vertical_paxos_recovery_begun",
    "This node may have lost data, and does not count as holding the state.", "last_append_only"};
inline constexpr NoteDeclaration recovery_finished{
    "vertical_paxos_recovery_finished", "This node has recovered from a loss of data.", "index"};
inline constexpr NoteDeclaration membership_fixed{
    "vertical_paxos_membership_fixed",
    "A membership change that did not come from the master was ignored.", "epoch"};
inline constexpr NoteDeclaration unknown_write_quorum{
    "vertical_paxos_unknown_write_quorum",
    "write_quorum is not all, majority or one, so all is used."};
inline constexpr NoteDeclaration late{
    "vertical_paxos_late", "A statement arrived that nothing is waiting for.", "from type"};
inline constexpr NoteDeclaration malformed{
    "vertical_paxos_malformed", "A statement that no correct node would send was dropped.",
    "from type"};

inline constexpr const NoteDeclaration* all[] = {&ado_notes::promise,
                                                 &ado_notes::elected,
                                                 &ado_notes::append,
                                                 &ado_notes::accept,
                                                 &ado_notes::install,
                                                 &ado_notes::commit_claim,
                                                 &ado_notes::restored,
                                                 &epoch_adopted,
                                                 &fetching,
                                                 &fetch_given_up,
                                                 &took_over,
                                                 &resumed,
                                                 &epoch_transferred,
                                                 &proposed,
                                                 &suspected,
                                                 &no_read_quorum,
                                                 &isolated,
                                                 &slow_disk,
                                                 &log_went_back,
                                                 &joiner,
                                                 &joiner_dropped,
                                                 &asked_master,
                                                 &master_unavailable,
                                                 &fenced,
                                                 &behind,
                                                 &preempted,
                                                 &not_ready,
                                                 &stale_call,
                                                 &stale_base,
                                                 &branch_dropped,
                                                 &method_too_large,
                                                 &overloaded,
                                                 &exhausted,
                                                 &timed_out,
                                                 &push_unknown,
                                                 &confirmed_read,
                                                 &resent,
                                                 &log_mismatch,
                                                 &suffix_dropped,
                                                 &conflict,
                                                 &portion_offered,
                                                 &image_installed,
                                                 &compacted,
                                                 &below_floor,
                                                 &recovery_begun,
                                                 &recovery_finished,
                                                 &membership_fixed,
                                                 &unknown_write_quorum,
                                                 &late,
                                                 &malformed};

}  // namespace parley::vertical_paxos::notes
