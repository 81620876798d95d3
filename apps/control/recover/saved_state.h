// SPDX-License-Identifier: Apache-2.0
//
// The file in which a survivor keeps the state of one object, from the moment that `parley recover`
// has chosen it until the new instance has opened with that state.
//
//   file = { size:u32 fingerprint:u64 part }
#pragma once

#include "apps/control/file_path.h"
#include "apps/service/transfer/surviving_state.h"

namespace parley::recover {

/// `recovery` is Generation::id, and `source` the instance that the state was taken from.
FilePath saved_state_file(const FilePath& directory, std::uint64_t recovery, InstanceId source);
/// Removes the files of all other recoveries, which were abandoned.
void discard_other_saved_states(const FilePath& directory, std::uint64_t recovery);

/// Reads the whole file. One that ends between two parts passes.
bool is_saved_state_intact(const FilePath& file);

class SavedStateWriter {
 public:
  SavedStateWriter(const ServiceDriver& driver, InstanceId source, const FilePath& file)
      : state_(driver, source), output_(file.system().create(file.string())) {}

  /// Appends a few MiB, so that the node keeps answering. Returns whether the file is complete.
  Result<bool> write_some();
  /// The caller commits it once it is complete.
  const std::shared_ptr<FileOutput>& output() const { return output_; }

 private:
  SurvivingState state_;
  std::shared_ptr<FileOutput> output_;
};

/// A StateInstaller::ReadPart.
class SavedStateReader {
 public:
  explicit SavedStateReader(FilePath file) : file_(std::move(file)) {}
  Result<Bytes> operator()(std::uint64_t number);
  /// Where the part after the one that was read last begins.
  std::uint64_t end() const { return end_; }

 private:
  FilePath file_;
  std::uint64_t number_ = 0;  ///< Of the part that begins at `offset_`.
  std::uint64_t offset_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace parley::recover
