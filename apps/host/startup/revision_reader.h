// SPDX-License-Identifier: Apache-2.0
//
// Reads the documents of a revision on this machine: with the settings of the node's own file, and
// with the plugin versions that each document names.
#pragma once

#include "apps/control/code/kept_plugins.h"
#include "apps/control/start/node_start.h"
#include "apps/host/startup/reloadable_deployment.h"
#include "apps/host/storage/local_files.h"
#include "core/loader/sha256.h"

namespace parley {

class RevisionReader {
 public:
  /// What has been read, by a digest of the document and the own text.
  using Cache = std::map<std::string, revision::Contents>;

  /// `file` and `cache` outlive the reader. `own_text` is a version of its content.
  RevisionReader(ReloadableDeployment& file, std::string own_text, const std::string& data_dir,
                 Cache& cache)
      : file_(file),
        cache_(cache),
        own_text_(std::move(own_text)),
        kept_(local_file(data_dir), &sha256) {}

  Result<revision::Contents> read(const revision::Document& document);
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
  std::string own_text_;
  KeptPlugins kept_;
  std::map<std::string, std::string> backend_sources_;
};

/// The revision for a command, which has opened `file` as `own` with these plugin directories.
Result<OpenedDeployment> open_stored(const std::filesystem::path& file,
                                     const std::vector<std::filesystem::path>& directories,
                                     const OpenedDeployment& own, const revision::Revision& stored);

/// Of the named nodes, or of all if none is named.
std::vector<FilePath> node_directories(const Deployment& deployment,
                                       const std::vector<std::string>& nodes);

}  // namespace parley
