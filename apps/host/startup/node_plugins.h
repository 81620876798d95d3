// SPDX-License-Identifier: Apache-2.0
//
// The user's plugins in one process: the builds that it runs and keeps, the trials of new ones, and
// the files that await an apply. It belongs to the host's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/host/startup/plugin_trial.h"
#include "apps/host/startup/revision_reader.h"

namespace parley {

class NodePlugins {
 public:
  /// `file` outlives it.
  explicit NodePlugins(ReloadableDeployment& file) : file_(file) {}

  PluginTrials& trials() { return trials_; }
  /// `stored` is the revision in these directories of nodes.
  void prepare_start(std::vector<FilePath> directories, revision::SharedRevision stored);
  /// The installed builds that the start takes in place of the kept ones.
  const revision::PluginPins& rebuilt() const { return rebuilt_; }
  /// The start goes on with the kept builds.
  void decline_rebuilt();

  RevisionReader::Builds builds();
  /// Makes the deployment file open with the builds that the process runs, or would start with.
  void pin_file(OpenOptions& options, bool takes_new_versions);

  /// `builds` are those of the last document.
  void on_running(std::shared_ptr<const Tables> tables, revision::SharedRevision stored,
                  revision::PluginPins builds);
  const revision::PluginPins& running() const { return running_; }
  Status keep(const revision::PluginPins& builds) const;
  /// Keeps the running builds, and deletes the copies that nothing needs any more.
  Status keep_running() const;

  /// The plugins whose installed files differ from the running builds.
  const std::vector<std::string>& poll_unapplied();

 private:
  Status admit(const PluginFile& file, const Deployment& deployment);

  ReloadableDeployment& file_;
  KeptPlugins kept_{{}};
  revision::PluginPins rebuilt_;  ///< Empty once the process runs.
  bool takes_rebuilt_ = true;
  PluginTrials trials_;
  revision::SharedRevision stored_ = revision::revision_zero();
  std::shared_ptr<const Tables> tables_;  ///< Null before the start.
  revision::PluginPins running_;
  std::vector<std::filesystem::path> folders_;
  std::optional<std::string> stamp_;
  std::vector<std::string> unapplied_;
};

}  // namespace parley
