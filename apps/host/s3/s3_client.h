// SPDX-License-Identifier: Apache-2.0
//
// Sends requests to one bucket, and repeats those that fail. Every request that Parley makes may be
// repeated safely. One thread sends, and any thread may call the functions that say so.
#pragma once

#include <condition_variable>
#include <mutex>

#include "apps/host/s3/s3_address.h"
#include "apps/host/s3/s3_role.h"
#include "apps/host/s3/s3_transport.h"

namespace parley {

enum class S3Retries : std::uint8_t {
  Limited,  ///< A command gives up after some seconds.
  Endless,  ///< A node waits until the bucket is back.
};

class S3Client {
 public:
  static constexpr std::size_t parallel_max = 32;

  /// If `location` is an error, every request fails with it.
  S3Client(Result<S3Location> location, const BackupSettings& settings, S3Retries retries)
      : location_(std::move(location)),
        credentials_(S3CredentialSource::from_environment(settings.credentials_file)),
        role_(S3RoleSource::from_environment(settings.instance_role)),
        retries_(retries) {}

  /// The failure of a reply names the bucket's URL and the cause, and contains no secret.
  /// Precondition: there are at most `parallel_max` requests.
  std::vector<S3Reply> send_all(std::span<const S3Request> requests);
  S3Reply send(const S3Request& request) { return std::move(send_all({&request, 1}).front()); }

  S3Retries retries() const { return retries_; }

  // Any thread may call these.
  /// Why the present requests are being repeated. Empty if they are not.
  std::string retry_cause() const;
  /// The first failure that would be retried becomes final, and all later requests fail at once.
  void stop_retrying();
  /// Also interrupts the present requests.
  void cancel();

 private:
  std::vector<S3Reply> attempt(std::span<const S3Request* const> requests);
  bool follow_region(std::span<const S3Reply> replies);
  bool may_repeat(const S3Request& request, const S3Reply& reply) const;
  /// False: the client has stopped retrying.
  bool back_off(int failures, const std::string& cause);

  Result<S3Location> location_;
  S3CredentialSource credentials_;
  S3Role role_;
  S3Retries retries_;
  S3Transport transport_;
  std::atomic<bool> is_cancelled_ = false;
  mutable std::mutex mutex_;
  std::condition_variable has_stopped_;
  bool is_stopped_ = false;
  std::string retry_cause_;
};

}  // namespace parley
