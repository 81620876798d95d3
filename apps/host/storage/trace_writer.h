// SPDX-License-Identifier: Apache-2.0
//
// A node's trace file, in the format of apps/checkers/trace/trace.h. Buffered: a killed
// process loses its last second. Each life of a node is a file of its own; the
// file of an earlier life is renamed, not overwritten.
//
// Another thread writes the file. If that fails or falls too far behind, the trace ends with a
// truncated event, so it never has a gap.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "apps/checkers/trace/trace.h"
#include "apps/host/os/spooler.h"
#include "apps/host/os/steady_clock.h"
#include "core/base/result.h"

namespace parley {

/// `base` with the node's name before its extension: "run.trace" -> "run.r1.trace".
std::filesystem::path trace_path(const std::filesystem::path& base, const std::string& node);

class TraceWriter {
 public:
  static constexpr std::size_t queued_bytes_max = std::size_t{64} << 20;

  /// Effect: the file has the header, as that of a new life. It fails if the path is wrong, but not
  /// if the disk is full, read-only, faulty or hung.
  static Result<std::unique_ptr<TraceWriter>> create(const std::filesystem::path& path,
                                                     TraceHeader header, bool owner_only = false);
  /// Waits for the file, unless it hangs.
  ~TraceWriter();
  TraceWriter(const TraceWriter&) = delete;

  /// Since the life began that the header names.
  Duration age() const { return SteadyClock::now() - began_; }
  /// Effect: appends to the buffer, which goes to the file when it is long.
  void record(const TraceEvent& event);
  /// Passes all that was recorded to the file's thread, and logs if the trace has ended.
  void flush();

 private:
  struct File;

  explicit TraceWriter(const std::filesystem::path& path);
  void end(const std::string& reason);

  std::shared_ptr<File> file_;
  SteadyClock::time_point began_ = SteadyClock::now();
  Bytes buffer_;
  bool has_ended_ = false;
  Spooler spooler_{"trace", 0s};  ///< The writer's destructor waits for it.
};

}  // namespace parley
