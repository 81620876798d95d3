// SPDX-License-Identifier: Apache-2.0
//
// Gets and renews the temporary credentials of a role: for a web identity, from a container's
// endpoint, or from the metadata service of an instance. Only the environment or the configuration
// makes it ask any of them. Its errors contain no secret. One thread uses it.
#pragma once

#include <functional>

#include "apps/host/s3/s3_credentials.h"
#include "apps/host/s3/s3_transport.h"
#include "apps/service/backup/backup_settings.h"

namespace parley {

/// The first of the three sources that is set counts.
struct S3RoleSource {
  static S3RoleSource from_environment(bool instance_role);

  std::string identity_file{};
  std::string role{};
  std::string session_name{};
  std::string sts_url{};  ///< Empty: that of Amazon in the bucket's region.

  std::string container_url{};
  std::string container_token{};
  std::string container_token_file{};

  std::string instance_url{};

  bool is_set() const { return !(identity_file + container_url + instance_url).empty(); }
};

class S3Role {
 public:
  using Send = std::function<S3Reply(const S3Call&)>;

  explicit S3Role(S3RoleSource source) : source_(std::move(source)) {}

  bool is_set() const { return source_.is_set(); }
  /// Asks again when half of the remaining lifetime has passed, and keeps the present credentials
  /// until they expire if that fails. ErrorCode::Unavailable: the source may answer a moment later.
  /// Precondition: is_set.
  Result<S3Credentials> credentials(const Send& send, const std::string& region,
                                    std::int64_t now_seconds);
  /// Call it when the bucket has refused a request, because the credentials may have been revoked.
  void renew_soon();

 private:
  S3RoleSource source_;
  S3Credentials credentials_;
  std::int64_t expires_at_ = 0;
  std::int64_t asked_at_ = 0;
  std::int64_t renews_at_ = 0;
};

/// Whether this process has any source of credentials. It sends no request.
Status check_s3_credentials(const BackupSettings& settings);

}  // namespace parley
