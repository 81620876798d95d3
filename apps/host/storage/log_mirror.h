// SPDX-License-Identifier: Apache-2.0
//
// Follows the changes to one instance's log: always where it ends, and its content while that is
// small. A damaged store is rewritten from these copies, so that a machine with a small log need
// not be able to write a snapshot on request.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "core/api/store.h"

namespace parley {

class LogMirror {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;

  explicit LogMirror(const Recovered& log);

  void apply(const Persist& persist);
  LogIndex last() const { return last_; }
  bool has_content() const { return content_.has_value(); }
  /// The changes that make an empty log end at last(), with this log's content if that is here.
  std::vector<StoreChange> as_changes(InstanceId instance) const;

 private:
  struct Content {
    Snapshot snapshot{};
    std::deque<SharedBytes> records{};
  };

  void count_bytes();

  LogIndex snapshot_index_{};
  LogIndex last_{};
  std::optional<Content> content_;
  std::size_t bytes_ = 0;
};

/// Makes the change to a log that was read whole.
void apply_change(const Persist& persist, Recovered& log);
/// The changes that give an empty log this content.
std::vector<StoreChange> changes_of(InstanceId instance, const Recovered& log);

}  // namespace parley
