// SPDX-License-Identifier: Apache-2.0
//
// The notes of the object engine, one instance's at a time.
#pragma once

#include "core/api/note.h"

namespace parley::engine_notes {

inline constexpr NoteDeclaration session_opened{
    "engine_session_opened", "This node opened a session for its exactly-once calls.", "session"};
inline constexpr NoteDeclaration session_forgotten{
    "engine_session_forgotten", "This node's session is no longer in the replicated state.",
    "session"};
inline constexpr NoteDeclaration retried{
    "engine_retried", "An attempt at a call failed, and the call is retried.", "call outcome"};
inline constexpr NoteDeclaration forwarded{
    "engine_forwarded", "A call was forwarded to the member that can serve it.", "call to"};
inline constexpr NoteDeclaration served{
    "engine_served", "A call forwarded by another member was answered here.", "from"};
inline constexpr NoteDeclaration timed_out{"engine_timed_out", "A call timed out.", "call pushed"};
inline constexpr NoteDeclaration busy{"engine_busy",
                                      "A call was refused because too many are pending.", "calls"};
inline constexpr NoteDeclaration too_large{
    "engine_too_large", "A call was refused because its method exceeds the size limit.", "bytes"};
inline constexpr NoteDeclaration upload_begun{
    "engine_upload_begun", "This node began to upload a method that exceeds one log entry.",
    "call bytes"};
inline constexpr NoteDeclaration result_split{
    "engine_result_split", "A large result of a forwarded call is sent in parts.", "to bytes"};
inline constexpr NoteDeclaration malformed{
    "engine_malformed", "A malformed call or forwarded statement was dropped.", "from"};
inline constexpr NoteDeclaration late{
    "engine_late", "A reply arrived for a call that had already finished.", "from"};
inline constexpr NoteDeclaration host_gone{
    "engine_host_gone",
    "The Oracle has considered a host failed for long enough that it may be replaced.", "host"};
inline constexpr NoteDeclaration members_replaced{
    "engine_members_replaced",
    "The membership changed because the Oracle reported failed and available hosts.",
    "epoch members"};

inline constexpr const NoteDeclaration* all[] = {
    &session_opened, &session_forgotten, &retried,   &forwarded, &served,    &timed_out,
    &busy,           &too_large,         &malformed, &late,      &host_gone, &members_replaced,
    &upload_begun,   &result_split,
};

}  // namespace parley::engine_notes
