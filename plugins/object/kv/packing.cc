// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/packing.h"

#include "plugins/object/kv/packed_elements.h"

namespace parley::kv {
namespace {

bool is_small_collection(const Collection& collection) {
  return can_be_packed(collection.type()) && collection.saved_bytes() > 0;
}

EntryPointer make_packed_entry(std::string_view key, const Collection& collection,
                               std::uint64_t version, std::int64_t deadline_ms) {
  PARLEY_ASSERT(collection.size() > 0 && collection.charged_bytes() <= UINT16_MAX);
  const PackedHead head{static_cast<std::uint8_t>(collection.type()),
                        static_cast<std::uint8_t>(collection.size()),
                        static_cast<std::uint16_t>(collection.charged_bytes()),
                        static_cast<std::uint16_t>(collection.saved_bytes())};
  Bytes bytes;
  bytes.reserve(head.charged_bytes - head.saved_bytes);
  Writer out{bytes};
  out.raw(std::bit_cast<std::array<Bytes::value_type, sizeof head>>(head));
  collection.write(out, 0, SIZE_MAX);
  return EntryPointer::make_packed(key, text_of(bytes), version, deadline_ms);
}

}  // namespace

EntryPointer make_collection_entry(std::string_view key, std::unique_ptr<Collection> collection,
                                   std::uint64_t version, std::int64_t deadline_ms) {
  if (is_small_collection(*collection))
    return make_packed_entry(key, *collection, version, deadline_ms);
  return EntryPointer::make(key, std::move(collection), version, deadline_ms);
}

bool is_packable(const Entry& entry) {
  return entry.collection() != nullptr && is_small_collection(*entry.collection());
}

EntryPointer packed_twin(const Entry& entry) {
  return make_packed_entry(entry.key(), *entry.collection(), entry.version(), entry.deadline_ms());
}

std::unique_ptr<Collection> read_packed(Type type, std::string_view content) {
  const NextPart bytes = single_part(view_of(content));
  PartReader in{bytes};
  std::unique_ptr<Collection> collection = read_collection(type, in, {UINT64_MAX});
  PARLEY_ASSERT(collection != nullptr);
  return collection;
}

EntryPointer unpacked_twin(const Entry& entry) {
  if (!entry.is_packed()) return EntryPointer{entry};
  return EntryPointer::make(entry.key(), read_packed(type_of(entry), entry.packed_content()),
                            entry.version(), entry.deadline_ms());
}

}  // namespace parley::kv
