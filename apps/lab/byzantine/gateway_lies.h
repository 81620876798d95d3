// SPDX-License-Identifier: Apache-2.0
//
// False versions of what a replica sends to a gateway outside its program: events, chunks of large
// results, and reports of its release.
#pragma once

#include "core/api/effects.h"
#include "core/base/prng.h"

namespace parley {

/// Changes the message into a well-formed lie. Returns false if it is of none of these kinds.
bool falsify_for_gateway(Send& send, Prng& prng);

}  // namespace parley
