// SPDX-License-Identifier: Apache-2.0
//
// The file `contact` in a node's directory says whether the node has ever received a statement
// from a peer. An empty node may boot from a wrong file while its peers are down. As long as no
// peer has accepted it, it cannot have voted, so ClusterJoin treats its directory as empty.
#pragma once

#include "apps/control/file_path.h"
#include "core/kernel/node.h"

namespace parley {

enum class Contact : std::uint8_t {
  Unknown,  ///< An earlier release created the directory, or the file is lost.
  None,
  Made,
};

/// Whether a node has started in the directory, which then has a copy of `cluster.toml`.
bool is_claimed(const FilePath& directory);
Contact read_contact(const FilePath& directory);
/// Whether the directory has neither met a peer nor belonged to a history.
bool is_unused(const FilePath& directory);

/// Creates the file if the node boots with empty stores.
Status record_new_directory(const FilePath& directory, const Boot& boot);
/// It must succeed before the node takes its first statement.
Status record_contact(const FilePath& directory);

/// Records that the cluster is not new, so that the node still knows it without its stores.
Status record_known_cluster(const FilePath& directory);
/// Whether the directory has joined a history, or knows of one. Its document is the cluster's then.
bool knows_cluster(const FilePath& directory);

}  // namespace parley
