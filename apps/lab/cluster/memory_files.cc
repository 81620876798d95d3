// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/memory_files.h"

#include "core/base/codec.h"

namespace parley {
namespace {

class MemoryOutput final : public FileOutput {
 public:
  explicit MemoryOutput(FilePath path) : path_(std::move(path)) {}
  Status append(ByteView bytes) override {
    Writer{content_}.raw(bytes);
    return {};
  }
  Status commit() override { return path_.replace(content_); }

 private:
  FilePath path_;
  Bytes content_;
};

class FingerprintChecksum final : public FileChecksum {
 public:
  void add(ByteView bytes) override { Writer{content_}.raw(bytes); }
  Digest finish() override {
    Digest digest{};
    std::ranges::copy(written([&](Writer& out) { out.u64(fingerprint(content_)); }).view(),
                      digest.bytes.begin());
    return digest;
  }

 private:
  Bytes content_;
};

}  // namespace

FileSystem::Facts MemoryFiles::inspect(const std::string& path) {
  if (const auto file = files_.find(path); file != files_.end())
    return {Kind::File, now_() - file->second.written_at};
  const std::string prefix = path + '/';
  const auto inner = files_.lower_bound(prefix);
  return {inner != files_.end() && inner->first.starts_with(prefix) ? Kind::Directory
                                                                    : Kind::Missing};
}

Result<FileInput> MemoryFiles::open(const std::string& path) {
  const auto file = files_.find(path);
  if (file == files_.end()) return Error{ErrorCode::Io, "no such file"};
  const SharedBytes content = file->second.content;
  return FileInput{content.size(),
                   [content](std::uint64_t offset, std::size_t size) -> Result<Bytes> {
                     PARLEY_ASSERT(offset + size <= content.size());
                     return to_bytes(content.view().subspan(offset, size));
                   }};
}

Result<std::vector<std::string>> MemoryFiles::list(const std::string& path) {
  const std::string prefix = path + '/';
  std::vector<std::string> names;
  for (auto at = files_.lower_bound(prefix); at != files_.end() && at->first.starts_with(prefix);
       ++at) {
    const std::string_view rest = std::string_view{at->first}.substr(prefix.size());
    const std::string_view name = rest.substr(0, rest.find('/'));
    if (names.empty() || names.back() != name) names.emplace_back(name);
  }
  return names;
}

Status MemoryFiles::replace(const std::string& path, ByteView content) {
  if (fails_writes_) return Error{ErrorCode::Io, path + ": cannot write: Input/output error"};
  files_[path] = {SharedBytes{content}, now_()};
  return {};
}

std::unique_ptr<FileOutput> MemoryFiles::create(const std::string& path) {
  return std::make_unique<MemoryOutput>(at(path));
}

Status MemoryFiles::rename(const std::string& from, const std::string& to) {
  if (fails_writes_) return Error{ErrorCode::Io, "Input/output error"};
  for (const auto& [path, file] : std::exchange(files_, {}))
    files_[(path + '/').starts_with(from + '/') ? to + path.substr(from.size()) : path] = file;
  return {};
}

Status MemoryFiles::remove(const std::string& path) {
  if (fails_writes_) return Error{ErrorCode::Io, "Input/output error"};
  files_.erase(path);
  return {};
}

std::unique_ptr<FileChecksum> MemoryFiles::make_checksum() {
  return std::make_unique<FingerprintChecksum>();
}

}  // namespace parley
