// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_file.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

constexpr std::string_view backup_magic = "PARLEYBK";
constexpr std::uint8_t backup_format = 10;
constexpr std::size_t backup_read_size = std::size_t{64} << 10;

Error damaged_backup(const std::filesystem::path& file, std::string_view why) {
  return {ErrorCode::BadSource, fmt::format("{}: {}", file.string(), why)};
}

NextPart backup_parts(std::ifstream& in, std::uint64_t begin, std::uint64_t end) {
  in.seekg(static_cast<std::streamoff>(begin));
  return [&in, left = end - begin, part = std::string{}]() mutable {
    part.resize(std::min<std::uint64_t>(left, backup_read_size));
    left -= part.size();
    in.read(part.data(), static_cast<std::streamsize>(part.size()));
    return in ? view_of(part) : ByteView{};
  };
}

}  // namespace

std::filesystem::path backup_file_path(const std::filesystem::path& series, bool is_base,
                                       std::uint64_t number) {
  return series / fmt::format("{:010}.{}", number, is_base ? "base" : "tail");
}

Result<BackupHead> read_backup_head(const std::filesystem::path& file) {
  std::error_code error;
  BackupHead head{.file_size = std::filesystem::file_size(file, error)};
  std::ifstream stream;
  if (!error) stream.open(file, std::ios::binary);
  if (!stream.is_open()) {
    return Error{ErrorCode::Io, file.string() + ": cannot be read: " +
                                    (error ? error.message() : std::strerror(errno))};
  }
  const NextPart next = backup_parts(stream, 0, head.file_size);
  const ByteView start = next();
  Reader in{start};
  if (text_of(in.raw(backup_magic.size())) != backup_magic)
    return damaged_backup(file, "it is not a backup file");
  if (const std::uint8_t format = in.u8(); format != backup_format)
    return damaged_backup(file, fmt::format("expected format {}, found {}", backup_format, format));
  const ByteView encoded = in.bytes();
  const bool is_intact = in.u64() == fingerprint(encoded) && in.ok();
  head.content_offset = start.size() - in.remaining();
  Reader fields{encoded};
  head.origin.deployment = fields.text();
  const std::filesystem::path series = file.parent_path().parent_path() / fields.text();
  const bool is_base = fields.flag();
  const std::uint64_t number = fields.varint();
  head.span = {fields.varint(), fields.varint()};
  head.origin.code = read_code(fields);
  if (!is_intact || !fields.finished() || head.content_offset + sizeof(Digest) > head.file_size)
    return damaged_backup(file, "its header is damaged, or it is truncated");
  if (backup_file_path(series, is_base, number) != file)
    return damaged_backup(file, "it was written under another name, or in another folder");
  return head;
}

Status read_backup_content(const std::filesystem::path& file,
                           const std::function<void(const NextPart&)>& read) {
  const Result<BackupHead> head = read_backup_head(file);
  if (!head) return head.error();
  const std::uint64_t end = head->file_size - sizeof(Digest);
  std::ifstream in{file, std::ios::binary};
  Sha256Stream hash;
  const NextPart next = backup_parts(in, 0, end);
  for (ByteView part = next(); !part.empty(); part = next()) hash.add(part);
  if (!equal(backup_parts(in, end, head->file_size)(), hash.finish().bytes))
    return damaged_backup(file, "its checksum is wrong, so it is damaged or truncated");
  read(backup_parts(in, head->content_offset, end));
  if (!in) return Error{ErrorCode::Io, file.string() + ": cannot be read to its end"};
  return {};
}

BackupFileWriter::BackupFileWriter(const std::filesystem::path& series, const BackupOrigin& origin,
                                   const BackupChunk& first)
    : path_(backup_file_path(series, first.is_base, first.number)),
      aside_(path_.string() + ".tmp"),
      fd_(::open(aside_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)) {
  check(fd_ >= 0);
  const SharedBytes head = written([&](Writer& out) {
    out.text(origin.deployment);
    out.text(series.filename().string());
    out.flag(first.is_base);
    out.varint(first.number);
    out.varint(first.span.from_ms);
    out.varint(first.span.to_ms);
    write_code(out, origin.code);
  });
  write(written([&](Writer& out) {
    for (const std::uint8_t byte : view_of(backup_magic)) out.u8(byte);
    out.u8(backup_format);
    out.bytes(head);
    out.u64(fingerprint(head));
  }));
}

BackupFileWriter::~BackupFileWriter() {
  if (fd_ < 0) return;
  ::unlink(aside_.c_str());
  ::close(fd_);
}

void BackupFileWriter::check(bool succeeded) {
  if (succeeded || !status_) return;
  const std::string cause = std::strerror(errno);
  status_ = Error{ErrorCode::Io, path_.string() + ": cannot be written: " + cause};
}

void BackupFileWriter::write(ByteView bytes) {
  hash_.add(bytes);
  while (status_ && !bytes.empty()) {
    const ssize_t size = ::write(fd_, bytes.data(), bytes.size());
    check(size >= 0 || errno == EINTR);
    if (size > 0) bytes = bytes.subspan(static_cast<std::size_t>(size));
  }
}

Status BackupFileWriter::append(const BackupChunk& chunk) {
  write(chunk.bytes);
  if (chunk.is_last) write(hash_.finish().bytes);
  if (status_)
    check(chunk.is_last ? ::fdatasync(fd_) == 0 : sync_.on_written(fd_, chunk.bytes.size()));
  if (!status_ || !chunk.is_last) return status_;
  check(::rename(aside_.c_str(), path_.c_str()) == 0);
  return status_ ? sync_directory(path_.parent_path()) : status_;
}

}  // namespace parley
