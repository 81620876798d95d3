// SPDX-License-Identifier: Apache-2.0
//
// Verifies the frames of an open journal. It reads only bytes that the journal never writes again,
// through descriptors of its own, so it needs no lock.
#pragma once

#include <map>

#include "core/api/store.h"
#include "plugins/store/journal/places.h"

namespace parley::journal {

/// `ends`: the files, each with the offset after its last frame.
StoreScrub scrub_of(std::filesystem::path directory, std::map<FileNumber, std::uint64_t> ends);

}  // namespace parley::journal
