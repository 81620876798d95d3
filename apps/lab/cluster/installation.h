// SPDX-License-Identifier: Apache-2.0
//
// What one simulated process has read from its host: its file, and the revision with the plugins
// that KeptPlugins chooses. A kept plugin is a file that holds its pin.
#pragma once

#include "apps/control/code/kept_plugins.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/revision/revision_history.h"
#include "apps/lab/cluster/simulated_cluster.h"
#include "apps/lab/cluster/simulated_file.h"

namespace parley {

class Installation {
 public:
  /// `cluster` outlives it.
  Installation(SimulatedCluster& cluster, PrincipalId node)
      : cluster_(cluster), node_(node), at_start_(cluster.machine(node).files) {}

  const HostFiles& at_start() const { return at_start_; }
  /// As the host's file is at this moment.
  FileProposal proposal() const { return simulated_proposal(cluster_.tables(), machine().files); }
  /// The host's file, with which a starting node reaches its peers.
  Result<DeploymentVersion> open_file();
  /// It keeps the plugins.
  Result<DeploymentVersion> open(const revision::Revision& revision,
                                 const revision::NodeSettings& settings,
                                 bool has_latest_code = false);
  /// Those that the node runs, once it has followed this revision.
  revision::NodeSettings settings_under(const revision::Revision& revision) const;
  /// As RevisionLoader::plan.
  Result<revision::ChangePlan> plan(const revision::Revision& current,
                                    const revision::RevisionLoader::Planning& planning);
  /// Records the tables in the directory, unless it holds data that they would misread.
  Status claim(const Tables& tables, PrincipalId self, bool check_only);
  /// The node runs the revision now, so it frees what that no longer needs.
  Status on_running(const Tables& tables, const revision::SharedRevision& revision,
                    const revision::NodeSettings& settings);
  const revision::SharedRevision& revision() const { return revision_; }
  Result<std::shared_ptr<const Tables>> tables_of(const revision::Document& document);
  /// Adds what the node knows about its plugins.
  void add_to(revision::LocalFacts& facts) const;

 private:
  SimulatedMachine& machine() const { return cluster_.machine(node_); }
  KeptPlugins kept() const { return KeptPlugins{{machine().directory()}}.preferring(rebuilt_); }
  KeptPlugins::Installed installed(const revision::Document& document) const;
  /// All plugins of one document are of one build.
  Result<PluginBuild> choose(const revision::Document& document) const;
  Result<revision::Contents> read(const revision::Document& document) const;
  Result<revision::Contents> read(const revision::Document& document, PluginBuild build) const;
  Status keep(const revision::Document& document, PluginBuild build);

  SimulatedCluster& cluster_;
  PrincipalId node_;
  HostFiles at_start_;
  revision::SharedRevision revision_ = revision::revision_zero();
  revision::NodeSettings settings_;
  std::size_t settings_index_ = at_start_.settings;
  std::optional<revision::PastRevision> first_;  ///< Revision 0, if this process has run it.
  bool has_started_ = false;
  revision::PluginPins rebuilt_;                     ///< The installed builds that the start takes.
  revision::PluginPins opened_builds_;               ///< Of the last document that `open` has read,
  revision::PluginPins builds_;                      ///< and that the node runs.
  std::map<InstanceId, std::string> object_builds_;  ///< With which each object has started.
  bool has_outdated_objects_ = false;
};

}  // namespace parley
