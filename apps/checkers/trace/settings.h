// SPDX-License-Identifier: Apache-2.0
//
// The settings of a deployment are those parts that a reload may change and that determine what a
// node outputs: principals, instances, rules, the key epoch and the limit on publications. Traces
// record them, so that a replay can repeat a reload. They contain no keys.
#pragma once

#include <optional>

#include "core/base/bytes.h"
#include "core/kernel/deployment.h"

namespace parley {

SharedBytes encode_settings(const Deployment& deployment);

/// The deployment with these settings in place of its own; nullopt: the bytes are malformed.
/// `is_legacy` is set to whether their dissemination rules predate relays and bundles.
std::optional<Deployment> with_settings(Deployment deployment, ByteView settings,
                                        bool* is_legacy = nullptr);

}  // namespace parley
