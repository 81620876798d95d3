// SPDX-License-Identifier: Apache-2.0
#include "apps/service/comparison/call_results.h"

#include "core/base/digest.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

// The first byte of a SessionObject's result means the same for both kinds of call.
constexpr auto answered_kind = static_cast<std::uint8_t>(MemoKind::Applied);
static_assert(answered_kind == static_cast<std::uint8_t>(CallResultKind::Ok));

/// Without `result`, it is the name for an empty one.
std::optional<CallName> name_in_method(ByteView method, ByteView result = {}) {
  if (const std::optional<SessionCall> call = session_call_of(method)) return name_of_call(*call);
  method = without_settings(method);
  if (text_of(method).starts_with(text_of(ByteView{piece_prefix}))) {
    const auto piece = decode_method_piece(method.subspan(sizeof piece_prefix));
    if (piece && piece->call.session != 0) return name_of_call(piece->call);
  } else if (text_of(method).starts_with(text_of(ByteView{identified_prefix}))) {
    if (const auto call = decode_identified_call(method.subspan(sizeof identified_prefix)))
      return name_of_call({to_bytes(call->client), call->sequence, call->step}, result);
  }
  return std::nullopt;
}

}  // namespace

CallName name_of_call(SessionCall call) {
  Fingerprint name;
  name.add(call.session);
  name.add(call.sequence);
  return name.value();
}

CallName name_of_call(const ClientCallId& id, ByteView result) {
  Fingerprint name;
  name.add(id.client);
  name.add(id.sequence);
  name.add(std::uint64_t{id.step} << 1 | (result.empty() ? 1U : 0U));
  return name.value();
}

void CallResults::on_apply(ByteView method, ByteView result) {
  const std::optional<CallName> key = name_in_method(method);
  if (!key) return;
  if (result.empty() || result.front() != answered_kind) {
    applied_.erase(*key);
    return;
  }
  // What is never committed would otherwise stay for ever.
  if (applied_.size() >= calls_max) applied_.clear();
  const ByteView value = result.subspan(1);
  applied_[*key] = {name_in_method(method, value).value_or(*key), fingerprint(value)};
}

std::optional<CallName> CallResults::on_commit(ByteView method) {
  const std::optional<CallName> key = name_in_method(method);
  const auto found = key ? applied_.find(*key) : applied_.end();
  if (found == applied_.end()) return std::nullopt;
  const Applied call = found->second;
  applied_.erase(found);
  if (committed_.emplace(call.name, call.digest).second) order_.push_back(call.name);
  if (order_.size() > calls_max) {
    committed_.erase(order_.front());
    order_.pop_front();
  }
  return call.name;
}

std::optional<std::uint64_t> CallResults::digest_of(CallName call) const {
  const auto found = committed_.find(call);
  return found == committed_.end() ? std::nullopt : std::optional{found->second};
}

}  // namespace parley
