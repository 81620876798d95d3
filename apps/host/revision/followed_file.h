// SPDX-License-Identifier: Apache-2.0
//
// The files that `parley run --follow` proposes: the deployment file, its sources and its password.
// Comments at the top of the file, "# --delete NAME" and "# --without NODE", stand for those
// options of `parley apply`, so that they change together with the file.
#pragma once

#include "apps/host/revision/document.h"

namespace parley::revision {

struct FollowedFile {
  DocumentFiles files{};
  std::string password{};
  std::vector<std::string> deletes{};
  std::vector<std::string> without{};
  std::string problem{};  ///< Why it cannot be proposed.
  std::string sha256{};   ///< Of the deployment file alone, in hexadecimal.
  /// Equal on nodes with equal files. The password enters it only through a slow hash.
  std::uint64_t digest = 0;
};

class FileWatcher {
 public:
  /// `directories`: as in OpenOptions.
  FileWatcher(std::filesystem::path file, std::vector<std::filesystem::path> directories)
      : file_(std::move(file)), directories_(std::move(directories)) {}

  /// Null unless the files have changed since the last call.
  std::shared_ptr<const FollowedFile> poll();

 private:
  bool has_changed() const;
  void read_sources_and_password(FollowedFile& followed);

  std::filesystem::path file_;
  std::vector<std::filesystem::path> directories_;
  std::shared_ptr<const FollowedFile> latest_;
  std::map<std::string, std::string> sources_;  ///< By the path on this machine.
  std::string password_file_;
  std::uint64_t polls_ = 0;
};

}  // namespace parley::revision
