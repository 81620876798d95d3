// SPDX-License-Identifier: Apache-2.0
//
// Reads the documents of a revision on this machine: with the node's settings, and with the builds
// of the plugins that each document pins.
#pragma once

#include "apps/control/code/kept_plugins.h"
#include "apps/control/revision/compose.h"
#include "apps/control/start/node_start.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/reloadable_deployment.h"
#include "apps/host/storage/local_files.h"
#include "core/loader/sha256.h"

namespace parley {

class RevisionReader {
 public:
  /// What has been read, by a digest of the document and the settings.
  using Cache = std::map<std::string, revision::Contents>;

  /// How plugins are chosen and admitted.
  struct Builds {
    KeptPlugins kept;
    /// A start takes another version of a plugin that no document pins.
    bool takes_new_versions = false;
    /// A proposal gets these where the plugin folder has no file at all.
    revision::PluginPins running{};
    std::function<Status(const PluginFile&, const Deployment&)> admit{};  ///< As in OpenOptions.
  };

  /// `file` and `cache` outlive the reader.
  RevisionReader(ReloadableDeployment& file, revision::SettingValues settings, Builds builds,
                 Cache& cache)
      : file_(file), cache_(cache), settings_(std::move(settings)), builds_(std::move(builds)) {}

  /// Only a proposal, or a document that is `new`, has its plugins admitted.
  Result<revision::Contents> read(const revision::Document& document, bool is_new = false);
  /// It must not outlive this one.
  revision::DocumentReader as_function() {
    return [this](const revision::Document& document) { return read(document); };
  }
  /// One document, with the numbers and the plugins that `options` selects.
  Result<OpenedDeployment> open(const revision::DocumentFiles& files, OpenOptions options) const;
  /// As revision::compose.
  Result<OpenedDeployment> open(const revision::Revision& revision,
                                const PrincipalSet& process = {});
  /// Durably keeps the builds of all its documents.
  Status keep_plugins(const revision::Revision& revision);

 private:
  ReloadableDeployment& file_;
  Cache& cache_;
  revision::SettingValues settings_;
  Builds builds_;
  std::map<std::string, std::string> backend_sources_;
};

/// Gives a file that no revision holds what a revision would add: the document that defines its
/// programs, and the isolation of lost objects.
void record_file(const revision::DocumentFiles& files, OpenedDeployment& opened);

/// What the named nodes, or all, would start with. A command has opened `file` as `own` with these
/// plugin directories. `observes` is as in OpenOptions, and yields only the applied file.
Result<OpenedDeployment> open_stored(const std::filesystem::path& file,
                                     const std::vector<std::filesystem::path>& directories,
                                     const OpenedDeployment& own, const revision::Revision& stored,
                                     const std::vector<std::string>& nodes, bool observes = false);

/// The verifier takes the place of the password file.
void use_password_of(const revision::SettingValues& settings, Deployment& deployment);

/// Of the named nodes, or of all if none is named.
std::vector<FilePath> node_directories(const Deployment& deployment,
                                       const std::vector<std::string>& nodes);

}  // namespace parley
