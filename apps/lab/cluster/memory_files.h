// SPDX-License-Identifier: Apache-2.0
//
// A file system in memory. Each change is durable at once.
#pragma once

#include "apps/control/file_path.h"
#include "apps/lab/world/disk.h"

namespace parley {

class MemoryFiles final : public FileSystem {
 public:
  /// `files` outlives it.
  MemoryFiles(StoredFiles& files, std::function<Duration()> now)
      : files_(files), now_(std::move(now)) {}

  FilePath at(std::string path) { return {*this, std::move(path)}; }
  void fail_writes(bool fails) { fails_writes_ = fails; }

  Facts inspect(const std::string& path) override;
  Result<FileInput> open(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override;
  Status replace(const std::string& path, ByteView content) override;
  std::unique_ptr<FileOutput> create(const std::string& path) override;
  Status make_directory(const std::string& /*path*/) override { return {}; }
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  std::optional<Space> shared_space(const std::string& /*path*/,
                                    const std::string& /*other*/) override {
    return std::nullopt;
  }
  std::unique_ptr<FileChecksum> make_checksum() override;
  void with_known_content(const std::string& path, const KnownContentUser& work) override {
    work(known_[path]);
  }

 private:
  StoredFiles& files_;
  std::function<Duration()> now_;
  std::map<std::string, std::optional<std::string>> known_;
  bool fails_writes_ = false;
};

}  // namespace parley
