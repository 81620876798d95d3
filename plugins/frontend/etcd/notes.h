// SPDX-License-Identifier: Apache-2.0
//
// What the frontend counts in parley_frontend_notes_total.
#pragma once

#include "core/api/note.h"

namespace parley::etcd::notes {

inline constexpr NoteDeclaration range{"etcd_range", "A client sent a Range."};
inline constexpr NoteDeclaration put{"etcd_put", "A client sent a Put."};
inline constexpr NoteDeclaration deletion{"etcd_delete", "A client sent a DeleteRange."};
inline constexpr NoteDeclaration txn{"etcd_txn", "A client sent a Txn."};
inline constexpr NoteDeclaration compact{"etcd_compact", "A client sent a Compact."};
inline constexpr NoteDeclaration lease_request{"etcd_lease_request",
                                               "A client sent a request of the Lease service."};
inline constexpr NoteDeclaration watch_created{"etcd_watch_created", "A watch was created."};
inline constexpr NoteDeclaration watch_compacted{
    "etcd_watch_compacted", "A watch was cancelled, because its next revision is compacted."};
inline constexpr NoteDeclaration watch_fell_behind{
    "etcd_watch_fell_behind", "A watch must catch up later, because its client reads too slowly."};
inline constexpr NoteDeclaration unavailable{"etcd_unavailable",
                                             "A request timed out, or found no leader."};
inline constexpr NoteDeclaration space_exceeded{
    "etcd_space_exceeded", "A write was refused, because the quota or a disk is full."};
inline constexpr NoteDeclaration unimplemented{"etcd_unimplemented",
                                               "A client called a method that Parley lacks."};

inline constexpr const NoteDeclaration* all[] = {&range,
                                                 &put,
                                                 &deletion,
                                                 &txn,
                                                 &compact,
                                                 &lease_request,
                                                 &watch_created,
                                                 &watch_compacted,
                                                 &watch_fell_behind,
                                                 &unavailable,
                                                 &space_exceeded,
                                                 &unimplemented};

}  // namespace parley::etcd::notes
