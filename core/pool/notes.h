// SPDX-License-Identifier: Apache-2.0
//
// The notes of the machine that runs a role. What its transitions do has notes of its own.
#pragma once

#include "core/api/note.h"

namespace parley::program_notes {

inline constexpr NoteDeclaration malformed{
    "program_malformed", "A statement that is none of the program's was dropped.", "issuer type"};
inline constexpr NoteDeclaration late{
    "program_late", "A statement came after its FORGET, and was dropped.", "issuer type"};
inline constexpr NoteDeclaration refused{
    "program_refused",
    "A statement was not taken in, because too much of its issuer is KNOWN. The program needs "
    "a FORGET.",
    "issuer type bytes"};
inline constexpr NoteDeclaration input_malformed{
    "program_input_malformed", "An input that the program does not declare was refused.", "input"};
inline constexpr NoteDeclaration input_refused{
    "program_input_refused",
    "An input was refused, because too many wait for a transition or too much is KNOWN.", "input"};
inline constexpr NoteDeclaration undefined{
    "program_undefined",
    "Something in a transition had no value, and the least one of its type took its place.",
    "transition"};
inline constexpr NoteDeclaration compacted{
    "program_compacted", "A snapshot of the role replaced its log.", "record bytes"};
inline constexpr NoteDeclaration membership_fixed{
    "program_membership_fixed", "New members were ignored: the program's constants name them.",
    "epoch"};

inline constexpr const NoteDeclaration* all[] = {
    &malformed,     &late,      &refused,   &input_malformed,
    &input_refused, &undefined, &compacted, &membership_fixed,
};

}  // namespace parley::program_notes

/// Of a role that IMPLEMENTS OBJECT.
namespace parley::object_role_notes {

inline constexpr NoteDeclaration stale_call{"object_role_stale_call",
                                            "An invoke or push named no branch that is open here.",
                                            "port branch"};
inline constexpr NoteDeclaration stale_base{
    "object_role_stale_base", "A branch is over, because something else was pushed before.",
    "branch"};
inline constexpr NoteDeclaration branch_dropped{
    "object_role_branch_dropped", "The oldest branch made room for another one.", "branch"};
inline constexpr NoteDeclaration method_too_large{"object_role_method_too_large",
                                                  "A method is larger than one may be.", "size"};
inline constexpr NoteDeclaration leads{"object_role_leads", "This member leads.", "term slot"};
inline constexpr NoteDeclaration follows{"object_role_follows", "Another member leads.", "leader"};
inline constexpr NoteDeclaration lost{"object_role_lost",
                                      "This member stopped leading while pushes waited.", "term"};
inline constexpr NoteDeclaration out_of_order{"object_role_out_of_order",
                                              "The role decided a slot that was not the next one.",
                                              "slot expected"};
inline constexpr NoteDeclaration timed_out{"object_role_timed_out",
                                           "A call ended because its time was over.", "port"};

inline constexpr const NoteDeclaration* all[] = {
    &stale_call, &stale_base, &branch_dropped, &method_too_large, &leads,
    &follows,    &lost,       &out_of_order,   &timed_out,
};

}  // namespace parley::object_role_notes
