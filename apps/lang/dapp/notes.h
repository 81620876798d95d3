// SPDX-License-Identifier: Apache-2.0
//
// The notes of a DApp's machine. The detail of `step` and `ended` is the call's CALLER, and their
// `sequence` is that of the client's id, or 0.
#pragma once

#include "core/api/note.h"

namespace parley::dapp::notes {

inline constexpr NoteDeclaration step{"dapp_step", "A procedure reached a remote step.",
                                      "procedure step object number sequence"};
inline constexpr NoteDeclaration ended{"dapp_ended", "A procedure ended, or was stopped.",
                                       "procedure result sequence"};
inline constexpr NoteDeclaration rejected{
    "dapp_rejected", "A call did not start, because the node or its caller was busy.", "procedure"};
inline constexpr NoteDeclaration timed_out{
    "dapp_timed_out", "A procedure was stopped because it ran out of time.", "procedure"};
inline constexpr NoteDeclaration undefined{
    "dapp_undefined", "A procedure was stopped because an expression was undefined.",
    "procedure line column in_method"};
inline constexpr NoteDeclaration step_limit{
    "dapp_step_limit", "A procedure was stopped because it looped without a remote step.",
    "procedure line column"};
inline constexpr NoteDeclaration waited{
    "dapp_waited", "A procedure waited before it repeated a step or went on after a failure.",
    "procedure"};
inline constexpr NoteDeclaration forwarded{
    "dapp_forwarded", "A pull, invoke or push was sent to the leader of its object.", "object to"};
inline constexpr NoteDeclaration abandoned{
    "dapp_branch_abandoned", "A branch that would never be pushed was freed.", "object"};
inline constexpr NoteDeclaration malformed{
    "dapp_malformed", "A call or a peer's message was malformed, and was dropped.", "from"};

inline constexpr const NoteDeclaration* all[] = {&step,      &ended,      &rejected, &timed_out,
                                                 &undefined, &step_limit, &waited,   &forwarded,
                                                 &abandoned, &malformed};

}  // namespace parley::dapp::notes
