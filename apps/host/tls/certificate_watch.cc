// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/certificate_watch.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

namespace parley {
namespace {

/// The time of the last change of status also covers a copy that preserves the other times, and a
/// correction of the file's mode.
std::string stamp_of_certificate(const CertificateWatch::Files& files) {
  std::string stamp;
  for (const std::filesystem::path& file : files) {
    struct stat facts {};
    if (::stat(file.c_str(), &facts) != 0) facts = {};
    stamp += fmt::format("{} {} {} {}.{}\n", facts.st_dev, facts.st_ino, facts.st_size,
                         facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec);
  }
  return stamp;
}

}  // namespace

CertificateWatch::CertificateWatch(const Files& files)
    : read_stamp_(stamp_of_certificate(files)), seen_stamp_(read_stamp_) {}

bool CertificateWatch::is_due(const Files& files, Duration now) {
  const std::string stamp = stamp_of_certificate(files);
  // A chain that is still being written could be valid, and yet lack its issuers.
  if (std::exchange(seen_stamp_, stamp) != stamp) return false;
  is_retry_ = std::exchange(read_stamp_, stamp) == stamp;
  return !is_retry_ || (retries_at_ && now >= *retries_at_);
}

CertificateWatch::Change CertificateWatch::on_read(const Status& result, Duration now) {
  if (result) {
    retries_at_.reset();
    refusal_.clear();
    return Change::Renewed;
  }
  retries_at_ = now + retry_interval;
  if (!is_retry_ || refusal_ == result.error().message) return Change::None;
  refusal_ = result.error().message;
  return Change::Refused;
}

}  // namespace parley
