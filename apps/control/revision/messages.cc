// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/messages.h"

#include "apps/control/revision/field_codec.h"
#include "core/base/digest.h"

namespace parley::revision {

constexpr std::string_view registry_state_magic = "PRLYREV1";

auto fields_of(MaybeConst<RegistryBallot> auto& b) {
  return std::tie(b.round, b.nonce);
}
auto fields_of(MaybeConst<RegistryMessage> auto& m) {
  return std::tie(m.kind, m.version, m.ballot, m.accepted, m.payload);
}
auto fields_of(MaybeConst<ObjectFacts> auto& f) {
  return std::tie(f.epoch, f.members, f.memory_bytes);
}
auto fields_of(MaybeConst<LocalFacts> auto& l) {
  return std::tie(l.own_settings, l.awaiting_restart, l.followed_file, l.plugins,
                  l.unapplied_plugins, l.has_outdated_objects, l.suspended, l.program_codes, l.lost,
                  l.hierarchy_levels);
}
auto fields_of(MaybeConst<Standing> auto& s) {
  return std::tie(s.identity, s.histories, s.abstains, s.has_proposal, s.local,
                  s.founding_instance);
}
auto fields_of(MaybeConst<PeerReport> auto& r) {
  return std::tie(r.version, r.digest, r.has_adopted, r.outcome, r.detail, r.memory_free_bytes,
                  r.objects, r.standing);
}
auto fields_of(MaybeConst<RegistryState> auto& s) {
  return std::tie(s.decided, s.promised, s.accepted, s.proposal);
}

Bytes encode_registry_message(const RegistryMessage& message) {
  return encode_fields(message);
}

std::optional<RegistryMessage> decode_registry_message(ByteView bytes) {
  auto message = decode_fields<RegistryMessage>(bytes);
  if (message && message->kind > RegistryMessage::Kind::Decided) message.reset();
  return message;
}

Bytes encode_peer_report(const PeerReport& report) {
  return encode_fields(report);
}

std::optional<PeerReport> decode_peer_report(ByteView bytes) {
  constexpr std::size_t report_size_max = std::size_t{128} << 10;
  if (bytes.size() > report_size_max) return std::nullopt;
  auto report = decode_fields<PeerReport>(bytes);
  if (report && report->outcome > StepOutcome::Failed) report.reset();
  return report;
}

Bytes encode_registry_state(const RegistryState& state) {
  const Bytes body = encode_fields(state);
  Bytes bytes;
  Writer out{bytes};
  out.text(registry_state_magic);
  out.u64(fingerprint(body));
  out.raw(body);
  return bytes;
}

std::optional<RegistryState> decode_registry_state(ByteView bytes) {
  Reader in{bytes};
  if (in.text() != registry_state_magic) return std::nullopt;
  const std::uint64_t checksum = in.u64();
  const ByteView body = in.rest();
  if (fingerprint(body) != checksum) return std::nullopt;
  auto state = decode_fields<RegistryState>(body);
  if (state && !state->decided.empty() && !decode_revision(state->decided)) state.reset();
  return state;
}

}  // namespace parley::revision
