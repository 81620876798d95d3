// SPDX-License-Identifier: Apache-2.0
//
// The notes by which every backend tells what it does in the words of the ADO
// model, one for each durable change of state, so that one checker can replay
// any backend against the cache tree (Adore: Honore et al., PLDI 2022). A place
// in the tree is (time, version): version 0 is the election of that time, the
// first method has version 1. A backend emits these, in the step that makes the
// change, and lists them in its descriptor.
//
// `partition` is a fingerprint of Object::partition, 0 for the whole object;
// times, versions and voters are per partition. Sets of principals are encoded
// with Writer::principals in the note's detail.
#pragma once

#include "core/api/note.h"

namespace parley::ado_notes {

inline constexpr NoteDeclaration promise{
    "ado_promise",
    "This node promised a time (ballot) to a candidate; last is where its log ended.",
    "time candidate last_time last_version partition"};
inline constexpr NoteDeclaration elected{
    "ado_elected",
    "This node became the leader of a time, on top of base; the detail is the set of voters.",
    "time base_time base_version partition"};
inline constexpr NoteDeclaration append{
    "ado_append", "The leader of a time appended a method; the detail is the method.",
    "time version partition"};
inline constexpr NoteDeclaration reconfigure{
    "ado_reconfigure",
    "The leader of a time appended a membership change; the detail is the new member set.",
    "time version epoch"};
inline constexpr NoteDeclaration accept{
    "ado_accept", "This node accepted entries up to a position of the time that it voted for.",
    "time version partition"};
inline constexpr NoteDeclaration install{
    "ado_install", "This node installed a log up to a position without voting for it.",
    "time last_time last_version partition"};
inline constexpr NoteDeclaration commit_claim{
    "ado_commit_claim", "This node reported that everything up to a position is committed.",
    "time version partition"};
// The next two are only for backends with partitions, and are not in `all`.
inline constexpr NoteDeclaration removed{
    "ado_removed", "This node removed a partition whose committed state holds no data.",
    "time version partition"};
inline constexpr NoteDeclaration era{
    "ado_era", "This node refuses times up to this one; the members in the detail decide the rest.",
    "time era epoch"};

inline constexpr const NoteDeclaration* all[] = {
    &promise, &elected, &append, &reconfigure, &accept, &install, &commit_claim,
};

}  // namespace parley::ado_notes
