// SPDX-License-Identifier: Apache-2.0
//
// The string of a key. A long one is a tree of pages, so that a copy takes constant time and a
// change copies only the pages that it touches, even while a snapshot or a rollback shares the
// string. No reply, charge or snapshot depends on whether a string has pages.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <string>
#include <string_view>

namespace parley::kv {

class Tree;

/// A longer string has pages. Above 14 KiB, jemalloc adds a page of its own to each allocation, and
/// a string could take half as much again as it is charged.
inline constexpr std::size_t flat_string_size_max = std::size_t{13} << 10;
/// With its header, a page fits an allocation of 8 KiB.
inline constexpr std::size_t string_page_size = 8'160;

/// The size of the smallest page with room for `size` bytes. The last page of a string may be
/// shorter than the others, by whole KiB.
constexpr std::size_t page_size_for(std::size_t size) {
  constexpr std::size_t step = 1024;
  return string_page_size - (string_page_size - std::min(size, string_page_size)) / step * step;
}

/// A view, which is valid until the string changes.
class StringValue {
 public:
  StringValue() = default;
  explicit StringValue(std::string_view text) : text_(text.data()), size_(text.size()) {}
  StringValue(const Tree& pages, std::size_t size) : pages_(&pages), size_(size) {}

  std::size_t size() const { return size_; }
  /// The contiguous bytes from the offset on. They are empty only at or after the end.
  std::string_view piece_at(std::size_t offset) const {
    if (offset >= size_) return {};
    return pages_ == nullptr ? std::string_view{text_ + offset, size_ - offset} : page_at(offset);
  }
  /// Visits at most `count` bytes from `first` on.
  template <class Visit>
  void for_each_piece(Visit&& visit, std::size_t first = 0,
                      std::size_t count = std::string::npos) const {
    while (count > 0 && first < size_) {
      const std::string_view piece = piece_at(first).substr(0, count);
      visit(piece);
      first += piece.size();
      count -= piece.size();
    }
  }
  /// At most `count` bytes from `first` on.
  std::string copy(std::size_t first = 0, std::size_t count = std::string::npos) const;
  /// The whole string, which is copied to the buffer only if it has pages.
  std::string_view joined(std::string& buffer) const {
    if (pages_ == nullptr) return piece_at(0);
    return buffer = copy();
  }
  /// For the parsers of integers and sums, which accept no string that is long enough for pages.
  std::string_view number_text() const { return pages_ == nullptr ? piece_at(0) : ""; }

  std::strong_ordering operator<=>(const StringValue& other) const;
  bool operator==(const StringValue& other) const {
    return size_ == other.size_ && std::is_eq(*this <=> other);
  }

 private:
  std::string_view page_at(std::size_t offset) const;

  const char* text_ = nullptr;
  const Tree* pages_ = nullptr;
  std::size_t size_ = 0;
};

/// Appends pages with the text, and then with zeros, until all pages hold at least `size` bytes.
/// Precondition: there is no text, or no page yet.
void append_pages(Tree& pages, std::string_view text, std::size_t size);
/// Precondition: the pages exist.
void write_pages(Tree& pages, std::size_t offset, std::string_view text);

}  // namespace parley::kv
