// SPDX-License-Identifier: Apache-2.0
//
// The keys that were removed last, so that WATCH of an absent key notices that the key was created
// and removed again. Each record has the hash of a key and the version that it had. Memory is
// bounded: when the oldest records are dropped, the highest version among them is kept, and a
// watch older than that fails whatever its key is. A copy shares the records.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/api/part_reader.h"

namespace parley::kv {

class Deletions {
 public:
  static constexpr std::size_t chunk_size = 512;
  /// At least chunk_size * (chunks_max - 1) records are kept.
  static constexpr std::size_t chunks_max = 65;

  /// A key's hash and a version.
  using Record = std::pair<std::uint64_t, std::uint64_t>;

  /// `horizon`: keys of versions up to this one may have been removed without a record.
  explicit Deletions(std::uint64_t horizon) : horizon_(horizon) {}
  Deletions() = default;

  bool empty() const { return horizon_ == 0 && chunks_.empty(); }
  void add(std::uint64_t hash, std::uint64_t version);
  /// Whether, for one of these, a key of that hash and of a higher version may have been removed.
  bool any_after(std::vector<Record> watched) const;

  void encode(Writer& out) const;
  /// Total; a malformed one fails the reader.
  static Deletions decode(PartReader& in);

 private:
  struct Chunk {
    std::vector<Record> records{};
    std::uint64_t version_max = 0;
  };

  Chunk& own_last_chunk();
  void append(const Record& record);

  std::uint64_t horizon_ = 0;
  std::vector<std::shared_ptr<Chunk>> chunks_{};  ///< Oldest first; all but the last are full.
};

}  // namespace parley::kv
