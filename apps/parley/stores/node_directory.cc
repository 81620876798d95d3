// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/node_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <utility>

#include "apps/control/start/first_contact.h"

namespace parley {

std::optional<std::string> store_of_files(const std::filesystem::path& directory) {
  std::error_code failure;
  for (const auto& entry : std::filesystem::directory_iterator{directory, failure}) {
    const std::string name = entry.path().filename();
    if (name.ends_with(".journal")) return "journal";
    if (name == "CURRENT" || name.starts_with("MANIFEST-") || name.ends_with(".sst")) {
      return "rocksdb";
    }
    if (name == "log.synced") return "faulty";
  }
  return std::nullopt;
}

Result<NodeDirectory> NodeDirectory::open(const std::filesystem::path& path) {
  namespace fs = std::filesystem;
  std::error_code failure;
  const fs::path full = fs::canonical(path, failure);
  if (!failure) static_cast<void>(fs::is_empty(full / ".", failure));
  if (failure) {
    return Error{ErrorCode::Io,
                 path.string() + ": cannot read the directory: " + failure.message()};
  }
  NodeDirectory directory;
  directory.path_ = path.has_filename() ? path : path.parent_path();
  const auto is_node = [&](const fs::path& one) {
    return is_claimed(local_file(one)) || fs::exists(one / "lock", failure);
  };
  // A store that was set aside is NODE/damaged/STORE.N, which a running node does not use.
  const bool set_aside = full.parent_path().filename() == "damaged";
  const fs::path above = set_aside ? full.parent_path().parent_path() : full.parent_path();
  if (!is_node(full)) {
    directory.store_ = store_of_files(full);
    if (!directory.store_ && is_node(above)) directory.store_ = full.stem().string();
  }
  const fs::path node = directory.store_ ? above : full;
  directory.record_ = read_cluster_record(local_file(node));
  if (directory.store_ && set_aside) return directory;
  directory.lock_ = ::open((node / "lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (directory.lock_ >= 0 && ::flock(directory.lock_, LOCK_SH | LOCK_NB) != 0) {
    return Error{ErrorCode::Io, node.string() + ": the node is running; stop it first"};
  }
  return directory;
}

Status check_object_is_stored(const Deployment& deployment, const ObjectEntry& object) {
  // Empty Byzantine replicas would outvote a few that have the data.
  const std::size_t members = object.membership.members.size();
  const std::size_t needed = object.is_byzantine() ? members - faulty_max(members) : 1;
  std::size_t found = 0;
  for (const PrincipalId node :
       (object.hosts() - object.clients - deployment.removed()).members()) {
    const auto directory =
        std::filesystem::path{deployment.data_dir} / deployment.principals[node.value].name;
    // With a damaged record or another store, the node's start reports what is wrong.
    const std::optional<ClusterRecord> record = read_intact_record(local_file(directory));
    if (record && !record->objects.contains(object.storage_name())) continue;
    const std::string& store =
        record ? record->objects.at(object.storage_name()).store : object.store.name;
    std::error_code missing;
    if (!std::filesystem::is_empty(directory / store, missing) && !missing && ++found == needed)
      return {};
  }
  return Error{
      ErrorCode::Io,
      "object " + object.name + ": no node is running, and " + deployment.data_dir +
          (found > 0
               ? " holds too few of its replicas; start the nodes, or see `parley objects salvage`"
               : " holds no data of it; check [deployment] data_dir and that its volume is "
                 "mounted")};
}

NodeDirectory::NodeDirectory(NodeDirectory&& other) noexcept
    : path_(std::move(other.path_)),
      store_(std::move(other.store_)),
      record_(std::move(other.record_)),
      lock_(std::exchange(other.lock_, -1)) {}

NodeDirectory::~NodeDirectory() {
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace parley
