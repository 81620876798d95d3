// SPDX-License-Identifier: Apache-2.0
//
// Packs what a rebuild of the cluster needs beside its data: the deployment file and sources that
// the node has stored, and the user's plugins that it has loaded. The files on the machine may have
// been edited since, so it does not use them. It packs no key, certificate or password.
#pragma once

#include "apps/control/backup/series_writer.h"

namespace parley {

std::shared_ptr<DeploymentArchive> make_local_archive(const FilePath& node_directory);

}  // namespace parley
