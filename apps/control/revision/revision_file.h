// SPDX-License-Identifier: Apache-2.0
//
// The file `revision` in a node's directory, and its spare copy. Neither exists before the first
// `parley apply`.
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/messages.h"
#include "core/base/result.h"

namespace parley::revision {

/// The state is empty if there is no file. It is an error if no copy is intact.
Result<RegistryState> read_revision_file(const FilePath& directory);
Status write_revision_file(const FilePath& directory, const RegistryState& state);

}  // namespace parley::revision
