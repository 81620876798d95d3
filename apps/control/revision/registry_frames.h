// SPDX-License-Identifier: Apache-2.0
//
// Carries the registry's messages over a node's links. They bypass the kernel like heartbeats, so
// that they need no instance, but each is authenticated like a handshake.
#pragma once

#include <optional>

#include "apps/control/start/greeter.h"

namespace parley::revision {

/// Nullopt: no rule of authentication covers the pair.
std::optional<Frame> seal_registry_frame(const Greeter& greeter, PrincipalId to, ByteView message);
/// The message, if the frame is one of these, is meant for `self` and is authentic.
std::optional<ByteView> open_registry_frame(const Greeter& greeter, PrincipalId from,
                                            PrincipalId self, ByteView frame);

}  // namespace parley::revision
