// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/data_loss.h"

#include <fstream>

#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

constexpr const char* loss_marker_name = "recovery";
constexpr std::string_view last_append_marker = "last_append";

}  // namespace

DataLoss read_loss_marker(const std::filesystem::path& directory) {
  std::ifstream file{directory / loss_marker_name};
  if (!file) return DataLoss::None;
  std::string word;
  file >> word;
  return word == last_append_marker ? DataLoss::LastAppend : DataLoss::Unbounded;
}

Status write_loss_marker(const std::filesystem::path& directory, DataLoss loss) {
  const std::string word{loss == DataLoss::LastAppend ? last_append_marker : "unbounded"};
  return replace_file(directory / loss_marker_name, view_of(word + '\n'));
}

void remove_loss_marker(const std::filesystem::path& directory) {
  // A marker that stays costs one needless recovery.
  std::error_code ignored;
  std::filesystem::remove(directory / loss_marker_name, ignored);
}

Result<std::filesystem::path> set_store_aside(const std::filesystem::path& store) {
  const std::filesystem::path folder = store.parent_path() / "damaged";
  if (Status made = make_directory_durably(folder); !made) return made.error();
  std::error_code error;
  std::filesystem::path target;
  for (unsigned number = 1; target.empty() || std::filesystem::exists(target, error); ++number) {
    target = folder / (store.filename().string() + '.' + std::to_string(number));
  }
  std::filesystem::rename(store, target, error);
  if (error) {
    return Error{ErrorCode::Io, store.string() + ": cannot move it aside: " + error.message()};
  }
  if (Status synced = sync_directory(folder); !synced) return synced.error();
  if (Status made = make_directory_durably(store); !made) return made.error();
  return target;
}

}  // namespace parley
