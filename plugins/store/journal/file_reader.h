// SPDX-License-Identifier: Apache-2.0
//
// Reads the frames and changes of one journal file through a small buffer. Only a record or a
// snapshot chunk that the caller asks for is held in memory as a whole.
#pragma once

#include <filesystem>
#include <optional>
#include <vector>

#include "plugins/store/disk/file.h"
#include "plugins/store/journal/frame.h"
#include "plugins/store/journal/places.h"

namespace parley::journal {

std::filesystem::path path_of(const std::filesystem::path& directory, FileNumber number);
/// nullopt: not the name of a journal file.
std::optional<FileNumber> file_number_of(const std::filesystem::path& path);

struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

/// A change whose record or chunks are still on disk.
struct StoredChange {
  InstanceId instance{};
  ChangeKind kind{};
  std::uint64_t index = 0;
  Extent record{};
  std::vector<Extent> chunks{};
  std::uint64_t end = 0;  ///< The offset after it.
};

class FileReader {
 public:
  static Result<FileReader> open(const std::filesystem::path& path);

  const disk::File& file() const { return file_; }
  std::uint64_t size() const { return size_; }
  /// nullopt: the file's head is damaged.
  const std::optional<FileHead>& head() const { return head_; }
  /// Finds the format of a file whose head names none, or a wrong one, from its first frame.
  void guess_head();
  /// Set after a read has failed for another reason than a bad sector.
  const std::optional<Error>& failure() const { return failure_; }

  /// Valid until the next call. Shorter than asked for where the file ends or cannot be read.
  ByteView read(const Extent& extent);
  /// The frame at that offset, if its head and its payload are intact.
  std::optional<FrameHead> frame_at(std::uint64_t offset);
  /// The offset of the first intact frame at or after `from`.
  std::optional<std::uint64_t> find_frame(std::uint64_t from);
  /// nullopt: no well-formed change lies between `offset` and `frame_end`.
  std::optional<StoredChange> change_at(std::uint64_t offset, std::uint64_t frame_end);
  bool only_zeros_from(std::uint64_t offset);

 private:
  std::optional<std::uint64_t> payload_checksum(std::uint64_t offset, const FrameHead& frame);
  /// Reads a varint at `offset`, which moves past it.
  std::optional<std::uint64_t> take_varint(std::uint64_t& offset);

  disk::File file_;
  std::uint64_t size_ = 0;
  std::optional<FileHead> head_;
  std::optional<Error> failure_;
  Bytes buffer_;
  std::uint64_t buffer_offset_ = 0;
};

}  // namespace parley::journal
