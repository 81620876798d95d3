// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/removed_members.h"

#include <algorithm>
#include <utility>

#include "core/api/call.h"
#include "core/api/presence.h"
#include "oracle/hierarchy/shape_flags.h"

namespace parley {
namespace {

/// Above the request numbers of both Oracle clients and of RejoinDelay.
constexpr std::uint64_t eviction_requests_from = std::uint64_t{1} << 42;
constexpr std::uint32_t beats_per_eviction = 5;

}  // namespace

RemovedMembers::RemovedMembers(const OracleOptions& options, std::uint32_t domain)
    : instance_(options.instance),
      self_(options.self),
      domain_(domain),
      stalls_(oracle::stalls(options.shape)),
      timeout_(std::clamp(options.heartbeat * std::int64_t{beats_per_eviction}, call_timeout_min,
                          call_timeout_max)),
      lease_beats_(static_cast<std::uint32_t>(std::clamp<std::int64_t>(
          options.lease / std::max(options.heartbeat, Duration{1}), 15, 1'000'000))) {}

std::optional<PrincipalId> RemovedMembers::silent_in_domain(const Neighbours& neighbours) const {
  if (!stalls_ || domain_ == 0) return std::nullopt;
  for (const Neighbour& one : neighbours.all()) {
    if (removed_.contains(one.host) && one.host.value / domain_ == self_.value / domain_ &&
        one.silence >= lease_beats_)
      return one.host;
  }
  return std::nullopt;
}

void RemovedMembers::beat(const Neighbours& neighbours, Effects& effects) {
  // Only the latest request counts, so each one gets several heartbeats for its answer.
  if (!silent_in_domain(neighbours) || beats_++ % beats_per_eviction != 0) return;
  const PresenceCall question{instance_, PrincipalSet{PrincipalId{self_.value / domain_}}};
  question_ = call_oracle(port_configuration_above, encode_presence(question), effects);
}

bool RemovedMembers::on_answer(const Answered& answered, const Neighbours& neighbours,
                               Effects& effects) {
  if (answered.request.value < eviction_requests_from) return false;
  if (answered.request != question_) return true;
  const auto result = decode_result(answered.value);
  if (!result || result->kind != CallResultKind::Ok) return true;
  const auto presence = decode_presence_answer(result->value);
  const std::optional<PrincipalId> host = silent_in_domain(neighbours);
  if (!presence || !presence->there.empty() || !host) return true;
  // This is the call of `parley oracle evict`, whose shape has no components.
  const PrincipalId place{host->value % domain_};
  const OracleCall eviction{.instance = instance_,
                            .shape = {.components = 0},
                            .self = place,
                            .changes = {{.kind = MapChangeKind::Leave, .component = place}}};
  call_oracle(port_configuration, encode_oracle(eviction), effects);
  return true;
}

RequestId RemovedMembers::call_oracle(PortId port, Bytes method, Effects& effects) {
  const RequestId request{eviction_requests_from + ++requests_};
  effects.push_back(Local{
      port, request,
      SharedBytes{encode_call(
          {.mode = CallMode::AtLeastOnce, .timeout = timeout_, .method = std::move(method)})}});
  return request;
}

bool RemovedMembers::is_awaited(const Neighbours& neighbours) const {
  return stalls_ && std::ranges::any_of(neighbours.all(), [&](const Neighbour& one) {
           return removed_.contains(one.host) &&
                  one.silence >= 2 * lease_beats_ + 2 * neighbours.patience(one);
         });
}

void RemovedMembers::encode(StateWriter& out) const {
  for (const std::uint64_t number : {beats_, requests_, question_.value}) out.varint(number);
}

}  // namespace parley
