// SPDX-License-Identifier: Apache-2.0
//
// SIGKILL loses nothing that the kernel has accepted. This turns the files of a killed node into
// what a power failure may have left: any sectors after the last sync are missing, and the sync
// mark is that of an earlier boot. It touches no byte that was synced.
#pragma once

#include <filesystem>

#include "core/base/prng.h"
#include "core/base/result.h"

namespace parley::torture {

/// `store` is the directory of a `journal` or of a `rocksdb`, and has that name. A kill often comes
/// between two writes, so two in three such stores first get an append that is then interrupted.
/// It is an error if the storage plugin then finds damage.
Status lose_unsynced_writes(const std::filesystem::path& store, Prng& prng);

}  // namespace parley::torture
