// SPDX-License-Identifier: Apache-2.0
//
// The last firings of a role, from which a host with a clock derives how long transitions waited.
// The host reads them between steps. They are not part of the role's state, and no decision
// depends on them. They are not notes, because notes are part of recorded traces.
#pragma once

#include <array>
#include <cstdint>

namespace parley {

class RecentFirings {
 public:
  static constexpr std::uint64_t kept_max = 32;

  struct Entry {
    std::uint16_t transition = 0;
    std::uint64_t newest_match = 0;  ///< The greatest HeldMatch::serial of its binding.
  };

  void add(Entry entry) { entries_[count_++ % kept_max] = entry; }
  std::uint64_t count() const { return count_; }
  /// Precondition: count() - kept_max <= number < count().
  const Entry& operator[](std::uint64_t number) const { return entries_[number % kept_max]; }

 private:
  std::array<Entry, kept_max> entries_{};
  std::uint64_t count_ = 0;
};

}  // namespace parley
