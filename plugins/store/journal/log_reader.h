// SPDX-License-Identifier: Apache-2.0
//
// Reads the snapshot and the records of one instance from the places where a scan found them.
// Every frame is verified again when it is read.
#pragma once

#include <memory>

#include "core/api/input.h"
#include "plugins/store/journal/file_reader.h"

namespace parley::journal {

/// Reads the changes of one file in order.
class ChangeReader {
 public:
  static Result<ChangeReader> open(const std::filesystem::path& directory, const Place& start);
  /// An error if there is no further change.
  Result<StoredChange> next();
  /// Valid until the next call of either method.
  Result<ByteView> read(const Extent& extent);

 private:
  explicit ChangeReader(FileReader file) : file_(std::move(file)) {}
  Status enter_frame(std::uint64_t offset);
  Error changed(std::uint64_t offset) const;

  FileReader file_;
  std::uint64_t offset_ = 0;
  std::uint64_t frame_end_ = 0;
};

class RecordReader {
 public:
  /// Precondition: `places` is complete.
  RecordReader(std::filesystem::path directory, InstanceId instance, const Places& places)
      : directory_(std::move(directory)),
        instance_(instance),
        runs_(places.runs()),
        next_(places.trimmed() + 1),
        end_(places.next()) {}

  bool at_end() const { return next_ == end_; }
  /// The bytes are valid until the next call. Precondition: not at_end.
  Result<RecordStream::Record> next();

 private:
  std::filesystem::path directory_;
  InstanceId instance_;
  Places::Runs runs_;  ///< Those that have not been entered yet.
  std::uint64_t next_;
  std::uint64_t end_;
  std::optional<ChangeReader> changes_;
};

/// The snapshot, and the records either in memory or as a stream.
Result<Recovered> read_log(const std::filesystem::path& directory, InstanceId instance,
                           const Places& places, bool as_stream);

}  // namespace parley::journal
