// SPDX-License-Identifier: Apache-2.0
//
// Joins the parts of an export that come in any order, by an external merge sort. What exceeds one
// run in memory goes to a temporary file in TMPDIR, or else in /var/tmp, which has no name and so
// disappears with the process.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "apps/parley/objects/import_input.h"
#include "core/api/part_reader.h"

namespace parley {

class SortedParts final : public ImportedState {
 public:
  /// `source` names the input in errors.
  explicit SortedParts(std::string source) : source_(std::move(source)) {}
  ~SortedParts() override;
  SortedParts(const SortedParts&) = delete;
  SortedParts& operator=(const SortedParts&) = delete;

  /// As ConvertibleObject::TakePart. Call `rewind` after the last.
  void add(std::string order, Bytes part);
  const Status& status() const { return status_; }

  std::uint64_t size() const override { return size_; }
  Result<ByteView> read(std::size_t size) override;
  bool rewind() override;

 private:
  /// Reads one sorted run, which holds each order and part as Writer::bytes.
  struct RunReader {
    explicit RunReader(NextPart parts) : next(std::move(parts)), in(next) {}
    NextPart next;
    PartReader in;
  };

  Bytes take_run();
  void spill_run();
  NextPart parts_between(std::uint64_t begin, std::uint64_t end);
  void queue_next_of(PartReader& run);
  void fail_with(int error);

  std::string source_;
  Status status_;
  std::uint64_t size_ = 0;
  std::vector<std::pair<std::string, Bytes>> unsorted_;
  std::size_t unsorted_bytes_ = 0;
  int fd_ = -1;
  std::vector<std::uint64_t> bounds_{0};  ///< Of the runs in the file.
  Bytes last_run_;                        ///< Stays in memory.

  std::deque<RunReader> readers_;
  std::map<std::string, PartReader*> heads_;  ///< The next part of each run, by its order.
  std::uint64_t part_left_ = 0;               ///< Of the first of them; 0: it has not begun.
  Bytes joined_;
};

}  // namespace parley
