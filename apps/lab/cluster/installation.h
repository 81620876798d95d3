// SPDX-License-Identifier: Apache-2.0
//
// What one simulated process has read from its host: its file, and the revision with the plugins
// that KeptPlugins chooses. A kept plugin is a file that names its PluginBuild.
#pragma once

#include "apps/control/code/kept_plugins.h"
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
  Result<DeploymentVersion> open(const revision::SharedRevision& revision);
  Result<revision::Contents> read(const revision::Document& document);
  /// Revision 0 of a node that runs its file.
  Result<revision::Revision> first_revision();
  /// Records the tables in the directory, unless it holds data that they would misread.
  Status claim(const Tables& tables, PrincipalId self, bool check_only);
  /// The node runs the revision now, so it frees what that no longer needs.
  Status on_running(const Tables& tables, const revision::SharedRevision& revision);
  const revision::SharedRevision& revision() const { return revision_; }

 private:
  SimulatedMachine& machine() const { return cluster_.machine(node_); }
  KeptPlugins kept() const { return {machine().data.at(""), cluster_.tables().first().hash}; }
  Result<revision::Contents> read(const revision::Document& document, PluginBuild& build);
  Status keep(const KeptPlugins::Versions& versions, PluginBuild build);

  SimulatedCluster& cluster_;
  PrincipalId node_;
  HostFiles at_start_;
  revision::SharedRevision revision_;
};

}  // namespace parley
