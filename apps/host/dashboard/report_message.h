// SPDX-License-Identifier: Apache-2.0
//
// The messages with which a node asks a peer for its report. They travel over the links like
// heartbeats (apps/control/health/heartbeat.h), and decide nothing. They begin like a heartbeat
// with an invalid `is_reply`, so a node that does not know them ignores them.
//
//   message = 0xFF to:varint stamp:u64 kind:u8 report:bytes     kind: 2 request, 3 reply
#pragma once

#include <optional>
#include <string_view>

#include "core/kernel/frame.h"

namespace parley::dashboard {

struct ReportMessage {
  PrincipalId to{};         ///< A multicast link delivers it to other nodes too.
  std::uint64_t stamp = 0;  ///< The steady clock of the node that asks. The reply repeats it.
  bool is_reply = false;
  std::string_view report{};  ///< JSON, in a reply. Borrowed.
};

Frame encode_report_message(const ReportMessage& message);
/// Accepts any bytes.
std::optional<ReportMessage> decode_report_message(ByteView frame);

}  // namespace parley::dashboard
