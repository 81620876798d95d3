// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/messages.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {

/// A message of the registry, with a revision or a report in it.
int fuzz_registry(ByteView bytes) {
  const auto message = revision::decode_registry_message(bytes);
  if (!message) return refused;
  if (!std::ranges::equal(encode_registry_message(*message), bytes)) return 1;
  if (const auto report = revision::decode_peer_report(message->payload)) {
    return encode_peer_report(*report) == message->payload ? accepted : 2;
  }
  const auto decided = revision::decode_revision(message->payload);
  if (!decided) return refused;
  if (encode_revision(*decided) != message->payload) return 3;
  return decided->step() == nullptr || after_step(*decided).steps_done > decided->steps_done
             ? accepted
             : 4;
}

std::vector<Bytes> registry_seeds() {
  const PrincipalSet first{PrincipalId{0}};
  const revision::Revision moving{
      .documents = {{"schema = 1", {"r1"}, {{"kv", InstanceId{1}}}}},
      .nodes = {revision::NodeRecord{"r1"}},
      .instances = {{"kv", InstanceId{1}}, {.id = InstanceId{2}, .predecessor = InstanceId{1}}},
      .voters = first,
      .steps = {{revision::StepKind::Handover, "hand over kv", InstanceId{2}, first}}};
  const revision::PeerReport report{.detail = "copying", .objects = {{InstanceId{1}, {1, first}}}};
  return {revision::encode_registry_message({.payload = encode_revision(moving)}),
          revision::encode_registry_message({.payload = encode_peer_report(report)})};
}

}  // namespace parley::fuzz
