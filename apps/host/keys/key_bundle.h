// SPDX-License-Identifier: Apache-2.0
//
// A bundle is a tar archive with what one node needs on its machine: the deployment file, the
// node's own keys and certificates, and the files of the Redis port. It contains neither the key of
// the CA nor the folder of another node. Paths are relative to the folder of the deployment file.
//
// Secrets belong to the user named `parley`, so that the service can read them after root has
// unpacked the archive.
#pragma once

#include <filesystem>
#include <map>

#include "apps/host/os/tar_archive.h"
#include "core/base/result.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {

/// A bundle with a missing or unusable key would fail only on the node's machine.
Status check_bundled_keys(const Deployment& deployment, const Catalogue& catalogue,
                          PrincipalId node, bool with_certificate = true);

/// By their paths in the archive. A folder sorts before its content.
using BundleEntries = std::map<std::filesystem::path, TarEntry>;

/// `file` is the deployment file, whose folder must contain the key directory.
Result<BundleEntries> key_bundle_entries(const Deployment& deployment,
                                         const std::filesystem::path& file, PrincipalId node);

/// Writes or replaces `directory`/NODE.tar with mode 0600, and returns its path. `text` replaces
/// the content of the deployment file.
Result<std::filesystem::path> write_key_bundle(const Deployment& deployment,
                                               const std::filesystem::path& file, PrincipalId node,
                                               const std::filesystem::path& directory,
                                               const std::string* text = nullptr);

}  // namespace parley
