// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/disk_reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <thread>

#include "apps/control/node_environment.h"
#include "core/base/duration.h"

namespace parley {
namespace {

constexpr std::uint64_t reserve_granule = std::uint64_t{64} << 10;
/// The reserve grows in steps, so that it holds its lock only briefly.
constexpr std::uint64_t reserve_step = std::uint64_t{4} << 20;
/// The reserve leaves this much to the node's small files.
constexpr std::uint64_t unreserved_bytes = std::uint64_t{1} << 20;
constexpr std::uint64_t opening_bytes_max = std::uint64_t{32} << 20;

int open_reserve(const std::filesystem::path& directory) {
  return ::open((directory / "reserve").c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_CREAT, 0600);
}

struct OpenReserves {
  std::mutex mutex;
  std::set<DiskReserve*> all;
};

OpenReserves& open_reserves() {
  // It is never destroyed, because a thread that hangs on its disk may outlive `main`.
  static OpenReserves* const reserves = std::make_unique<OpenReserves>().release();
  return *reserves;
}

}  // namespace

DiskReserve::DiskReserve(std::filesystem::path directory)
    : directory_(std::move(directory)), file_(open_reserve(directory_)) {
  struct stat found {};
  if (file_ >= 0 && ::fstat(file_, &found) == 0)
    held_ = static_cast<std::uint64_t>(found.st_blocks) * 512 / reserve_granule * reserve_granule;
  make_room(std::min(measure().capacity / 16, opening_bytes_max));
  const std::lock_guard lock{open_reserves().mutex};
  open_reserves().all.insert(this);
}

DiskReserve::~DiskReserve() {
  const std::lock_guard lock{open_reserves().mutex};
  open_reserves().all.erase(this);
  if (file_ >= 0) ::close(file_);
}

DiskReserve::Space DiskReserve::measure() const {
  struct statvfs found {};
  if (::statvfs(directory_.c_str(), &found) != 0) return {.held = held_};
  return {found.f_blocks * found.f_frsize, found.f_bavail * found.f_frsize, held_};
}

DiskReserve::Space DiskReserve::space() {
  const std::lock_guard lock{mutex_};
  return measure();
}

void DiskReserve::resize(std::uint64_t bytes) {
  target_ = bytes;
  const std::uint64_t wanted = bytes + bytes / 16 + reserve_granule;
  {
    const std::lock_guard lock{mutex_};
    if (file_ < 0) file_ = open_reserve(directory_);
    // While the disk has room, the file starts over, because it then keeps a size of 0.
    if (held_ > wanted + wanted / 4) shrink_to(measure().free > held_ ? 0 : wanted);
    if (held_ >= bytes || SteadyClock::now() < grows_from_.load()) return;
  }
  while (grow_towards(wanted)) std::this_thread::sleep_for(100us);
}

/// The blocks lie beyond the file's end, so that a copy of the directory does not include them.
bool DiskReserve::grow_towards(std::uint64_t bytes) {
  const std::lock_guard lock{mutex_};
  const std::uint64_t free = measure().free;
  const std::uint64_t left_free = leaves_room_ ? 2 * bytes : unreserved_bytes;
  if (file_ < 0 || held_ >= bytes || free <= left_free) return false;
  const std::uint64_t step =
      std::min({bytes - held_, free - left_free, reserve_step}) / reserve_granule * reserve_granule;
  if (step == 0 || ::fallocate(file_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(held_),
                               static_cast<off_t>(step)) != 0)
    return false;
  held_ += step;
  return true;
}

/// Only a truncation that makes the file shorter is certain to free the blocks beyond its end.
void DiskReserve::shrink_to(std::uint64_t bytes) {
  held_ = bytes / reserve_granule * reserve_granule;
  const auto size = static_cast<off_t>(held_);
  if (::ftruncate(file_, size + 1) != 0 || ::ftruncate(file_, size) != 0) held_ = 0;
}

bool DiskReserve::make_room(std::uint64_t bytes) {
  const Space now = space();
  if (now.free >= bytes || !release(bytes - now.free)) return false;
  grows_from_ = SteadyClock::now() + 1s;
  return true;
}

bool DiskReserve::make_room_for(const std::filesystem::path& file, std::uint64_t bytes) {
  const std::lock_guard lock{open_reserves().mutex};
  return std::ranges::any_of(open_reserves().all, [&](DiskReserve* each) {
    return file.string().starts_with((each->directory_ / "").string()) &&
           each->make_room(bytes + reserve_granule);
  });
}

bool DiskReserve::release(std::uint64_t bytes) {
  const std::lock_guard lock{mutex_};
  if (held_ == 0) return false;
  shrink_to(held_ - std::min(held_, bytes));
  return true;
}

bool DiskReserve::on_shortage(std::uint64_t bytes) {
  if (bytes > 0 && release(bytes)) return true;
  awaited_ = bytes > 0 ? awaited_disk_space.data() : "a file descriptor";
  waited_at_ = SteadyClock::now();
  std::this_thread::sleep_for(20ms);
  return may_wait_;
}

const char* DiskReserve::awaited() const {
  return SteadyClock::now() - waited_at_.load() < 1s ? awaited_.load() : nullptr;
}

}  // namespace parley
