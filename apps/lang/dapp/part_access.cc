// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/dapp/part_access.h"

#include <algorithm>

#include "apps/lang/dapp/code.h"
#include "apps/lang/dapp/notes.h"
#include "core/api/call.h"

namespace parley::dapp {
namespace {

/// Set in the Local requests that this node makes for a peer.
constexpr std::uint64_t relayed_bit = std::uint64_t{1} << 46;

Send answer_for(PrincipalId peer, std::uint64_t life, Ticket ticket, ByteView outcome) {
  return {peer, PartAccess::type_answer, written([&](Writer& out) {
            out.varint(life);
            out.varint(ticket);
            out.bytes(outcome);
          })};
}

void write_request(Writer& out, InstanceId object, const PartRequest& request) {
  out.varint(request.ticket);
  out.u16(object.value);
  out.u16(request.port.value);
  out.varint(request.branch);
  out.varint(request.number);
  out.bytes(request.value);
}

}  // namespace

InstanceId PartAccess::origin_of(InstanceId object) const {
  const auto found = origins_.find(object);
  return found == origins_.end() ? object : found->second;
}

PortId PartAccess::port_of(const PartRequest& request) const {
  const auto found = serving_.find(origin_of(request.object));
  return wired_port(found == serving_.end() ? request.object : found->second, request.port);
}

void PartAccess::ask(PrincipalId node, const PartRequest& request, Effects& effects) {
  if (node == self_) {
    return submit({port_of(request), RequestId{request.ticket}, SharedBytes{request.value}},
                  effects);
  }
  effects.push_back(Note{&notes::forwarded, {request.object.value, node.value}});
  effects.push_back(Send{node, type_request, written([&](Writer& out) {
                           out.varint(life_);
                           write_request(out, origin_of(request.object), request);
                         })});
}

void PartAccess::abandon(PrincipalId node, InstanceId object, Branch branch, Effects& effects) {
  effects.push_back(Note{&notes::abandoned, {object.value}});
  ask(node,
      {.object = object,
       .port = port_abandon,
       .branch = branch,
       .value = encode_call(PushCall{branch})},
      effects);
}

void PartAccess::submit(Local local, Effects& effects) {
  if (deferred_.empty() && emitted_ < burst_) {
    ++emitted_;
    effects.push_back(std::move(local));
    return;
  }
  if (deferred_.empty()) effects.push_back(SetTimer{timer_flush, Duration{0}, Duration{0}});
  deferred_.push_back(std::move(local));
}

void PartAccess::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_flush) {
    // The other half of the burst is left for the steps that follow from these at once.
    for (; !deferred_.empty() && 2 * emitted_ < burst_; ++emitted_) {
      effects.push_back(std::move(deferred_.front()));
      deferred_.pop_front();
    }
    if (!deferred_.empty()) effects.push_back(SetTimer{timer_flush, Duration{0}, Duration{0}});
    return;
  }
  sweeping_ = false;
  for (auto at = peer_branches_.begin(); at != peer_branches_.end();) {
    at = std::exchange(at->second.aged, true) ? free_branch(at, effects) : std::next(at);
  }
  keep_sweeping(effects);
}

std::optional<PartAnswer> PartAccess::on_answered(const Answered& answered, Effects& effects) {
  if ((answered.request.value & relayed_bit) == 0) {
    return PartAnswer{answered.request.value, self_, to_bytes(answered.value)};
  }
  if (const auto found = relayed_.extract(answered.request.value)) {
    relay_answer(found.mapped(), answered.value, effects);
  }
  return std::nullopt;
}

std::optional<PartAnswer> PartAccess::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.type == type_request) {
    on_request(deliver, effects);
    return std::nullopt;
  }
  Reader in{deliver.record};
  const std::uint64_t life = in.varint();
  PartAnswer answer{.ticket = in.varint(), .node = deliver.issuer, .value = to_bytes(in.bytes())};
  if (deliver.type != type_answer || !in.finished() || !decode_outcome(answer.value)) {
    effects.push_back(Note{&notes::malformed, {deliver.issuer.value}});
    return std::nullopt;
  }
  if (life != life_) return std::nullopt;
  return answer;
}

void PartAccess::on_request(const Deliver& deliver, Effects& effects) {
  Reader in{deliver.record};
  const Relayed relayed{.peer = deliver.issuer,
                        .life = in.varint(),
                        .request = {.ticket = in.varint(),
                                    .object = InstanceId{in.u16()},
                                    .port = PortId{in.u16()},
                                    .branch = in.varint(),
                                    .number = in.varint()}};
  const ByteView value = in.bytes();
  const PartRequest& request = relayed.request;
  const bool is_wired = std::ranges::any_of(wires_, [&](const Wire& wire) {
    return origin_of(wire.to) == request.object && wire.port == request.port &&
           wire.port != port_call;
  });
  if (!in.finished() || !is_wired || deliver.issuer == self_) {
    return effects.push_back(Note{&notes::malformed, {deliver.issuer.value}});
  }
  if (deferred_.size() >= relayed_max || !admit(relayed, effects)) return;
  if (relayed_.size() >= relayed_max) relayed_.erase(relayed_.begin());
  const RequestId id{relayed_bit | (++relayed_count_ & (relayed_bit - 1))};
  relayed_.insert_or_assign(id.value, relayed);
  submit({port_of(request), id, SharedBytes{value}}, effects);
}

/// Whether the request goes to the object. Each invoke and each push does so at most once.
bool PartAccess::admit(const Relayed& relayed, Effects& effects) {
  const PartRequest& request = relayed.request;
  if (request.port == port_pull) return true;
  const auto found = peer_branches_.find({request.object, request.branch});
  const bool is_open = found != peer_branches_.end() && found->second.peer == relayed.peer;
  if (request.port == port_abandon) {
    if (is_open) free_branch(found, effects);
    return false;
  }
  if (!is_open) {
    // The request may repeat a push that has committed.
    const OutcomeKind kind = request.port == port_push ? OutcomeKind::Unknown : OutcomeKind::Stale;
    effects.push_back(
        answer_for(relayed.peer, relayed.life, request.ticket, encode_outcome({.kind = kind})));
    return false;
  }
  if (request.number != found->second.number + 1) return false;
  found->second = {.peer = relayed.peer, .number = request.number};
  return true;
}

void PartAccess::relay_answer(const Relayed& relayed, ByteView value, Effects& effects) {
  const PartRequest& request = relayed.request;
  if (request.port == port_push) peer_branches_.erase({request.object, request.branch});
  if (request.port == port_pull) {
    const std::optional<Outcome> outcome = decode_outcome(value);
    if (outcome && outcome->kind == OutcomeKind::Ok) {
      if (peer_branches_.size() >= relayed_max) free_branch(peer_branches_.begin(), effects);
      peer_branches_[{request.object, outcome->branch}] = {.peer = relayed.peer};
      keep_sweeping(effects);
    }
  }
  effects.push_back(answer_for(relayed.peer, relayed.life, request.ticket, value));
}

PartAccess::PeerBranches::iterator PartAccess::free_branch(PeerBranches::iterator branch,
                                                           Effects& effects) {
  abandon(self_, branch->first.first, branch->first.second, effects);
  return peer_branches_.erase(branch);
}

void PartAccess::keep_sweeping(Effects& effects) {
  if (peer_branches_.empty() || std::exchange(sweeping_, true)) return;
  effects.push_back(SetTimer{timer_sweep, sweep_period, sweep_period});
}

void PartAccess::encode(StateWriter& out) const {
  out.varint(life_);
  out.varint(emitted_);
  out.varint(relayed_count_);
  out.flag(sweeping_);
  for (const auto& [origin, instance] : serving_) out.varint(instance.value);
  out.varint(deferred_.size());
  for (const Local& local : deferred_) {
    out.varint(local.port.value);
    out.varint(local.request.value);
    out.bytes(local.value);
  }
  out.varint(relayed_.size());
  for (const auto& [id, relayed] : relayed_) {
    out.varint(id);
    out.principal(relayed.peer);
    out.varint(relayed.life);
    write_request(out, relayed.request.object, relayed.request);
  }
  out.varint(peer_branches_.size());
  for (const auto& [key, branch] : peer_branches_) {
    out.varint(key.first.value);
    out.varint(key.second);
    out.principal(branch.peer);
    out.varint(branch.number);
    out.flag(branch.aged);
  }
}

}  // namespace parley::dapp
