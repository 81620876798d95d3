// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/state_file.h"

#include <fmt/format.h>

#include "core/base/codec.h"

namespace parley {
namespace {

constexpr std::string_view magic = "PARLEYOB";
constexpr std::uint8_t format_version = 1;
constexpr std::size_t digest_size = sizeof(Digest::bytes);
constexpr std::size_t head_size_max = std::size_t{64} << 10;

}  // namespace

Status copy_export(const NextPart& next, std::uint64_t size, ExportOutput& out) {
  std::uint64_t copied = 0;
  for (ByteView part = next(); out.status() && !part.empty(); part = next()) {
    out.write(part);
    copied += part.size();
  }
  if (!out.status() || copied == size) return out.status();
  return Error{ErrorCode::Unavailable,
               fmt::format("the export is incomplete: it ended after {} of {} bytes. Discard it, "
                           "and export to a faster destination or under less load",
                           copied, size)};
}

Status write_state_file(const StateFileHead& head, const NextPart& next, ExportOutput& out) {
  Bytes start = to_bytes(magic);
  Writer writer{start};
  writer.u8(format_version);
  writer.text(head.type);
  writer.text(head.object);
  writer.text(head.deployment);
  writer.varint(head.size);
  Sha256Stream hash;
  hash.add(start);
  out.write(start);
  const NextPart hashed = [&] {
    const ByteView part = next();
    hash.add(part);
    return part;
  };
  if (Status copied = copy_export(hashed, head.size, out); !copied) return copied;
  out.write(hash.finish().bytes);
  return out.status();
}

Error StateFileReader::malformed(const std::string& expected, const std::string& found) const {
  if (!input_.status()) return input_.status().error();
  return {ErrorCode::BadSource, input_.path() + ": expected " + expected + ", found " + found};
}

Status StateFileReader::read_head() {
  const ByteView start = input_.peek(head_size_max);
  if (start.size() <= magic.size() || !text_of(start).starts_with(magic)) {
    return malformed("a file written by `parley objects export` or an uncompressed RDB file",
                     start.empty() ? "no data" : "another kind of file");
  }
  Reader reader{start.subspan(magic.size())};
  if (const std::uint8_t found = reader.u8(); found != format_version) {
    return malformed("version " + std::to_string(format_version) + " of the format",
                     "version " + std::to_string(found));
  }
  head_.type = reader.text();
  head_.object = reader.text();
  head_.deployment = reader.text();
  head_.size = reader.varint();
  if (!reader.ok()) return damaged();
  left_ = head_.size;
  hash_.finish();
  hash_.add(input_.read(start.size() - reader.remaining()));
  return {};
}

Result<ByteView> StateFileReader::read(std::size_t size) {
  const bool is_last = left_ <= size;
  if (is_last) size = left_;
  // One more byte shows whether anything follows the checksum.
  const ByteView bytes = input_.read(is_last ? size + digest_size + 1 : size);
  if (bytes.size() < size) return damaged();
  left_ -= size;
  hash_.add(bytes.first(size));
  if (is_last && !equal(hash_.finish().bytes, bytes.subspan(size))) return damaged();
  return bytes.first(size);
}

}  // namespace parley
