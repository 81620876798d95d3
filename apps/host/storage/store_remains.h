// SPDX-License-Identifier: Apache-2.0
//
// Copies what is left of a damaged log into a new store. Each lost record becomes an empty one, so
// that the others keep their indices, and a backend can fill the gaps from its peers.
#pragma once

#include "core/api/store.h"

namespace parley {

/// A lost snapshot and an uncertain end each show as one lost record. Syncs the store.
/// Precondition: the store has no log of the instance.
Status write_with_gaps(Store& store, LogRemains remains);

}  // namespace parley
