// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/state_file.h"

#include <fcntl.h>
#include <unistd.h>
#include <cerrno>
#include <fstream>
#include <sstream>

#include "core/base/codec.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

constexpr std::string_view magic = "PARLEYOB";
constexpr std::uint8_t version = 1;
constexpr std::size_t digest_size = sizeof(Digest::bytes);

Error malformed(const std::string& expected, const std::string& found) {
  return {ErrorCode::BadSource, "expected " + expected + ", found " + found};
}

}  // namespace

Bytes encode_state_file(const StateFile& file) {
  Bytes out = to_bytes(magic);
  Writer writer{out};
  writer.u8(version);
  writer.text(file.type);
  writer.text(file.object);
  writer.text(file.deployment);
  writer.bytes(file.state);
  const Digest digest = sha256(out);
  writer.raw(digest.bytes);
  return out;
}

Result<StateFile> decode_state_file(ByteView bytes) {
  if (bytes.size() < magic.size() + 1 + digest_size ||
      text_of(bytes.first(magic.size())) != magic) {
    return malformed("a file written by `parley objects export` or an uncompressed RDB file",
                     "another kind of file");
  }
  if (bytes[magic.size()] != version) {
    return malformed("version " + std::to_string(version) + " of the format",
                     "version " + std::to_string(bytes[magic.size()]));
  }
  const ByteView content = bytes.first(bytes.size() - digest_size);
  if (!equal(sha256(content).bytes, bytes.last(digest_size))) {
    return malformed("a valid checksum", "a damaged or truncated file");
  }
  Reader reader{content.subspan(magic.size() + 1)};
  StateFile file;
  file.type = reader.text();
  file.object = reader.text();
  file.deployment = reader.text();
  file.state = to_bytes(reader.bytes());
  if (!reader.finished()) return malformed("type, names and state", "something else");
  return file;
}

Status write_state_file(const std::filesystem::path& path, const StateFile& file) {
  return write_export_file(path, [&](Bytes& part) {
    part = encode_state_file(file);
    return false;
  });
}

Status write_export_file(const std::filesystem::path& path,
                         const std::function<bool(Bytes& part)>& next) {
  const std::filesystem::path aside = path.string() + ".new";
  std::ofstream out{aside, std::ios::binary};
  // An export holds all data, like a store. Some file systems have no permissions.
  std::error_code unsupported;
  std::filesystem::permissions(
      aside, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write, unsupported);
  for (bool more = true; more && out;) {
    Bytes part;
    more = next(part);
    out << text_of(part);
  }
  out.close();
  std::error_code failure;
  // Otherwise a power failure could leave an empty file in place of the previous export.
  const int fd = ::open(aside.c_str(), O_WRONLY | O_CLOEXEC);
  const bool synced = out && fd >= 0 && (::fsync(fd) == 0 || errno == EINVAL);
  if (fd >= 0) ::close(fd);
  if (synced) std::filesystem::rename(aside, path, failure);
  if (synced && !failure) return {};
  std::error_code ignored;
  std::filesystem::remove(aside, ignored);
  return Error{ErrorCode::Io, path.string() + ": cannot be written"};
}

Result<StateFile> read_state_file(const std::filesystem::path& path) {
  std::ifstream in{path, std::ios::binary};
  std::ostringstream content;
  content << in.rdbuf();
  if (!in) return Error{ErrorCode::Io, path.string() + ": cannot be read"};
  Result<StateFile> file = decode_state_file(view_of(content.str()));
  if (file) return file;
  return Error{file.error().code, path.string() + ": " + file.error().message};
}

}  // namespace parley
