// SPDX-License-Identifier: Apache-2.0
//
// One base or tail of a continuous backup. It is written aside, synced and renamed, and never
// changes afterwards.
//
//   file = "PARLEYBK" format:u8 head:bytes fingerprint_of_head:u64 content sha256:32
//   head = deployment:text series:text is_base:flag number from_ms to_ms code
#pragma once

#include <filesystem>
#include <string>

#include "apps/host/code/object_code.h"
#include "apps/host/keys/sha256_stream.h"
#include "apps/host/os/incremental_sync.h"
#include "apps/service/backup/backup_recorder.h"
#include "core/base/result.h"

namespace parley {

/// What all files of a series have in common.
struct BackupOrigin {
  std::string deployment{};
  ObjectCode code{};
};

struct BackupHead {
  BackupOrigin origin{};
  BackupSpan span{};
  std::uint64_t content_offset = 0;
  std::uint64_t file_size = 0;
};

std::filesystem::path backup_file_path(const std::filesystem::path& series, bool is_base,
                                       std::uint64_t number);

/// Also fails if the file was written under another name or for another series.
Result<BackupHead> read_backup_head(const std::filesystem::path& file);

/// Checks the whole file, and only then gives its content to `read`.
Status read_backup_content(const std::filesystem::path& file,
                           const std::function<void(const NextPart&)>& read);

class BackupFileWriter {
 public:
  /// Takes only the head from `first`.
  BackupFileWriter(const std::filesystem::path& series, const BackupOrigin& origin,
                   const BackupChunk& first);
  /// Removes a file that is incomplete.
  ~BackupFileWriter();
  BackupFileWriter(const BackupFileWriter&) = delete;
  BackupFileWriter& operator=(const BackupFileWriter&) = delete;

  /// After the last chunk, the file is durable under its name.
  Status append(const BackupChunk& chunk);

 private:
  void write(ByteView bytes);
  void check(bool succeeded);

  std::filesystem::path path_;
  std::string aside_;
  Sha256Stream hash_;
  Status status_;
  IncrementalSync sync_;
  int fd_;
};

}  // namespace parley
