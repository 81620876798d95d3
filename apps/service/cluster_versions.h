// SPDX-License-Identifier: Apache-2.0
//
// The cluster versions with which the features of the applications begin. The object engine has its
// own in core/objects/cluster_settings.h, and so do the plugins, which cannot include this file.
// cluster_versions.md lists all of them, and tests/tidy checks that the list is complete.
#pragma once

#include "core/objects/cluster_settings.h"

namespace parley {

/// A store reports events, which blocked clients and subscriptions wait for.
inline constexpr std::uint32_t cluster_version_events = 4;

/// A batch may contain transactions.
inline constexpr std::uint32_t cluster_version_batched_transactions = 6;
/// The node's memory decides how large requests and replies may be.
inline constexpr std::uint32_t cluster_version_node_limits = 6;
/// The runner of a `.mommie` backend writes its snapshots in parts.
inline constexpr std::uint32_t cluster_version_current_runners = 6;

/// A command names its sender, and a backup lists the administrative actions.
inline constexpr std::uint32_t cluster_version_audit = 7;
/// Every member serves the event feed (feeding_backend.h).
inline constexpr std::uint32_t cluster_version_event_feed = 7;
/// Every member takes the requests of a standby (apps/kv/member_requests.h).
inline constexpr std::uint32_t cluster_version_member_requests = 7;
/// A `.mommie` backend follows the latest rules for proposals, reads and leader failure.
inline constexpr std::uint32_t cluster_version_promised_slots = 7;
/// A node returns the jobs that no client has received (apps/kv/job_returns.h).
inline constexpr std::uint32_t cluster_version_returns = 7;

}  // namespace parley
