// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/report_message.h"

#include <gtest/gtest.h>

#include "apps/control/health/heartbeat.h"

namespace parley::dashboard::report_message_test {
namespace {

Bytes on_the_wire(const Frame& frame) {
  Bytes bytes;
  append_frame(bytes, frame);
  return bytes;
}

TEST(ReportMessageTest, OnlyAWholeMessageDecodes) {
  const Bytes bytes = on_the_wire(
      encode_report_message({.to = PrincipalId{2}, .stamp = 7, .is_reply = true, .report = "{}"}));
  const std::optional<ReportMessage> message = decode_report_message(bytes);
  ASSERT_TRUE(message.has_value());
  EXPECT_EQ(message->report, "{}");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_report_message(ByteView{bytes}.first(size)).has_value()) << size;
  }
}

// Goal: a node without the dashboard passes the message to its health check, which ignores it.
TEST(ReportMessageTest, ItIsNeverTakenForAStatementOrAHeartbeat) {
  for (const bool is_reply : {false, true}) {
    const Bytes bytes = on_the_wire(encode_report_message({.is_reply = is_reply}));
    EXPECT_TRUE(is_heartbeat(bytes));
    EXPECT_FALSE(decode_heartbeat(bytes, 3).has_value());
    EXPECT_FALSE(decode_report_message(on_the_wire(encode_heartbeat({.is_reply = is_reply}))));
  }
}

}  // namespace
}  // namespace parley::dashboard::report_message_test
