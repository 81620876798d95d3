// SPDX-License-Identifier: Apache-2.0
//
// One base or tail of a continuous backup. It is written aside, synced and renamed, and never
// changes afterwards.
//
//   file = "PARLEYBK" format:u8 head:bytes fingerprint_of_head:u64 content sha256:32
//   head = deployment:text series:text is_base:flag number from_ms to_ms code
#pragma once

#include <string>

#include "apps/control/code/object_code.h"
#include "apps/control/file_path.h"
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

/// "2026-03-01T14:05:09.250Z".
std::string backup_time_text(std::uint64_t time_ms);

FilePath backup_file_path(const FilePath& series, bool is_base, std::uint64_t number);

/// Also fails if the file was written under another name or for another series.
Result<BackupHead> read_backup_head(const FilePath& file);

/// Checks the whole file, and only then gives its content to `read`.
Status read_backup_content(const FilePath& file, const std::function<void(const NextPart&)>& read);

class BackupFileWriter {
 public:
  /// Takes only the head from `first`.
  BackupFileWriter(const FilePath& series, const BackupOrigin& origin, const BackupChunk& first);

  /// After the last chunk, the file is durable under its name.
  Status append(const BackupChunk& chunk);

 private:
  void write(ByteView bytes);

  std::unique_ptr<FileOutput> file_;
  std::unique_ptr<FileChecksum> hash_;
  Status status_;
};

}  // namespace parley
