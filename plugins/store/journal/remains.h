// SPDX-License-Identifier: Apache-2.0
//
// Reads every intact frame of a damaged journal into memory, also those after the damage. Frames
// are numbered, so the reader knows where some are missing.
#pragma once

#include "core/api/store.h"

namespace parley::journal {

/// For StoreFactory::read_remains. Empty without a sync mark, which alone shows the journal's end.
std::vector<LogRemains> remains_of(const std::filesystem::path& directory);

}  // namespace parley::journal
