// SPDX-License-Identifier: Apache-2.0
//
// A small hash, set or sorted set is kept in the entry of its key, as the bytes that a snapshot has
// for it. Whether a collection is packed depends only on its content. Commands search and change
// these bytes (packed_elements.h). Those that need trees, such as scans and unions, read an
// unpacked twin of the entry, which Keys caches.
#pragma once

#include "plugins/object/kv/collection.h"

namespace parley::kv {

/// The entry of a key, packed if the collection is small.
EntryPointer make_collection_entry(std::string_view key, std::unique_ptr<Collection> collection,
                                   std::uint64_t version, std::int64_t deadline_ms);
/// Whether the entry holds a small collection that is not packed.
bool is_packable(const Entry& entry);
/// Precondition: is_packable.
EntryPointer packed_twin(const Entry& entry);
/// Builds the trees for the content of a packed entry.
std::unique_ptr<Collection> read_packed(Type type, std::string_view content);
/// The entry itself if it is not packed.
EntryPointer unpacked_twin(const Entry& entry);

}  // namespace parley::kv
