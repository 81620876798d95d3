// SPDX-License-Identifier: Apache-2.0
//
// The JSON form of a node's report and of the cluster's status. Decoders accept any text. They
// ignore unknown fields and give missing ones their defaults, so that nodes of different versions
// understand each other.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apps/control/status/status.h"

namespace parley::dashboard {

const char* word_of(NodeState state);
const char* word_of(ClusterHealth health);

/// Both return a single line without a line break.
std::string encode_report(const NodeReport& report);
std::string encode_status(const ClusterStatus& status);

std::optional<NodeReport> decode_report(std::string_view text);
std::optional<ClusterStatus> decode_status(std::string_view text);

}  // namespace parley::dashboard
