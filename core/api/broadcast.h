// SPDX-License-Identifier: Apache-2.0
//
// A broadcast is the equal Sends of one step of a backend. Dissemination stages act on broadcasts
// without the backend's help (docs/operating/broadcasts.md). These optional bits of
// PluginDescription::guarantees state which stages are of use.
#pragma once

#include "core/base/ids.h"

namespace parley {

inline constexpr std::uint64_t guarantee_publishes = 1u << 22;      ///< It emits Publish.
inline constexpr std::uint64_t guarantee_no_broadcasts = 1u << 23;  ///< It writes to one peer.
inline constexpr std::uint64_t guarantee_waits_for_all = 1u << 24;  ///< A quorum cannot commit.
inline constexpr std::uint64_t guarantee_aligns_sends = 1u << 25;   ///< It serves the port below.
inline constexpr std::uint64_t guarantee_targets_all = 1u << 26;    ///< Of a disseminator.

/// Takes a flag, and gives no reply. While it is set, stages apply and equal Sends pay off.
inline constexpr PortId port_align_sends{0xFE28};

}  // namespace parley
