// SPDX-License-Identifier: Apache-2.0
//
// Reads the documents of a revision on this machine: with the node's settings, and with the plugin
// versions that each document names.
#pragma once

#include "apps/control/code/kept_plugins.h"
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

  /// `file` and `cache` outlive the reader.
  RevisionReader(ReloadableDeployment& file, revision::SettingValues settings,
                 const std::string& data_dir, Cache& cache)
      : file_(file),
        cache_(cache),
        settings_(std::move(settings)),
        kept_(local_file(data_dir), &sha256) {}

  Result<revision::Contents> read(const revision::Document& document);
  /// One document, with the numbers and the plugins that `options` selects.
  Result<OpenedDeployment> open(const revision::DocumentFiles& files, OpenOptions options) const;
  /// As revision::compose.
  Result<OpenedDeployment> open(const revision::Revision& revision);
  /// With the versions of the user's plugins that its objects use.
  revision::Contents contents_of(const Deployment& deployment, const Catalogue& catalogue) const;
  Status keep_plugins(const revision::Contents& contents, const std::string& node) const;
  /// Deletes the node's copies that no document needs.
  void drop_plugins(const revision::Revision& revision, const std::string& node) const;

 private:
  Result<revision::Contents> read_with(const revision::Document& document,
                                       const std::filesystem::path& kept_plugins);

  ReloadableDeployment& file_;
  Cache& cache_;
  revision::SettingValues settings_;
  KeptPlugins kept_;
  std::map<std::string, std::string> backend_sources_;
};

/// What the named nodes, or all, would start with. A command has opened `file` as `own` with these
/// plugin directories.
Result<OpenedDeployment> open_stored(const std::filesystem::path& file,
                                     const std::vector<std::filesystem::path>& directories,
                                     const OpenedDeployment& own, const revision::Revision& stored,
                                     const std::vector<std::string>& nodes);

/// The verifier takes the place of the password file.
void use_password_of(const revision::SettingValues& settings, Deployment& deployment);

/// Of the named nodes, or of all if none is named.
std::vector<FilePath> node_directories(const Deployment& deployment,
                                       const std::vector<std::string>& nodes);

}  // namespace parley
