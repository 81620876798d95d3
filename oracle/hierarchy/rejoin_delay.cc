// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/rejoin_delay.h"

#include <algorithm>

#include "core/api/call.h"
#include "core/api/presence.h"

namespace parley {
namespace {

/// Above the request numbers of both Oracle clients.
constexpr std::uint64_t presence_requests_from = std::uint64_t{1} << 41;
constexpr std::uint64_t beats_per_presence_call = 5;

}  // namespace

RejoinDelay::RejoinDelay(const OracleOptions& options, std::uint32_t domain)
    : instance_(options.instance),
      first_(domain == 0 ? 0 : options.self.value / domain * domain),
      domain_(domain),
      heartbeat_(options.heartbeat) {}

void RejoinDelay::begin(const PrincipalSet& unreachable) {
  awaited_.clear();
  asked_.clear();
  unreachable.for_each([&](PrincipalId host) {
    if (domain_ == 0 || host.value / domain_ == first_ / domain_) awaited_.insert(host);
  });
}

void RejoinDelay::beat(const Detours& detours, Effects& effects) {
  for (const PrincipalId host : awaited_.members()) {
    if (!detours.is_unreachable(host)) awaited_.erase(host);
  }
  if (awaited_.empty() || beats_++ % beats_per_presence_call != 0) return;
  asked_ = awaited_;
  PresenceCall call{.instance = instance_};
  asked_.for_each([&](PrincipalId host) { call.hosts.insert(PrincipalId{host.value - first_}); });
  const Duration timeout = std::clamp(heartbeat_ * std::int64_t{beats_per_presence_call},
                                      call_timeout_min, call_timeout_max);
  effects.push_back(Local{
      port_configuration, RequestId{presence_requests_from + beats_},
      SharedBytes{encode_call(
          {.mode = CallMode::AtLeastOnce, .timeout = timeout, .method = encode_presence(call)})}});
}

bool RejoinDelay::on_answer(const Answered& answered) {
  if (answered.request.value < presence_requests_from) return false;
  const auto result = decode_result(answered.value);
  if (!result || result->kind != CallResultKind::Ok) return true;
  const auto presence = decode_presence_answer(result->value);
  if (!presence) return true;
  // A late answer to an earlier question can only end the delay too soon, which is safe.
  asked_.for_each([&](PrincipalId host) {
    if (!presence->there.contains(PrincipalId{host.value - first_})) awaited_.erase(host);
  });
  return true;
}

void RejoinDelay::encode(StateWriter& out) const {
  out.principals(awaited_);
  out.principals(asked_);
  out.varint(beats_);
}

}  // namespace parley
