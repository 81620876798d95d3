// SPDX-License-Identifier: Apache-2.0
//
// Iterates over the records of a Recovered input. The kernel and the backends both use it.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "core/api/input.h"

namespace parley {

/// Reads the records that a store recovered, whether they came as a stream or in memory.
class RecoveredRecords {
 public:
  explicit RecoveredRecords(const Recovered& recovered)
      : cursor_(recovered.stream == nullptr ? nullptr : recovered.stream->open()),
        left_(recovered.records) {}

  /// The next record, valid until the next call; nullopt after the last one.
  std::optional<RecordStream::Record> next() {
    if (cursor_ != nullptr) {
      const std::optional<RecordStream::Record> record = cursor_->next();
      if (!record) cursor_.reset();
      return record;
    }
    if (left_.empty()) return std::nullopt;
    const Recovered::Record& record = left_.front();
    left_ = left_.subspan(1);
    return RecordStream::Record{record.index, record.bytes};
  }

 private:
  std::unique_ptr<RecordStream::Cursor> cursor_;
  std::span<const Recovered::Record> left_;
};

}  // namespace parley
