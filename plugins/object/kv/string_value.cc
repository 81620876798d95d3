// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/string_value.h"

#include "core/base/assert.h"
#include "plugins/object/kv/tree.h"

namespace parley::kv {

std::string_view StringValue::page_at(std::size_t offset) const {
  return pages_->at(offset / string_page_size)
      ->value()
      .substr(offset % string_page_size, size_ - offset);
}

std::string StringValue::copy(std::size_t first, std::size_t count) const {
  if (pages_ == nullptr) return std::string{piece_at(first).substr(0, count)};
  std::string text;
  text.reserve(std::min(count, size_ - std::min(first, size_)));
  for_each_piece([&](std::string_view piece) { text += piece; }, first, count);
  return text;
}

std::strong_ordering StringValue::operator<=>(const StringValue& other) const {
  for (std::size_t at = 0; at < std::min(size_, other.size_);) {
    const std::string_view own = piece_at(at);
    const std::string_view theirs = other.piece_at(at).substr(0, own.size());
    const std::strong_ordering order = own.substr(0, theirs.size()) <=> theirs;
    if (std::is_neq(order)) return order;
    at += theirs.size();
  }
  return size_ <=> other.size_;
}

void append_pages(Tree& pages, std::string_view text, std::size_t size) {
  PARLEY_ASSERT(text.empty() || pages.empty());
  const auto size_of_page = [size](std::size_t index) {
    return page_size_for(size - index * string_page_size);
  };
  if (!pages.empty()) {
    const Tree::Cursor last = pages.at(pages.size() - 1);
    const std::size_t wanted = size_of_page(pages.size() - 1);
    if (last->value().size() < wanted)
      pages.replace(last, EntryPointer::make_sized({}, last->value(), wanted, 0, no_deadline));
  }
  while (pages.size() * string_page_size < size) {
    pages.insert(pages.end(), 0,
                 EntryPointer::make_sized({}, text, size_of_page(pages.size()), 0, no_deadline));
    text.remove_prefix(std::min(text.size(), string_page_size));
  }
}

void write_pages(Tree& pages, std::size_t offset, std::string_view text) {
  while (!text.empty()) {
    const std::size_t within = offset % string_page_size;
    const std::string_view part = text.substr(0, string_page_size - within);
    pages.own(pages.at(offset / string_page_size)).write(within, part);
    offset += part.size();
    text.remove_prefix(part.size());
  }
}

}  // namespace parley::kv
