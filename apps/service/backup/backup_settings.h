// SPDX-License-Identifier: Apache-2.0
//
// The [backup] section of a deployment. The kernel carries it without reading it.
#pragma once

#include <string>
#include <vector>

#include "core/base/duration.h"

namespace parley {

inline constexpr const char* bucket_credentials_file = "s3.credentials";

struct BackupSettings {
  std::string directory{};  ///< A path, or s3://BUCKET/PREFIX.
  Duration interval{};
  Duration base_every{};
  Duration retention{};
  std::vector<std::string> objects{};  ///< Empty: all.
  std::vector<std::string> nodes{};    ///< Empty: all that have a replica.
  // Only for a bucket. The credentials are no setting, because settings are replicated and stored.
  std::string endpoint{};  ///< Empty: as the environment says, like `region`.
  std::string region{};
  bool instance_role = false;
  /// The local folder in which a release without buckets would have kept this backup.
  std::string literal_directory{};
  /// The path of bucket_credentials_file beside the deployment file. It need not exist.
  std::string credentials_file{};

  friend bool operator==(const BackupSettings&, const BackupSettings&) = default;
};

}  // namespace parley
