// SPDX-License-Identifier: Apache-2.0
//
// A library for LD_PRELOAD that makes every sync take at least PARLEY_BENCH_SYNC_US microseconds.
// The real sync still runs.
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <thread>

namespace {

int sync_slowly(long call, int descriptor) {
  const char* const setting = std::getenv("PARLEY_BENCH_SYNC_US");
  const std::chrono::microseconds least{setting == nullptr ? 0 : std::strtol(setting, nullptr, 10)};
  const auto end = std::chrono::steady_clock::now() + least;
  if (::syscall(call, descriptor) != 0) return -1;
  std::this_thread::sleep_until(end);
  return 0;
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int fsync(int fd) {
  return sync_slowly(SYS_fsync, fd);
}

extern "C" [[gnu::visibility("default")]] int fdatasync(int fildes) {
  return sync_slowly(SYS_fdatasync, fildes);
}
