// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/sequence.h"

#include <algorithm>
#include <string>

namespace parley::kv {
namespace {

/// Where the record that begins at the offset ends.
std::size_t end_of_record(std::string_view chunk, std::size_t offset) {
  const std::string_view record = Record{&chunk[offset]}.key();
  return static_cast<std::size_t>(record.data() - chunk.data()) + record.size();
}

std::size_t offset_of_record(const Tree::Cursor& chunk, std::size_t index) {
  const std::string_view records = chunk->key();
  if (index == chunk.order()) return records.size();
  std::size_t offset = 0;
  for (; index > 0; --index) offset = end_of_record(records, offset);
  return offset;
}

}  // namespace

std::string varint_text(std::uint64_t number) {
  std::string text;
  for (; number >= 0x80; number >>= 7) text += static_cast<char>(number | 0x80);
  text += static_cast<char>(number);
  return text;
}

void Sequence::Cursor::seek(std::size_t index) {
  const std::string_view records = chunk_->key();
  for (; index_ < index; ++index_)
    offsets_[index_ + 1] = static_cast<std::uint16_t>(end_of_record(records, offsets_[index_]));
}

void Sequence::Cursor::next() {
  if (index_ + 1 < chunk_.order()) return seek(index_ + 1);
  chunk_.next();
  index_ = 0;
}

void Sequence::Cursor::previous() {
  if (index_ > 0) {
    --index_;
  } else if (chunk_.previous()) {
    seek(chunk_.order() - 1);
  }
}

Sequence::Cursor Sequence::at(std::size_t index) const {
  Cursor cursor;
  cursor.chunk_ = index < size() ? chunks_.at_weight(index) : chunks_.end();
  if (cursor) cursor.seek(index);
  return cursor;
}

std::size_t Sequence::partition_point(const std::function<bool(Record)>& holds) const {
  if (size() == 0) return 0;
  Cursor at;
  at.chunk_ =
      chunks_.last_where([&](const Entry& chunk) { return holds(Record{&chunk.key().front()}); });
  std::size_t count = at.chunk_.weight_before();
  for (; at && holds(*at); at.next()) ++count;
  return count;
}

void Sequence::insert(std::size_t index, std::string_view head, std::string_view rest) {
  PARLEY_ASSERT(index <= size());
  const std::string prefix = varint_text(head.size() + rest.size());
  bytes_ += head.size() + rest.size();
  charge_ += charge_of(head.size() + rest.size());
  if (size() == 0) {
    chunks_ = Tree::weighted(1, EntryPointer::join({prefix, head, rest}));
    return;
  }
  const Tree::Cursor chunk = chunks_.at_weight(index);
  const std::size_t count = chunk.order();
  const EntryPointer old{*chunk};
  const std::string_view before = old->key().substr(0, offset_of_record(chunk, index));
  const std::string_view after = old->key().substr(before.size());
  if (fits(count + 1, old->key().size() + prefix.size() + head.size() + rest.size()))
    return chunks_.replace(chunk, count + 1,
                           EntryPointer::join({before, prefix, head, rest, after}));
  const std::size_t place = chunk.rank();
  if (!before.empty() && !after.empty()) {
    chunks_.replace(chunk, index, EntryPointer::make(before));
    chunks_.insert(chunks_.at(place + 1), count - index, EntryPointer::make(after));
  }
  chunks_.insert(chunks_.at(before.empty() ? place : place + 1), 1,
                 EntryPointer::join({prefix, head, rest}));
  merge_around(place, place + 2);
}

void Sequence::erase(std::size_t first, std::size_t count) {
  PARLEY_ASSERT(first + count <= size());
  if (count == 0) return;
  if (count == size()) {
    *this = {};
    return;
  }
  std::size_t place = SIZE_MAX;
  while (count > 0) {
    std::size_t index = first;
    const Tree::Cursor chunk = chunks_.at_weight(index);
    place = std::min(place, chunk.rank());
    const std::string_view records = chunk->key();
    const std::size_t taken = std::min<std::size_t>(count, chunk.order() - index);
    const std::size_t begin = offset_of_record(chunk, index);
    std::size_t end = begin;
    for (std::size_t left = taken; left > 0; --left, end = end_of_record(records, end)) {
      const std::size_t erased = Record{&records[end]}.key().size();
      bytes_ -= erased;
      charge_ -= charge_of(erased);
    }
    if (taken == chunk.order()) {
      chunks_.erase(chunk);
    } else {
      chunks_.replace(chunk, chunk.order() - taken,
                      EntryPointer::join({records.substr(0, begin), records.substr(end)}));
    }
    count -= taken;
  }
  merge_around(place, place + 1);
}

/// Joins the chunks with these numbers, and those between them, with their neighbours if they fit.
void Sequence::merge_around(std::size_t first, std::size_t last) {
  for (std::size_t place = std::min(last + 1, chunks_.size() - 1); place >= first && place > 0;
       --place) {
    const Tree::Cursor right = chunks_.at(place);
    Tree::Cursor left = right;
    left.previous();
    const std::size_t count = left.order() + right.order();
    if (!fits(count, left->key().size() + right->key().size())) continue;
    chunks_.replace(left, count, EntryPointer::join({left->key(), right->key()}));
    chunks_.erase(chunks_.at(place));
  }
}

}  // namespace parley::kv
