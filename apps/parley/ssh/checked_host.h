// SPDX-License-Identifier: Apache-2.0
//
// Compares each host with what the folder has for it. It changes nothing.
#pragma once

#include "apps/parley/ssh/cluster_folder.h"

namespace parley::ssh {

struct CheckedHost : ClusterHost {
  HostSurvey survey{};

  /// Those of the files that the host lacks or has with other content, with their directories.
  HostFiles lacking(const HostFiles& files) const;
  /// All that it lacks.
  HostFiles lacking() const;
  /// The nodes for which this fact has this value.
  Words nodes_with(bool NodeFacts::*fact, bool value = true) const;
  Words empty_nodes() const { return nodes_with(&NodeFacts::has_data, false); }
  bool has_data() const { return !nodes_with(&NodeFacts::has_data).empty(); }
};

/// Asks every host, even after a failure, so that the error has a line for each that is unfit.
Result<std::vector<CheckedHost>> check_hosts(std::vector<ClusterHost> hosts, bool may_skip);

/// As in "parley.toml, plugins/tally.so, 4 files in keys/r1".
std::string describe_files(const HostFiles& files, const Words& nodes);

}  // namespace parley::ssh
