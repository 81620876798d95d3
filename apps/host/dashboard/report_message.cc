// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/report_message.h"

#include <limits>

#include "apps/control/health/heartbeat.h"
#include "core/base/codec.h"

namespace parley::dashboard {
namespace {

constexpr std::uint8_t kind_request = 2;
constexpr std::uint8_t kind_reply = 3;

}  // namespace

Frame encode_report_message(const ReportMessage& message) {
  SharedBytes body = written([&](Writer& out) {
    out.u8(heartbeat_mark);
    out.varint(message.to.value);
    out.u64(message.stamp);
    out.u8(message.is_reply ? kind_reply : kind_request);
    out.text(message.report);
  });
  return {.body = std::move(body), .evidence = {}};
}

std::optional<ReportMessage> decode_report_message(ByteView frame) {
  Reader in{frame};
  if (in.u8() != heartbeat_mark) return std::nullopt;
  const std::uint64_t to = in.varint();
  const std::uint64_t stamp = in.u64();
  const std::uint8_t kind = in.u8();
  if (to > std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
  if (kind != kind_request && kind != kind_reply) return std::nullopt;
  const std::string_view report = in.text();
  const ByteView evidence = in.bytes();
  if (!evidence.empty()) return std::nullopt;
  return in.finished(ReportMessage{.to = PrincipalId{static_cast<std::uint32_t>(to)},
                                   .stamp = stamp,
                                   .is_reply = kind == kind_reply,
                                   .report = report});
}

}  // namespace parley::dashboard
