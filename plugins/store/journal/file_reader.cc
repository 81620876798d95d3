// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/file_reader.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include "core/base/digest.h"
#include "plugins/store/disk/checksum.h"

namespace parley::journal {
namespace {

/// A multiple of 8, as the checksum of format 2 requires.
constexpr std::uint64_t piece_size = 64 << 10;
constexpr std::uint64_t varint_size_max = 10;

}  // namespace

std::filesystem::path path_of(const std::filesystem::path& directory, FileNumber number) {
  // Names of equal width sort in the order of the files.
  const std::string digits = std::to_string(number);
  return directory / (std::string(20 - digits.size(), '0') + digits + ".journal");
}

std::optional<FileNumber> file_number_of(const std::filesystem::path& path) {
  const FileNumber number = std::strtoull(path.filename().c_str(), nullptr, 10);
  if (number == 0 || path_of({}, number) != path.filename()) return std::nullopt;
  return number;
}

Result<FileReader> FileReader::open(const std::filesystem::path& path) {
  Result<disk::File> file = disk::File::open(path, disk::File::Mode::Read);
  if (!file) return file.error();
  const Result<std::uint64_t> size = file->size();
  if (!size) return size.error();
  FileReader reader;
  reader.file_ = std::move(*file);
  reader.size_ = *size;
  reader.head_ = decode_file_head(reader.read({0, file_head_size}));
  if (reader.failure_) return *reader.failure_;
  return reader;
}

void FileReader::guess_head() {
  if (frame_at(file_head_size)) return;
  const std::optional<FileHead> named = head_;
  const std::uint64_t salt = Reader{read({format_text.size(), 8})}.u64();
  for (const bool format_2 : {false, true}) {
    head_ = FileHead{salt, format_2};
    if (frame_at(file_head_size)) return;
  }
  head_ = named;
}

ByteView FileReader::read(const Extent& extent) {
  if (extent.offset >= size_) return {};
  const std::uint64_t wanted = std::min(extent.size, size_ - extent.offset);
  if (extent.offset < buffer_offset_ || extent.offset + wanted > buffer_offset_ + buffer_.size()) {
    buffer_.resize(std::min(std::max(wanted, piece_size), size_ - extent.offset));
    buffer_offset_ = extent.offset;
    const Result<std::size_t> count = file_.read_at(extent.offset, buffer_);
    if (!count) failure_ = count.error();
    buffer_.resize(count ? *count : 0);
  }
  const ByteView rest = ByteView{buffer_}.subspan(extent.offset - buffer_offset_);
  return rest.first(std::min<std::uint64_t>(wanted, rest.size()));
}

std::optional<std::uint64_t> FileReader::payload_checksum(std::uint64_t offset,
                                                          const FrameHead& frame) {
  const std::uint64_t seed = payload_seed(head_->salt, frame.number);
  if (!head_->format_2 && frame.size <= piece_size) {
    return disk::checksum(read({offset, frame.size}), seed);
  }
  std::optional<disk::RunningChecksum> running;
  if (!head_->format_2) running.emplace(seed);
  // Format 2: Fingerprint::add of the whole payload, one word at a time.
  Fingerprint old;
  old.add(frame.check);
  old.add(frame.size);
  std::uint64_t tail = 0;
  for (std::uint64_t done = 0; done < frame.size; done += piece_size) {
    const std::uint64_t wanted = std::min(piece_size, frame.size - done);
    const ByteView piece = read({offset + done, wanted});
    if (piece.size() != wanted) return std::nullopt;
    if (running) {
      running->add(piece);
      continue;
    }
    Reader in{piece};
    while (in.remaining() >= 8) old.add(in.u64());
    for (int shift = 0; in.remaining() > 0; shift += 8) tail |= std::uint64_t{in.u8()} << shift;
  }
  old.add(tail);
  return running ? running->value() : old.value();
}

std::optional<FrameHead> FileReader::frame_at(std::uint64_t offset) {
  const std::optional<FrameHead> frame = decode_frame_head(read({offset, frame_head_size}));
  if (!head_ || !frame || frame->check != check_of(*frame, *head_)) return std::nullopt;
  const std::uint64_t payload = offset + frame_head_size;
  if (frame->size > size_ - payload) return std::nullopt;
  return payload_checksum(payload, *frame) == frame->checksum ? frame : std::nullopt;
}

std::optional<std::uint64_t> FileReader::find_frame(std::uint64_t from) {
  constexpr std::uint64_t step = 4 << 10;
  while (head_ && from + frame_head_size <= size_) {
    const std::size_t found = text_of(read({from, step + frame_mark.size()})).find(frame_mark);
    if (found == std::string_view::npos) {
      from += step;
    } else if (frame_at(from + found)) {
      return from + found;
    } else {
      from += found + 1;
    }
  }
  return std::nullopt;
}

std::optional<std::uint64_t> FileReader::take_varint(std::uint64_t& offset) {
  const ByteView bytes = read({offset, varint_size_max});
  Reader in{bytes};
  const std::uint64_t value = in.varint();
  if (!in.ok()) return std::nullopt;
  offset += bytes.size() - in.remaining();
  return value;
}

std::optional<StoredChange> FileReader::change_at(std::uint64_t offset, std::uint64_t frame_end) {
  Reader in{read({offset, 3})};
  StoredChange change{InstanceId{in.u16()}, static_cast<ChangeKind>(in.u8())};
  bool ok = in.ok() && change.kind >= ChangeKind::Append && change.kind <= ChangeKind::Snapshot;
  offset += 3;
  const auto take_number = [&] {
    const std::optional<std::uint64_t> number = take_varint(offset);
    ok = ok && number && offset <= frame_end;
    return ok ? *number : 0;
  };
  const auto take_extent = [&] {
    const std::uint64_t size = take_number();
    ok = ok && size <= frame_end - offset;
    return ok ? Extent{std::exchange(offset, offset + size), size} : Extent{};
  };
  change.index = take_number();
  if (change.kind == ChangeKind::Append) change.record = take_extent();
  if (change.kind == ChangeKind::Snapshot) {
    for (std::uint64_t left = take_number(); left > 0 && ok; --left) {
      change.chunks.push_back(take_extent());
    }
  }
  change.end = offset;
  if (!ok) return std::nullopt;
  return change;
}

bool FileReader::only_zeros_from(std::uint64_t offset) {
  for (; offset < size_; offset += piece_size) {
    const ByteView piece = read({offset, piece_size});
    const bool zeros = std::all_of(piece.begin(), piece.end(), [](auto byte) { return byte == 0; });
    if (!zeros || piece.size() != std::min(piece_size, size_ - offset)) return false;
  }
  return true;
}

}  // namespace parley::journal
