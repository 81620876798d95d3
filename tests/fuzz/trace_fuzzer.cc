// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/trace.h"

#include "apps/checkers/trace/settings.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/mended_trace.h"

namespace parley::fuzz {
namespace {

constexpr std::uint32_t principals_count = 100;
constexpr std::size_t version_offset = 8;          // After the magic.
constexpr std::size_t header_payload_offset = 21;  // After the version, the size and the checksum.
constexpr std::uint8_t first_version_with_settings = 7;

SharedBytes example_settings() {
  Deployment deployment;
  deployment.principals = {{"a", "", "", ""}, {"b", "", "", ""}, {"c", "", "", ""}};
  const RuleScope scope{{PrincipalId{0}}, {PrincipalId{2}}, true, {"register"}, {}};
  const PluginUse use{"optimistic_quorum", Config{{{"size", std::int64_t{1}}, {"all", true}}}};
  deployment.authentication.push_back({scope, {{"hmac_sha256", {}}, {"ed25519", {}}}});
  deployment.dissemination.push_back({scope, {{use, 10ms}}});
  return encode_settings(deployment);
}

std::vector<NodeInput> example_inputs() {
  Boot boot;
  boot.recovered[InstanceId{1}] = {.snapshot_index = LogIndex{4},
                                   .snapshot_chunks = {to_bytes("snapshot"), {}},
                                   .records = {{LogIndex{5}, to_bytes("vote")}}};
  static const Bytes value = to_bytes("value");
  static const Bytes frame = frame_seeds()[1];
  std::vector<NodeInput> inputs = {
      Boot{},
      boot,
      Request{InstanceId{1}, RequestId{300}, PortId{2}, value},
      NodeTimerFired{{InstanceId{1}, TimerKey::Owner::Publication, 12}},
      PeerRestarted{PrincipalId{2}},
      Reload{example_settings()},
      NodeMembershipChanged{InstanceId{1}, std::make_shared<const Membership>(Membership{
                                               .epoch = Epoch{3},
                                               .members = {PrincipalId{0}, PrincipalId{1}},
                                               .learners = {PrincipalId{70}},
                                               .order = {PrincipalId{1}, PrincipalId{0}},
                                           })},
  };
  if (const Result<FrameView> view = decode_frame(frame, principals_count)) {
    inputs.push_back(Arrived{PrincipalId{0}, *view});
  }
  return inputs;
}

/// Reads to the end. Returns the events that were whole.
std::vector<TraceEvent> read_all(TraceReader& reader) {
  std::vector<TraceEvent> events;
  for (;;) {
    Result<std::optional<TraceEvent>> event = reader.next();
    if (!event || !*event) return events;
    events.push_back(**event);
  }
}

/// What was read and written again is read as the same: no event is lost.
int read_and_write(ByteView bytes) {
  Result<TraceReader> reader = TraceReader::open(bytes);
  if (!reader) return reader.error().message.empty() ? 1 : refused;
  Bytes again;
  append_header(again, reader->header());  // Before a reload adds principals to it.
  const auto header_size = static_cast<std::ptrdiff_t>(again.size());
  const std::vector<TraceEvent> events = read_all(*reader);
  for (const TraceEvent& event : events) append_event(again, event);
  Result<TraceReader> second = TraceReader::open(again);
  if (!second) return 2;
  if (read_all(*second).size() != events.size() || second->torn()) return 3;
  // A trace of an older version is written in the current one. A header without settings gains
  // an empty field of one byte, which also changes the header's size and checksum.
  again[version_offset] = bytes[version_offset];
  if (bytes[version_offset] < first_version_with_settings) {
    again.erase(again.begin() + header_size - 1);
    for (std::size_t at = version_offset; at < header_payload_offset; ++at) again[at] = bytes[at];
  }
  return equal(bytes.first(std::min(bytes.size(), again.size())), again) ? accepted : 4;
}

}  // namespace

int fuzz_trace(ByteView bytes) {
  const int result = read_and_write(bytes);
  return result > 0 ? result : read_and_write(mended_trace(bytes));
}

std::vector<Bytes> trace_seeds() {
  Bytes trace;
  append_header(trace, {.principal = PrincipalId{1},
                        .deployment = "register",
                        .principals = {"a", "b"},
                        .instances = {{.id = InstanceId{1},
                                       .name = "register",
                                       .constants = Config{{{"N", PrincipalSet{PrincipalId{0}}},
                                                            {"F", std::int64_t{1}}}}}}});
  Bytes header_only = trace;
  std::uint64_t at = 0;
  for (const NodeInput& input : example_inputs()) {
    const Bytes taken = encode_input(input);
    append_event(trace, {.at = Duration{++at * 1000},
                         .input = taken,
                         .chosen = {0, at},
                         .output_digest = at * 0x9E3779B97F4A7C15,
                         .notes = {{InstanceId{1}, "single_paxos_promised", {1, 2}}}});
  }
  return {std::move(header_only), std::move(trace)};
}

int fuzz_input(ByteView bytes) {
  const std::optional<NodeInput> input = decode_input(bytes, principals_count);
  if (!input) return refused;
  if (const Reload* reload = std::get_if<Reload>(&*input)) {
    const std::optional<Deployment> settings = with_settings({}, reload->settings);
    if (settings && !with_settings({}, encode_settings(*settings))) return 3;
  }
  // Writing settles on one form, however oddly the input was written.
  const Bytes once = encode_input(*input);
  const std::optional<NodeInput> again = decode_input(once, principals_count);
  if (!again) return 1;
  return equal(encode_input(*again), once) ? accepted : 2;
}

std::vector<Bytes> input_seeds() {
  std::vector<Bytes> seeds;
  for (const NodeInput& input : example_inputs()) seeds.push_back(encode_input(input));
  return seeds;
}

}  // namespace parley::fuzz
