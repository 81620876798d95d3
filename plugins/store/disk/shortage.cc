// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/disk/shortage.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace parley::disk {
namespace {

constinit thread_local const Retry* retry_of_thread = nullptr;

}  // namespace

RetryScope::RetryScope(const Retry& retry) : outer_(std::exchange(retry_of_thread, &retry)) {}

RetryScope::~RetryScope() {
  retry_of_thread = outer_;
}

bool RetryScope::repeats(std::uint64_t bytes) {
  const int failure = errno;
  const bool lacks_space = failure == ENOSPC || failure == EDQUOT;
  const bool again = (lacks_space || failure == EMFILE || failure == ENFILE) &&
                     retry_of_thread != nullptr && *retry_of_thread &&
                     (*retry_of_thread)(lacks_space ? std::max<std::uint64_t>(bytes, 1) : 0);
  errno = failure;
  return again;
}

std::uint64_t segment_size_for(const std::filesystem::path& directory, std::uint64_t configured) {
  constexpr std::uint64_t size_min = std::uint64_t{256} << 10;
  std::error_code unknown;
  const std::uint64_t capacity = std::filesystem::space(directory, unknown).capacity;
  if (unknown || capacity == 0) return configured;
  return std::min(configured, std::max(capacity / 128, size_min));
}

std::size_t open_files_allowed(std::size_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return wanted;
  return std::min<std::size_t>(wanted, limit.rlim_cur / 16);
}

}  // namespace parley::disk
