// SPDX-License-Identifier: Apache-2.0
//
// Reads the folder of `parley init` on this machine: which hosts its file names, and what each of
// them should have. It connects to no host.
#pragma once

#include <filesystem>
#include <set>
#include <variant>

#include "apps/parley/ssh/ssh_host.h"

namespace parley::ssh {

struct ClusterHost {
  SshHost ssh;
  std::vector<std::string> nodes{};
  /// A node here is a replica of a Byzantine backend, so its word alone proves nothing.
  bool may_be_byzantine = false;
  std::set<std::string> called_objects{};  ///< Those that a node here may call.
  HostFiles document{};                    ///< The deployment file and its sources.
  HostFiles support{};                     ///< Keys, certificates, passwords and plugins.
  std::set<std::string> keys{};            ///< The paths in `support` of keys, which never change.
  std::vector<std::string> nodes_with_data_here{};  ///< Those that have run on this machine.

  bool has_node(const std::string& name) const;
  SurveyRequest survey_request() const;
};

/// The hosts in the order of the file, and of their files only the deployment file. It needs no
/// keys or plugins. After a failure, it prints that and returns the exit code.
std::variant<std::vector<ClusterHost>, int> read_hosts(const std::filesystem::path& file,
                                                       bool json);
/// The same with all files. It fails if a host would get another one's key.
std::variant<std::vector<ClusterHost>, int> read_hosts_and_files(const std::filesystem::path& file,
                                                                 bool json);

}  // namespace parley::ssh
