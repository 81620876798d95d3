// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/frame.h"

#include "apps/assembly/compression.h"
#include "apps/control/health/heartbeat.h"
#include "apps/host/dashboard/report_message.h"
#include "apps/host/dashboard/status_json.h"
#include "core/kernel/bundle.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

constexpr std::uint32_t principals_count = 100;

Statement statement_of(const FrameView& frame) {
  return {.instance = frame.instance,
          .type = frame.type,
          .issuer = frame.issuer,
          .verifiers = frame.verifiers,
          .auditors = frame.auditors,
          .record = SharedBytes(frame.record)};
}

Bytes encoded(const Statement& statement, const FrameHeader& header, ByteView evidence) {
  Bytes out;
  append_frame(out, {encode_body(statement, header), SharedBytes(evidence)});
  return out;
}

Bytes encoded(const HealthMessage& heartbeat) {
  Bytes out;
  append_frame(out, encode_heartbeat(heartbeat));
  return out;
}

Bytes encoded(const dashboard::ReportMessage& message) {
  Bytes out;
  append_frame(out, dashboard::encode_report_message(message));
  return out;
}

const Tables& bundle_tables() {
  static const Tables tables = [] {
    Tables made;
    made.deployment.principals.resize(principals_count);
    made.compression = zstd_compression();
    return made;
  }();
  return tables;
}

/// Whether the record is no bundle, or one whose items survive another encoding.
bool is_stable_bundle(ByteView record) {
  const auto items = decode_bundle(record, bundle_tables());
  if (!items) return true;
  const SharedBytes again = encode_bundle(*items, nullptr);
  const auto back = decode_bundle(again, bundle_tables());
  return back && encode_bundle(*back, nullptr) == again;
}

Bytes bundle_seed(const Statement& inner, const Compression* compression) {
  const BundleItem item{.body = encode_body(inner, {.serial = 3}),
                        .seals = {{inner.verifiers, SharedBytes(Bytes(32, 0x55))}},
                        .stage = 1,
                        .target = PrincipalId{63}};
  return encoded({inner.instance,
                  type_bundle,
                  inner.issuer,
                  inner.verifiers,
                  {},
                  encode_bundle({item, item}, compression)},
                 {}, {});
}

}  // namespace

int fuzz_frame(ByteView bytes) {
  if (const auto heartbeat = decode_heartbeat(bytes, principals_count)) {
    return equal(encoded(*heartbeat), bytes) ? accepted : 4;
  }
  if (const auto message = dashboard::decode_report_message(bytes)) {
    if (!equal(encoded(*message), bytes)) return 5;
    const auto report = dashboard::decode_report(message->report);
    if (!report) return refused;
    return dashboard::decode_report(dashboard::encode_report(*report)) ? accepted : 6;
  }
  const Result<FrameView> frame = decode_frame(bytes, principals_count);
  if (!frame) return frame.error().message.empty() ? 1 : refused;
  if (frame->issuer.value >= principals_count) return 2;
  if (frame->type == type_bundle && !is_stable_bundle(frame->record)) return 7;
  std::optional<Digest> digest;
  if (!frame->certificates_digest.empty()) {
    std::ranges::copy(frame->certificates_digest, digest.emplace().bytes.begin());
  }
  // One frame has one encoding: what was accepted is what would be sent.
  const Bytes again = encoded(statement_of(*frame),
                              {.mechanism = frame->mechanism,
                               .acknowledge = frame->acknowledge,
                               .in_pieces = frame->in_pieces,
                               .publication = frame->publication,
                               .records = frame->records,
                               .certificates_digest = digest,
                               .serial = frame->serial},
                              frame->evidence);
  return equal(again, bytes) ? accepted : 3;
}

std::vector<Bytes> frame_seeds() {
  const Statement small{.instance = InstanceId{1},
                        .type = StatementType{2},
                        .issuer = PrincipalId{0},
                        .verifiers = {PrincipalId{1}},
                        .auditors = {},
                        .record = SharedBytes(view_of("promise"))};
  const Statement wide{
      .instance = InstanceId{4095},
      .type = type_acknowledgement,
      .issuer = PrincipalId{99},
      .verifiers = {PrincipalId{0}, PrincipalId{1}, PrincipalId{63}, PrincipalId{64}},
      .auditors = {PrincipalId{98}},
      .record = SharedBytes(Bytes(300, 0xAA))};
  const InstanceReport report{.available = true, .quorum_age = 40ms, .members = wide.verifiers};
  const std::string node_report = dashboard::encode_report({.instances = {{.name = "kv"}}});
  return {
      encoded(dashboard::ReportMessage{.stamp = 7, .is_reply = true, .report = node_report}),
      encoded(small, {}, {}),
      encoded(small, {.serial = 300}, {}),
      bundle_seed(small, nullptr),
      bundle_seed(wide, &bundle_tables().compression),
      encoded(HealthMessage{.stamp = 7, .is_reply = true, .reports = {report}}),
      encoded(small, {.mechanism = 1, .acknowledge = true, .publication = 7}, Bytes(32, 0x55)),
      encoded(wide, {.mechanism = 254, .acknowledge = true, .publication = ~0ULL}, Bytes(64, 0x11)),
      encoded(small, {.records = 300}, {})};
}

}  // namespace parley::fuzz
