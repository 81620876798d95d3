// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hash/hash.h"

#include <algorithm>
#include <string>

#include "plugins/object/kv/elements.h"

namespace parley::kv {

std::unique_ptr<Hash> Hash::read(PartReader& in, std::uint64_t charge_max) {
  const std::uint64_t next_sequence = in.varint();
  std::string field;
  return read_elements<Hash>(in, charge_max, [&](Hash& hash) {
    hash.next_sequence_ = next_sequence;
    const std::uint64_t sequence = in.varint();
    field = read_element_text(in);
    const std::string_view value = read_element_text(in);
    return sequence < next_sequence && next_sequence <= INT64_MAX &&
           hash.fields_.append_sorted(hash_of(field), EntryPointer::make(field, value, sequence));
  });
}

std::uint64_t Hash::write(Writer& out, std::uint64_t position, std::size_t size) const {
  if (position == 0) out.varint(next_sequence_);
  return write_elements(fields_, out, position, size, [&](const Entry& entry) {
    out.varint(entry.version());
    out.text(entry.key());
    out.text(entry.value());
  });
}

std::vector<const Entry*> Hash::in_order(Meter& meter) const {
  Elements fields = elements_of(meter, fields_, {0, size()});
  if (is_small() && meter.spend(cost::of_sorting(size(), 0)))
    std::ranges::stable_sort(fields, {}, &Entry::version);
  return fields;
}

bool Hash::put(std::string_view field, std::string_view value) {
  const std::uint64_t hash = hash_of(field);
  const Tree::Cursor at = fields_.lower_bound(hash, field);
  if (at.is(hash, field)) {
    fields_.replace(at, EntryPointer::make(field, value, at->version()));
    return false;
  }
  fields_.insert(at, hash, EntryPointer::make(field, value, next_sequence_++));
  return true;
}

}  // namespace parley::kv
