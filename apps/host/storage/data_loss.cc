// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/data_loss.h"

#include "apps/control/records/record.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/storage/local_files.h"

namespace parley {
namespace {

records::Record loss_marker(const std::filesystem::path& directory) {
  return {local_file(directory), records::Kind::Loss};
}

}  // namespace

DataLoss read_loss_marker(const std::filesystem::path& directory) {
  const records::Read<std::string> found = loss_marker(directory).read();
  if (std::holds_alternative<records::Missing>(found)) return DataLoss::None;
  const std::string* const word = std::get_if<std::string>(&found);
  return word != nullptr && *word == records::loss_of_last_append ? DataLoss::LastAppend
                                                                  : DataLoss::Unbounded;
}

Status write_loss_marker(const std::filesystem::path& directory, DataLoss loss) {
  return loss_marker(directory).write(view_of(
      loss == DataLoss::LastAppend ? records::loss_of_last_append : records::loss_unbounded));
}

void remove_loss_marker(const std::filesystem::path& directory) {
  // A marker that stays costs one needless recovery.
  loss_marker(directory).discard();
}

Result<std::filesystem::path> set_store_aside(const std::filesystem::path& store) {
  const std::filesystem::path folder =
      store.parent_path() / records::row_of(records::Kind::SetAside).name_for({});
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
