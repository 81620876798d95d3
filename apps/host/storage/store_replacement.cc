// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_replacement.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include "apps/host/os/replace_file.h"
#include "apps/host/storage/data_loss.h"
#include "apps/host/storage/disk_reserve.h"

namespace parley {
namespace {

std::filesystem::path incomplete_replacement(const std::filesystem::path& place) {
  return place.string() + ".repairing";
}
std::filesystem::path complete_replacement(const std::filesystem::path& place) {
  return place.string() + ".repaired";
}

Status rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  if (error) return Error{ErrorCode::Io, from.string() + ": cannot rename it: " + error.message()};
  return sync_directory(to.parent_path());
}

Status check_replaceable(const std::filesystem::path& place, unsigned copies,
                         DiskReserve* reserve) {
  struct stat own {};
  struct stat parent {};
  if (::lstat(place.c_str(), &own) != 0 || ::stat(place.parent_path().c_str(), &parent) != 0 ||
      !S_ISDIR(own.st_mode) || own.st_dev != parent.st_dev) {
    return Error{ErrorCode::Io,
                 place.string() +
                     ": expected a directory that can be renamed, found a link or a mount point"};
  }
  std::uintmax_t needed = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file{place, error}, end; !error && file != end;
       file.increment(error)) {
    std::error_code removed;
    const std::uintmax_t size = file->file_size(removed);
    if (!removed) needed += copies * size;
  }
  std::uintmax_t available = std::filesystem::space(place, error).available;
  // A running node copies only snapshots, and its reserve is sized for one of each log.
  if (reserve != nullptr && reserve->target() > 0) {
    needed = std::min<std::uintmax_t>(needed, copies * reserve->target());
    available += reserve->space().held;
  }
  if (available >= needed) return {};
  return Error{ErrorCode::Io, fmt::format("{}: expected {} free bytes on its disk, found {}",
                                          place.string(), needed, available)};
}

Result<std::filesystem::path> move_into_place(const std::filesystem::path& place) {
  std::error_code missing;
  const bool has_files = !std::filesystem::is_empty(place, missing) && !missing;
  Result<std::filesystem::path> aside =
      has_files ? set_store_aside(place) : std::filesystem::path{};
  if (!aside) return aside;
  if (Status moved = rename_durably(complete_replacement(place), place); !moved)
    return moved.error();
  return aside;
}

}  // namespace

Result<std::unique_ptr<Store>> open_replacement(const StoreFactory& factory,
                                                const std::filesystem::path& place,
                                                const Config& config, unsigned copies,
                                                DiskReserve* reserve) {
  discard_replacement(place);
  if (Status possible = check_replaceable(place, copies, reserve); !possible)
    return possible.error();
  if (Status made = make_directory_durably(incomplete_replacement(place)); !made)
    return made.error();
  return factory.open(incomplete_replacement(place), config);
}

void discard_replacement(const std::filesystem::path& place) {
  std::error_code ignored;
  std::filesystem::remove_all(incomplete_replacement(place), ignored);
}

Result<std::filesystem::path> install_replacement(const std::filesystem::path& place) {
  if (Status done = rename_durably(incomplete_replacement(place), complete_replacement(place));
      !done)
    return done.error();
  return move_into_place(place);
}

Status resume_replacement(const std::filesystem::path& place) {
  discard_replacement(place);
  std::error_code ignored;
  if (!std::filesystem::exists(complete_replacement(place), ignored)) return {};
  const Result<std::filesystem::path> moved = move_into_place(place);
  return moved ? Status{} : moved.error();
}

}  // namespace parley
