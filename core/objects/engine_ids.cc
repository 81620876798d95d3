// SPDX-License-Identifier: Apache-2.0
//
// What the engine does for calls that carry their client's id (client_calls.h). Such a call may
// have been attempted through another node, so no answer claims that it was never applied.
#include "core/base/assert.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// The members of a new cluster announce their versions at about the same time. A node waits for
/// that once, for less time than clients wait for a reply. Later calls are refused after one check.
constexpr std::uint32_t version_checks_max = 4;
constexpr std::uint32_t version_check_ticks = 15;
/// What an id and a change of settings add to a method, beyond the room left for a session.
constexpr std::size_t id_size_max = call_client_size_max;

CallResult ids_unsupported(std::string_view why) {
  return {CallResultKind::IdUnsupported, to_bytes(why)};
}

}  // namespace

std::optional<CallResult> ObjectEngine::refusal_of_id(const Call& call) const {
  // Release 0.2.0 offered no later version, and its traces have this answer.
  if (is_byzantine() && settings_ && offered_version_ == cluster_version_baseline)
    return ids_unsupported("a Byzantine backend does not support request ids");
  if (!supports_ids()) {
    return ids_unsupported("request ids need a backend that keeps one log for the whole object");
  }
  if (call.method.size() <= call_method_size_max - id_size_max) return std::nullopt;
  return CallResult{
      CallResultKind::NotSupported,
      to_bytes("a method of " + std::to_string(call.method.size()) +
               " bytes exceeds the limit of " + std::to_string(call_method_size_max - id_size_max) +
               " bytes for a method with a request id")};
}

/// This node's replica may lag, so it asks the log: an announcement returns the current version.
void ObjectEngine::await_version(ActiveCall& call, Effects& effects) {
  call.stage = Stage::Waiting;
  call.wait_ticks = version_check_ticks;
  if (settings_) open_session(effects);
}

void ObjectEngine::on_version_learned(Effects& effects) {
  if (!settings_) return;
  const bool allowed = cluster_version() >= cluster_version_client_ids;
  std::vector<CallId> held;
  for (auto& [id, call] : calls_) {
    if (!call.id || call.attempts_left != UINT32_MAX) continue;
    call.wait_ticks = allowed ? 0 : version_check_ticks;
    held.push_back(id);
  }
  if (allowed || held.empty()) return;
  if (version_checks_ < version_checks_max) {
    ++version_checks_;
    return;
  }
  const CallResult refusal = ids_unsupported(
      "request ids need cluster version 3, which begins once every member has run with this "
      "release and this deployment");
  for (const CallId id : held) end(id, refusal, effects);
}

void ObjectEngine::end_identified(CallId id, ActiveCall& call, ByteView result, Effects& effects) {
  const std::optional<CallResult> decoded = decode_identified_result(result);
  PARLEY_ASSERT(decoded.has_value() && "our own object answers calls with ids");
  // An earlier attempt of this very call may have been applied, and forgotten since.
  if (decoded->kind == CallResultKind::IdExpired && call.pushed_before) {
    return end(id, {CallResultKind::Unknown, {}}, effects);
  }
  end(id, *decoded, effects);
}

}  // namespace parley
