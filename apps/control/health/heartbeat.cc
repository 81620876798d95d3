// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/heartbeat.h"

#include <algorithm>
#include <chrono>

#include "core/base/codec.h"

namespace parley {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds quorum_age_max = std::chrono::hours{24};

void write_report(Writer& out, const InstanceReport& report) {
  out.u16(report.instance.value);
  out.flag(report.available);
  out.flag(report.leads);
  out.varint(report.term);
  out.varint(report.committed);
  const milliseconds age =
      std::min(std::chrono::ceil<milliseconds>(report.quorum_age.value_or(0s)), quorum_age_max);
  out.varint(report.quorum_age ? static_cast<std::uint64_t>(age.count()) + 1 : 0);
  out.principals(report.members);
  out.flag(report.recovering);
}

InstanceReport read_report(Reader& in, std::uint32_t principals_count) {
  InstanceReport report;
  report.instance = InstanceId{in.u16()};
  report.available = in.flag();
  report.leads = in.flag();
  report.term = in.varint();
  report.committed = in.varint();
  const std::uint64_t age = in.varint();
  if (age > static_cast<std::uint64_t>(quorum_age_max.count()) + 1) {
    in.fail();
  } else if (age > 0) {
    report.quorum_age = milliseconds{static_cast<std::int64_t>(age - 1)};
  }
  report.members = in.principals(principals_count);
  report.recovering = in.flag();
  return report;
}

}  // namespace

Frame encode_heartbeat(const HealthMessage& heartbeat) {
  SharedBytes body = written([&](Writer& out) {
    out.u8(heartbeat_mark);
    out.varint(heartbeat.to.value);
    out.u64(heartbeat.stamp);
    out.flag(heartbeat.is_reply);
    out.varint(heartbeat.reports.size());
    for (const InstanceReport& report : heartbeat.reports) write_report(out, report);
  });
  return {.body = std::move(body), .evidence = {}};
}

std::optional<HealthMessage> decode_heartbeat(ByteView frame, std::uint32_t principals_count) {
  Reader in{frame};
  if (in.u8() != heartbeat_mark) return std::nullopt;
  const std::uint64_t to = in.varint();
  if (to >= principals_count) return std::nullopt;
  HealthMessage heartbeat{.to = PrincipalId{static_cast<std::uint32_t>(to)}};
  heartbeat.stamp = in.u64();
  heartbeat.is_reply = in.flag();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    heartbeat.reports.push_back(read_report(in, principals_count));
  }
  const ByteView evidence = in.bytes();
  if (!evidence.empty()) return std::nullopt;
  return in.finished(std::move(heartbeat));
}

}  // namespace parley
