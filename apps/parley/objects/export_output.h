// SPDX-License-Identifier: Apache-2.0
//
// Where an export goes. A file is written aside and then renamed, so it is replaced whole or not at
// all. A pipe, a device and `-`, the standard output, are written directly.
#pragma once

#include <cstdio>
#include <string>

#include "apps/host/os/incremental_sync.h"
#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

/// Whether an export to this path is written directly.
bool is_stream_path(const std::string& path);
/// The standard output, or the standard error if the export itself goes there.
std::FILE* report_stream_for(const std::string& path);

class ExportOutput {
 public:
  /// Opening a FIFO waits for its reader.
  explicit ExportOutput(std::string path);
  /// Removes a file that was not committed.
  ~ExportOutput();
  ExportOutput(const ExportOutput&) = delete;
  ExportOutput& operator=(const ExportOutput&) = delete;

  /// The first failure. After it, nothing more is written.
  const Status& status() const { return status_; }
  void write(ByteView bytes);
  Status commit();

 private:
  void open_aside();
  void fail_with(const std::string& cause);

  std::string path_;
  std::string aside_;  ///< Empty unless this object has a file to rename or to remove.
  int fd_ = -1;
  IncrementalSync sync_;
  Status status_;
};

}  // namespace parley
