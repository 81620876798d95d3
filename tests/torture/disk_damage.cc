// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/disk_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <vector>

namespace parley::torture {
namespace {

namespace fs = std::filesystem;

struct DamageTarget {
  fs::path file;
  std::string content;
  std::size_t offset = 0;
};

/// A byte before the zeros that a store reserves. One in three is in the last append or near it.
Result<DamageTarget> choose_target(const fs::path& store, Prng& prng) {
  std::vector<fs::path> files;
  std::error_code failure;
  for (const auto& entry : fs::directory_iterator{store, failure}) {
    // `faults` is the control file of the faulty store.
    if (entry.file_size(failure) > 0 && entry.path().filename() != "faults") {
      files.push_back(entry.path());
    }
  }
  if (files.empty()) return Error{ErrorCode::Io, store.string() + ": no file to damage"};
  std::sort(files.begin(), files.end());
  DamageTarget target{files[prng.below(files.size())], {}};
  std::ifstream in{target.file, std::ios::binary};
  target.content.assign(std::istreambuf_iterator<char>{in}, {});
  const std::size_t used = std::max<std::size_t>(target.content.find_last_not_of('\0') + 1, 1);
  const std::size_t range = prng.below(3) == 0 ? std::min<std::size_t>(used, 100) : used;
  target.offset = used - 1 - prng.below(range);
  return target;
}

Status status_of(const fs::path& path, const std::error_code& failure) {
  return failure ? Status{Error{ErrorCode::Io, path.string() + ": " + failure.message()}}
                 : Status{};
}

}  // namespace

Result<std::string> rot_file(const fs::path& store, Prng& prng) {
  constexpr std::size_t block_size = 4'096;
  Result<DamageTarget> target = choose_target(store, prng);
  if (!target) return target.error();
  auto& [file, content, offset] = *target;
  const bool zeroed = prng.below(4) == 0;
  if (zeroed) {
    offset -= offset % block_size;
    std::fill_n(&content[offset], std::min(block_size, content.size() - offset), '\0');
  } else {
    content[offset] = static_cast<char>(content[offset] ^ (1 << prng.below(8)));
  }
  if (!(std::ofstream{file, std::ios::binary} << content << std::flush)) {
    return Error{ErrorCode::Io, file.string() + ": cannot be written"};
  }
  return fmt::format("{} at byte {} of {}", zeroed ? "a zeroed block" : "a flipped bit", offset,
                     file.filename().string());
}

Result<std::string> lose_file(const fs::path& store, Prng& prng) {
  const Result<DamageTarget> target = choose_target(store, prng);
  if (!target) return target.error();
  const bool removed = prng.below(2) == 0;
  std::error_code failure;
  if (removed) {
    fs::remove(target->file, failure);
  } else {
    fs::resize_file(target->file, target->offset, failure);
  }
  if (failure) return status_of(target->file, failure).error();
  const std::string name = target->file.filename();
  return removed ? "the loss of " + name : fmt::format("{} cut to {} bytes", name, target->offset);
}

Status empty_directory(const fs::path& directory) {
  std::error_code failure;
  const std::vector<fs::path> entries{fs::directory_iterator{directory, failure}, {}};
  for (const fs::path& entry : entries) {
    if (!failure) fs::remove_all(entry, failure);
  }
  return status_of(directory, failure);
}

Status copy_directory(const fs::path& from, const fs::path& to) {
  std::error_code failure;
  fs::create_directories(to, failure);
  if (Status emptied = empty_directory(to); !emptied) return emptied;
  for (const auto& entry : fs::recursive_directory_iterator{from, failure}) {
    const fs::path copy = to / entry.path().lexically_relative(from);
    if (entry.is_directory()) fs::create_directory(copy, entry.path(), failure);
    if (entry.is_regular_file()) fs::copy_file(entry.path(), copy, failure);
    if (failure) break;
  }
  return status_of(to, failure);
}

}  // namespace parley::torture
