// SPDX-License-Identifier: Apache-2.0
//
// The notes of chain and of primary_backup beside those of core/api/refinement.h.
// The machine is one, and each note has the name of the plugin that it came with.
#pragma once

#include <cstddef>

#include "core/api/recovery.h"
#include "core/api/refinement.h"

namespace parley::chain {

// A row a note: which, what it says, and the names of its values.
// clang-format off
#define PARLEY_CHAIN_NOTES(note) \
  note(epoch_adopted, "This node adopted a new epoch.", "epoch head members") \
  note(took_over, "This node became the head of a new epoch, with its own log.", "epoch index") \
  note(epoch_completed, "All members of the epoch have the whole state.", "epoch") \
  note(proposed, "This node proposed the next epoch.", "after_epoch members") \
  note(suspected, "A member was unresponsive for too long and is suspected.", "epoch member") \
  note(no_successor, "No remaining member is known to have the whole state.", "epoch") \
  note(isolated, "No member responds to the head, so it stops sending heartbeats.", "epoch") \
  note(slow_disk, "The head's disk is much slower than this member's.", "epoch head") \
  note(log_went_back, "A node lacks entries that it had acknowledged.", "node had has") \
  note(joiner, "A node that is not yet a member is catching up.", "node") \
  note(joiner_dropped, "A node that was catching up became unresponsive.", "node") \
  note(asked_master, "This node sent a request to the configuration master.", "kind") \
  note(master_unavailable, "The configuration master gave no usable reply.", "kind") \
  note(fenced, "A message of an older epoch was refused.", "from epoch") \
  note(behind, "A message arrived from a later epoch than this node's.", "from epoch") \
  note(preempted, "A pull was refused: another node is the head.", "owner") \
  note(stale_call, "An invoke or push was malformed or named no open branch.", "port branch") \
  note(stale_base, \
       "An invoke or push was refused because the log advanced after the pull.", "branch") \
  note(branch_dropped, "The oldest branch was evicted to open a new one.", "branch") \
  note(method_too_large, "A method over a branch's size limit was not invoked.", "size") \
  note(overloaded, "A push was refused because too much data is uncommitted.", "bytes") \
  note(exhausted, "An epoch takes no more entries: it is full, or its head restarted.", "epoch") \
  note(timed_out, "A call timed out.", "port") \
  note(push_unknown, "A push was pending when its head was removed.", "index") \
  note(confirmed_read, \
       "A read was answered after all members confirmed the epoch.", "index round") \
  note(resent, "A node reported a gap and is sent its entries again.", "to from_index") \
  note(log_mismatch, "Received entries did not match this node's log.", "index last") \
  note(suffix_dropped, \
       "Uncommitted entries were replaced by those of a new head.", "from_index to_index") \
  note(conflict, "Entries contradict committed ones: agreement is broken.", "from index") \
  note(image_offered, "A node behind the retained log is sent a state snapshot.", "to index") \
  note(image_installed, "A state snapshot was installed.", "from index") \
  note(compacted, "The log was replaced by a snapshot.", "index record") \
  note(below_floor, \
       "A write or a removal was refused because too few members would hold the state.", \
       "epoch floor") \
  note(recovery_begun, \
       "This node may have lost data, and does not count as holding the state.", \
       "last_append_only") \
  note(recovery_finished, \
       "This node has recovered from a loss of data.", \
       "index") \
  note(not_ready, "A pull was refused: this head may lack committed entries.", "epoch") \
  note(detoured, "This member reaches its successor only through the head.", "successor") \
  note(membership_fixed, \
       "A membership change that did not come from the master was ignored.", "epoch") \
  note(late, "A reply arrived that nothing is waiting for.", "from type") \
  note(malformed, "A statement that no correct node would send was dropped.", "from type")
// clang-format on

#define PARLEY_CHAIN_FIELD(name, help, fields) NoteDeclaration name;
struct Notes {
  PARLEY_CHAIN_NOTES(PARLEY_CHAIN_FIELD)
};
#undef PARLEY_CHAIN_FIELD

#define PARLEY_CHAIN_OF_CHAIN(name, help, fields) {"chain_" #name, help, fields},
inline constexpr Notes chain_notes{PARLEY_CHAIN_NOTES(PARLEY_CHAIN_OF_CHAIN)};
#undef PARLEY_CHAIN_OF_CHAIN

#define PARLEY_CHAIN_OF_STAR(name, help, fields) {"primary_backup_" #name, help, fields},
inline constexpr Notes primary_backup_notes{PARLEY_CHAIN_NOTES(PARLEY_CHAIN_OF_STAR)};
#undef PARLEY_CHAIN_OF_STAR

/// For a descriptor: all of them, beside those of refinement.
#define PARLEY_CHAIN_POINTER(name, help, fields) &own.name,
template <const Notes& own>
inline constexpr const NoteDeclaration* all_notes[] = {
    &ado_notes::promise,  &ado_notes::elected,
    &ado_notes::append,   &ado_notes::accept,
    &ado_notes::install,  &ado_notes::commit_claim,
    &ado_notes::restored, PARLEY_CHAIN_NOTES(PARLEY_CHAIN_POINTER)};
#undef PARLEY_CHAIN_POINTER

}  // namespace parley::chain
