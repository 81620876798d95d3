// SPDX-License-Identifier: Apache-2.0
//
// How the stores get by with little disk space and few descriptors. A system call that fails for
// lack of either has damaged nothing, so it can be repeated once the node has freed some.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>

namespace parley::disk {

/// The argument of Store::on_shortage.
using Retry = std::function<bool(std::uint64_t bytes)>;

/// While it exists, the functions of file.h pass this thread's shortages to `retry`.
class RetryScope {
 public:
  explicit RetryScope(const Retry& retry);
  ~RetryScope();
  RetryScope(const RetryScope&) = delete;

  /// Whether to repeat the call that has just failed to write `bytes`. It leaves errno unchanged.
  static bool repeats(std::uint64_t bytes);

 private:
  const Retry* outer_;
};

/// Space is freed in whole files, so a small disk gets smaller ones than `configured`.
std::uint64_t segment_size_for(const std::filesystem::path& directory, std::uint64_t configured);
/// How many files a store may keep open, if it would like to keep `wanted`.
std::size_t open_files_allowed(std::size_t wanted);

}  // namespace parley::disk
