// SPDX-License-Identifier: Apache-2.0
//
// Adds the event feed (event_feed.h) to any backend that tolerates only crashes, so that a backend
// needs no code for it. The wrapper takes the feed's messages and orders, and passes everything
// else through. It relies on a Decide for each method that the committed state has applied.
#pragma once

#include <memory>

#include "core/api/machine.h"
#include "core/api/object.h"

namespace parley {

/// Returns a FeedingBackend around the backend, or the backend itself if it shows no state or the
/// object has no events. Precondition: the backend keeps one log, and is not Byzantine.
std::unique_ptr<Machine> with_event_feed(std::unique_ptr<Machine> backend, const Object& initial,
                                         PrincipalId self);

}  // namespace parley
