// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/backup_selection.h"

#include "apps/host/storage/local_files.h"

namespace parley {

Result<BackupSelection> BackupSelection::open(const BackupRequest& request,
                                              const Deployment& deployment) {
  if (request.directory.empty() && deployment.backup == nullptr) {
    return Error{ErrorCode::Configuration,
                 "the deployment has no [backup] table; name the backup's directory with --from"};
  }
  return BackupSelection{
      request, deployment,
      local_file(request.directory.empty() ? deployment.backup->directory : request.directory)};
}

std::vector<BackupCluster> BackupSelection::read_clusters(const std::string& object) const {
  std::vector<BackupIdentity> own;
  own.reserve(deployment_->principals.size());
  for (const auto& node : deployment_->principals)
    own.push_back(read_backup_identity(local_file(deployment_->data_dir) / node.name));
  return group_by_cluster(find_backup_series(folder_of(object)), own, deployment_->name);
}

ClusterQuestion BackupSelection::question() const {
  return {.deployment = deployment_->name,
          .id = request_->cluster,
          .is_named_directory = !request_->directory.empty(),
          .retention =
              deployment_->backup == nullptr ? Duration::max() : deployment_->backup->retention};
}

std::vector<BackupSeries> BackupSelection::series_of(const BackupCluster& cluster) const {
  std::vector<BackupSeries> all = cluster.series;
  std::erase_if(all, [&](const BackupSeries& each) {
    return !request_->node.empty() && each.node() != request_->node &&
           each.name() != request_->node;
  });
  return all;
}

std::vector<std::string> problems_of_series(std::span<const BackupSeries> all) {
  std::vector<std::string> problems;
  for (const BackupSeries& each : all)
    problems.insert(problems.end(), each.problems.begin(), each.problems.end());
  return problems;
}

}  // namespace parley
