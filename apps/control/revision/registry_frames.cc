// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/registry_frames.h"

#include "apps/control/health/heartbeat.h"
#include "apps/control/node_environment.h"
#include "core/base/codec.h"

namespace parley::revision {

std::optional<Frame> seal_registry_frame(const Greeter& greeter, PrincipalId to, ByteView message,
                                         SealedKind kind) {
  SharedBytes body = written([&](Writer& out) {
    out.u8(heartbeat_mark);
    out.varint(to.value);
    out.u64(0);  // The place of a heartbeat's stamp.
    out.u8(static_cast<std::uint8_t>(kind));
    out.bytes(message);
  });
  std::optional<SharedBytes> evidence = greeter.seal(to, body);
  if (!evidence) return std::nullopt;
  return Frame{.body = std::move(body), .evidence = *std::move(evidence)};
}

void send_sealed(NodeEnvironment& environment, PrincipalId to, ByteView message, SealedKind kind) {
  const std::optional<Frame> frame = seal_registry_frame(environment.greeter(), to, message, kind);
  if (!frame) return;
  environment.dial({to});
  if (!environment.is_linked(to)) return;
  environment.send(to, *frame);
  environment.flush();
}

std::optional<ByteView> open_registry_frame(const Greeter& greeter, PrincipalId from,
                                            PrincipalId self, ByteView frame, SealedKind kind) {
  Reader in{frame};
  if (in.u8() != heartbeat_mark || in.varint() != self.value || in.u64() != 0 ||
      in.u8() != static_cast<std::uint8_t>(kind)) {
    return std::nullopt;
  }
  const ByteView message = in.bytes();
  const ByteView body = frame.first(frame.size() - in.remaining());
  const ByteView evidence = in.bytes();
  if (!in.finished() || !greeter.verifies(from, body, evidence)) return std::nullopt;
  return message;
}

}  // namespace parley::revision
