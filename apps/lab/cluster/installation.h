// SPDX-License-Identifier: Apache-2.0
//
// What one simulated process has read from its host: its file, and the revision with the plugins
// that KeptPlugins chooses. A kept plugin is a file that holds its pin.
#pragma once

#include "apps/control/code/kept_plugins.h"
#include "apps/control/revision/messages.h"
#include "apps/lab/cluster/simulated_cluster.h"

namespace parley {

class Installation {
 public:
  /// `cluster` outlives it.
  Installation(SimulatedCluster& cluster, PrincipalId node)
      : cluster_(cluster), node_(node), at_start_(cluster.machine(node).files) {}

  const HostFiles& at_start() const { return at_start_; }
  /// Goes back to the document of the last start, if these tables do not fit the directory.
  void prefer_kept_document(const Tables& of_file, PrincipalId self);
  /// Null: the file alone. It uses the host's current settings, and keeps the plugins.
  Result<DeploymentVersion> open(const revision::SharedRevision& revision,
                                 bool has_latest_code = false);
  Result<revision::Contents> read(const revision::Document& document);
  /// Revision 0 of a node that runs its file.
  Result<revision::Revision> first_revision();
  /// Records the tables in the directory, unless it holds data that they would misread.
  Status claim(const Tables& tables, PrincipalId self, bool check_only);
  /// The node runs the revision now, so it frees what that no longer needs.
  Status on_running(const Tables& tables, const revision::SharedRevision& revision);
  const revision::SharedRevision& revision() const { return revision_; }
  Result<std::shared_ptr<const Tables>> tables_of(const revision::Document& document);
  /// Adds what the node knows about its plugins.
  void add_to(revision::LocalFacts& facts) const;

 private:
  SimulatedMachine& machine() const { return cluster_.machine(node_); }
  KeptPlugins kept() const { return KeptPlugins{{machine().directory()}}; }
  KeptPlugins::Installed installed(const revision::Document& document) const;
  /// All plugins of one document are of one build.
  Result<PluginBuild> choose(const revision::Document& document) const;
  Result<revision::Contents> read(const revision::Document& document, PluginBuild build) const;
  Status keep(const revision::Document& document, PluginBuild build);
  revision::Document own_document() const;

  SimulatedCluster& cluster_;
  PrincipalId node_;
  HostFiles at_start_;
  revision::SharedRevision revision_;
  bool has_started_ = false;
  revision::PluginPins opened_builds_;               ///< Of the last document that `open` has read,
  revision::PluginPins builds_;                      ///< and that the node runs.
  std::map<InstanceId, std::string> object_builds_;  ///< With which each object has started.
  bool has_outdated_objects_ = false;
};

}  // namespace parley
