// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/key_epochs.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "apps/host/keys/key_plan.h"
#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

constexpr const char* retired_file = "retired";

/// Sorted. Empty if the folder cannot be read.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  std::filesystem::directory_iterator entry{folder, error};
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
    entries.push_back(entry->path());
  }
  std::ranges::sort(entries);
  return entries;
}

KeyFolder in_epoch(KeyFolder folder, std::uint64_t epoch) {
  folder.epoch = epoch;
  return folder;
}

}  // namespace

bool is_retired(const KeyFolder& folder) {
  std::error_code ignored;
  return std::filesystem::exists(folder.path() / retired_file, ignored);
}

std::vector<std::uint64_t> epochs_beside(const KeyFolder& folder) {
  std::vector<std::uint64_t> epochs;
  for (const std::filesystem::path& entry : entries_of(folder.path().parent_path())) {
    const std::string name = entry.filename();
    std::uint64_t epoch = 0;
    std::from_chars(name.data() + (name.find('_') + 1), name.data() + name.size(), epoch);
    if (epoch != folder.epoch && entry == in_epoch(folder, epoch).path()) epochs.push_back(epoch);
  }
  std::ranges::sort(epochs);
  return epochs;
}

std::vector<std::uint64_t> other_key_epochs(const KeyFolder& current) {
  std::vector<std::uint64_t> epochs = epochs_beside(current);
  const auto later = std::ranges::upper_bound(epochs, current.epoch);
  if (later != epochs.begin()) epochs.erase(epochs.begin(), later - 1);
  std::erase_if(epochs, [&](std::uint64_t epoch) { return is_retired(in_epoch(current, epoch)); });
  return epochs;
}

std::string other_epochs_stamp(const Deployment& deployment, PrincipalId node) {
  std::string stamp;
  for (const std::string& mechanism : mechanism_names(deployment)) {
    const KeyFolder current = key_folder(deployment, mechanism, node);
    for (const std::uint64_t epoch : other_key_epochs(current)) {
      for (const std::filesystem::path& file : entries_of(in_epoch(current, epoch).path())) {
        std::error_code ignored;
        const auto written_at = std::filesystem::last_write_time(file, ignored).time_since_epoch();
        const auto mode =
            static_cast<unsigned>(std::filesystem::status(file, ignored).permissions());
        stamp += file.string() + ' ' + std::to_string(std::filesystem::file_size(file, ignored)) +
                 ' ' + std::to_string(written_at.count()) + ' ' + std::to_string(mode) + '\n';
      }
    }
  }
  return stamp;
}

Status check_epoch_not_retired(const Deployment& deployment, PrincipalId node) {
  for (const std::string& mechanism : mechanism_names(deployment)) {
    const KeyFolder folder = key_folder(deployment, mechanism, node);
    if (!is_retired(folder)) continue;
    return Error{ErrorCode::Configuration,
                 "[keys] epoch: expected the epoch that the cluster uses, found " +
                     std::to_string(folder.epoch) + ", which is retired (" +
                     (folder.path() / retired_file).string() +
                     " exists); use the current deployment file"};
  }
  return {};
}

Result<std::size_t> retire_earlier_epochs(const Deployment& deployment, PrincipalId node) {
  std::size_t marked = 0;
  // Also of mechanisms that are not in use, in case a rule names one of them again.
  const std::filesystem::path root = key_folder(deployment, "any", node).path().parent_path();
  for (const std::filesystem::path& mechanism : entries_of(root.parent_path())) {
    const KeyFolder current = key_folder(deployment, mechanism.filename().string(), node);
    for (const std::uint64_t epoch : epochs_beside(current)) {
      const KeyFolder folder = in_epoch(current, epoch);
      if (epoch > current.epoch || is_retired(folder)) continue;
      const Status made =
          replace_file(folder.path() / retired_file,
                       view_of("Nodes no longer accept the keys in this folder.\n"));
      if (!made) return made.error();
      ++marked;
    }
  }
  return marked;
}

}  // namespace parley
