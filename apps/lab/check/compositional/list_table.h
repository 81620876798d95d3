// SPDX-License-Identifier: Apache-2.0
//
// Lists of numbers, each kept once and numbered from 0 in the order of their arrival. The empty
// list has the number 0.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace parley::mommie::check {

using Numbers = std::vector<std::uint32_t>;

class ListTable {
 public:
  ListTable() { number_of({}); }
  ListTable(const ListTable&) = delete;
  ListTable& operator=(const ListTable&) = delete;

  std::uint32_t number_of(const Numbers& list) {
    const auto [entry, is_new] = numbers_.try_emplace(list, size());
    if (is_new) {
      lists_.push_back(&entry->first);
      memory_ += list.size() * sizeof(list[0]) + entry_bytes;
    }
    return entry->second;
  }
  /// Valid as long as the table.
  const Numbers& operator[](std::uint32_t number) const { return *lists_[number]; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(lists_.size()); }
  std::size_t memory() const { return memory_; }

 private:
  static constexpr std::size_t entry_bytes = 96;  // An estimate of the containers' own memory.

  struct Hash {
    std::size_t operator()(const Numbers& list) const {
      std::uint64_t hash = list.size();
      for (const std::uint32_t number : list)
        hash = (hash ^ number ^ (hash >> 32)) * 0x9E3779B97F4A7C15;
      return static_cast<std::size_t>(hash ^ (hash >> 32));
    }
  };

  std::unordered_map<Numbers, std::uint32_t, Hash> numbers_;
  std::vector<const Numbers*> lists_;
  std::size_t memory_ = 0;
};

}  // namespace parley::mommie::check
