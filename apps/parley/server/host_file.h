// SPDX-License-Identifier: Apache-2.0
//
// The deployment file for another host. A node that `parley grow` adds may keep its data elsewhere
// than the first host does. Its key folder records that place, so that every bundle names it.
// A host of a cluster that exists gets a file that never founds another.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// With nullopt, the node uses the `data_dir` of the deployment file.
Status record_host_data_dir(const Deployment& deployment, PrincipalId node,
                            const std::optional<std::string>& data_dir);

/// Nullopt: the node uses the `data_dir` of the deployment file.
Result<std::optional<std::string>> recorded_host_data_dir(const Deployment& deployment,
                                                          PrincipalId node);

/// The path from the folder of the deployment file `file` to its key directory.
std::string relative_key_directory(const Deployment& deployment, const std::filesystem::path& file);

/// `text`, which is the content of `file`, with the directories of the node's host.
Result<std::string> text_for_host(const Deployment& deployment, const std::filesystem::path& file,
                                  const std::string& text, PrincipalId node);

/// Whether a data directory on this machine shows that the deployment's cluster has been founded.
bool knows_cluster_here(const Deployment& deployment);
/// How this machine can tell that the cluster of the file `text` exists; empty if it cannot.
std::string sign_of_cluster(const Deployment& deployment, const std::string& text);
/// Nothing here can tell which release the other hosts run.
void warn_of_added_founding_key(const std::string& before, const std::string& after);

/// Writes the node's bundle into `directory`. `text` is the content of `file`, or its next content.
Result<std::filesystem::path> write_host_bundle(const Deployment& deployment,
                                                const std::filesystem::path& file,
                                                const std::string& text, PrincipalId node,
                                                const std::filesystem::path& directory);

}  // namespace parley
