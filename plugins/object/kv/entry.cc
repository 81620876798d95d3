// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/entry.h"

#include <algorithm>
#include <new>

#include "core/base/digest.h"
#include "plugins/object/kv/collection.h"

namespace parley::kv {
namespace {

constexpr std::size_t key_size_mask = 0x0FFF'FFFF;

/// A long value gets up to a sixteenth more room, so that repeated APPENDs take linear time.
std::size_t value_capacity(std::size_t size) {
  constexpr std::size_t exact_below = 4096;
  if (size < exact_below || size == page_size_for(size)) return size;
  const std::size_t step = std::bit_floor(size) / 16;
  return (size + step - 1) / step * step;
}

}  // namespace

std::uint64_t hash_of(std::string_view key) {
  std::uint64_t mixed = fingerprint(view_of(key));
  mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
  mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
  return (mixed ^ (mixed >> 31)) >> 16;
}

std::int64_t shifted_deadline(std::int64_t deadline_ms, std::int64_t by_ms) {
  if (__builtin_add_overflow(deadline_ms, by_ms, &deadline_ms)) deadline_ms = no_deadline;
  return std::clamp<std::int64_t>(deadline_ms, 1, no_deadline - 1);
}

std::uint64_t Entry::bytes() const {
  if (is_packed()) return std::uint64_t{key_size_} + packed_head().charged_bytes;
  const Collection* const elements = collection();
  return std::uint64_t{key_size_} + value_size_ +
         (elements == nullptr ? 0 : elements->charged_bytes());
}

std::uint64_t Entry::saved_bytes() const {
  if (is_string()) return 0;
  return is_packed() ? packed_head().saved_bytes : collection()->saved_bytes();
}

std::int64_t Entry::first_deadline_of_collection() const {
  const Tree* const expiring = collection()->by_deadline();
  return std::min(deadline_ms(), expiring == nullptr ? no_deadline : expiring->first_deadline_ms());
}

std::int64_t Entry::last_deadline_ms() const {
  const Tree* const expiring = has_collection_ == 0 ? nullptr : collection()->by_deadline();
  if (expiring == nullptr || expiring->size() < collection()->size()) return deadline_ms();
  return std::min(deadline_ms(), expiring->at(expiring->size() - 1)->deadline_ms());
}

bool Entry::resize_value(std::size_t size) {
  if (has_pages_ != 0) {
    append_pages(*pages(), {}, size);
  } else {
    if (value_capacity(size) != value_capacity(value_size_)) return false;
    std::memset(value_to_change() + value_size_, 0, size - value_size_);
  }
  value_size_ = static_cast<std::uint32_t>(size);
  return true;
}

void Entry::write(std::size_t offset, std::string_view part) {
  if (has_pages_ != 0) return write_pages(*pages(), offset, part);
  std::ranges::copy(part, value_to_change() + offset);
}

void Entry::destroy() const noexcept {
  delete collection_pointer();
  delete pages();
  ::operator delete(const_cast<Entry*>(this));
}

const Entry* Entry::reallocate() {
  const std::size_t head_size = sizeof(Entry) + fields_size() + key_size_;
  const std::size_t flat_size = has_pages_ != 0 ? 0 : value_size_;
  void* const memory = ::operator new(head_size + value_capacity(flat_size));
  std::memcpy(memory, static_cast<const void*>(this), head_size + flat_size);
  ::operator delete(this);
  return static_cast<const Entry*>(memory);
}

EntryPointer EntryPointer::allocate(std::string_view key, std::string_view value, std::size_t size,
                                    Held held, std::uint64_t version, std::int64_t deadline_ms) {
  static_assert(sizeof(Entry) == 20 && sizeof(void*) == Entry::field_size);
  const bool expires = deadline_ms != no_deadline;
  void* const pointer = held.pages != nullptr ? static_cast<void*>(held.pages) : held.collection;
  const std::size_t flat_size = pointer != nullptr ? 0 : size;
  const std::size_t fields = (expires ? 1 : 0) + (pointer != nullptr ? 1 : 0);
  void* const memory = ::operator new(sizeof(Entry) + fields * Entry::field_size + key.size() +
                                      value_capacity(flat_size));
  auto* const entry = new (memory) Entry{};
  entry->key_size_ = key.size() & key_size_mask;
  entry->expires_ = expires;
  entry->has_collection_ = held.collection != nullptr;
  entry->has_pages_ = held.pages != nullptr;
  entry->value_size_ = static_cast<std::uint32_t>(size);
  entry->set_version(version);
  char* at = static_cast<char*>(memory) + sizeof(Entry);
  const auto append = [&at](const void* bytes, std::size_t count) {
    if (count > 0) std::memcpy(at, bytes, count);
    at += count;
  };
  if (expires) append(&deadline_ms, Entry::field_size);
  if (pointer != nullptr) append(static_cast<const void*>(&pointer), Entry::field_size);
  append(key.data(), key.size());
  append(value.data(), std::min(value.size(), flat_size));
  if (flat_size > value.size()) std::memset(at, 0, flat_size - value.size());
  EntryPointer made;
  made.entry_ = entry;
  return made;
}

EntryPointer EntryPointer::make(std::string_view key, std::string_view value, std::uint64_t version,
                                std::int64_t deadline_ms) {
  return allocate(key, value, value.size(), {}, version, deadline_ms);
}

EntryPointer EntryPointer::make(std::string_view key, std::unique_ptr<Collection> collection,
                                std::uint64_t version, std::int64_t deadline_ms) {
  return allocate(key, {}, 0, {collection.release(), nullptr}, version, deadline_ms);
}

EntryPointer EntryPointer::make_packed(std::string_view key, std::string_view value,
                                       std::uint64_t version, std::int64_t deadline_ms) {
  EntryPointer made = make(key, value, version, deadline_ms);
  const_cast<Entry*>(made.entry_)->is_packed_ = true;
  return made;
}

EntryPointer EntryPointer::join(std::initializer_list<std::string_view> parts) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  PARLEY_ASSERT(size <= key_size_mask);
  void* const memory = ::operator new(sizeof(Entry) + size);
  auto* const entry = new (memory) Entry{};
  entry->key_size_ = size & key_size_mask;
  char* at = static_cast<char*>(memory) + sizeof(Entry);
  for (const std::string_view part : parts) at += part.copy(at, part.size());
  EntryPointer made;
  made.entry_ = entry;
  return made;
}

EntryPointer EntryPointer::make_sized(std::string_view key, std::string_view value,
                                      std::size_t size, std::uint64_t version,
                                      std::int64_t deadline_ms) {
  if (size <= flat_string_size_max) return allocate(key, value, size, {}, version, deadline_ms);
  auto pages = std::make_unique<Tree>();
  append_pages(*pages, value.substr(0, size), size);
  return allocate(key, {}, size, {nullptr, pages.release()}, version, deadline_ms);
}

EntryPointer EntryPointer::make_like(std::string_view key, const Entry& source,
                                     std::uint64_t version, std::int64_t deadline_ms) {
  if (const Tree* const pages = source.pages()) {
    return allocate(key, {}, source.value_size_, {nullptr, new Tree{*pages}}, version, deadline_ms);
  }
  if (source.is_packed()) return make_packed(key, source.value(), version, deadline_ms);
  const Collection* const collection = source.collection();
  if (collection == nullptr) return make(key, source.value(), version, deadline_ms);
  return make(key, collection->clone(), version, deadline_ms);
}

}  // namespace parley::kv
