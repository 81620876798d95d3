// SPDX-License-Identifier: Apache-2.0
//
// Bytes of a pipeline that were read ahead and are not parsed yet. They are kept in chunks of equal
// size, so that a long pipeline is never copied and its memory is freed as it is served.
#pragma once

#include <list>
#include <string>
#include <string_view>

namespace parley::resp {

class RequestBacklog {
 public:
  static constexpr std::size_t chunk_size = std::size_t{64} << 10;

  bool empty() const { return chunks_.empty(); }
  std::size_t size() const {
    return empty() ? 0 : (chunks_.size() - 1) * chunk_size + chunks_.back().size();
  }
  void clear() { chunks_.clear(); }

  void append(std::string_view bytes) {
    while (!bytes.empty()) {
      if (empty() || chunks_.back().size() == chunk_size) chunks_.emplace_back();
      std::string& last = chunks_.back();
      if (chunks_.size() > 1) last.reserve(chunk_size);
      const std::string_view part = bytes.substr(0, chunk_size - last.size());
      last += part;
      bytes.remove_prefix(part.size());
    }
  }
  /// Removes and returns the oldest chunk. The backlog must not be empty.
  std::string take() {
    std::string first = std::move(chunks_.front());
    chunks_.pop_front();
    return first;
  }

 private:
  std::list<std::string> chunks_;
};

}  // namespace parley::resp
