// SPDX-License-Identifier: Apache-2.0
//
// Chooses the log that `parley objects salvage` reads. That is usually the log of an instance of
// the deployment. A node also keeps some logs of former instances
// (apps/control/revision/erasure.h), which only its cluster.toml describes.
#pragma once

#include "apps/parley/stores/node_directory.h"

namespace parley {

struct StoredCopy {
  ObjectEntry object;
  std::shared_ptr<const Object> initial;  ///< The state that the log begins with.
  bool is_former = false;
};

/// `name` is that of an object, or NAME#NUMBER for a former instance. An object without a durable
/// store stands for its latest former instance, if the node has kept one. `node` is the directory
/// of the node.
Result<StoredCopy> find_stored_copy(const Tables& tables, const std::string& name,
                                    const std::filesystem::path& node);

}  // namespace parley
