// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/held_results.h"

#include <algorithm>

#include "apps/assembly/runners/runner_notes.h"

namespace parley {
namespace {

// A release may be lost, and a replica that replays its log gets none.
constexpr std::size_t held_chunks_max = 64;
/// So many may exceed that limit, because a gateway downloads as many at a time.
constexpr std::size_t held_calls_min = 4;
constexpr std::size_t released_ids_max = 256;
constexpr std::uint32_t held_idle_seconds_max = 10;

}  // namespace

Bytes HeldResults::hold(PrincipalId gateway, std::uint64_t id, ByteView results, Effects& effects) {
  const bool is_wanted = !std::ranges::contains(released_[gateway], id);
  Held call{id};
  Bytes manifest;
  while (!results.empty()) {
    const ByteView chunk = results.first(std::min(results.size(), chunk_size));
    if (is_wanted) call.chunks.emplace_back(chunk);
    Writer{manifest}.raw(hash_(chunk).bytes);
    results = results.subspan(chunk.size());
  }
  if (!is_wanted) return manifest;
  if (held_.empty()) effects.push_back(SetTimer{timer, 1s, 1s});
  std::deque<Held>& calls = held_[gateway];
  calls.push_back(std::move(call));
  std::size_t chunks = 0;
  for (const Held& each : calls) chunks += each.chunks.size();
  for (; chunks > held_chunks_max && calls.size() > held_calls_min; calls.pop_front()) {
    chunks -= calls.front().chunks.size();
  }
  return manifest;
}

bool HeldResults::step(const Input& input, Effects& effects) {
  const auto* const fired = std::get_if<TimerFired>(&input);
  const auto* const deliver = std::get_if<Deliver>(&input);
  if (fired != nullptr && fired->timer == timer) {
    on_timer(effects);
  } else if (deliver != nullptr &&
             (deliver->type == type_request || deliver->type == type_release)) {
    on_message(*deliver, effects);
  } else {
    return false;
  }
  return true;
}

void HeldResults::on_message(const Deliver& deliver, Effects& effects) {
  const bool is_request = deliver.type == type_request;
  Reader in{deliver.record};
  const std::uint64_t id = in.varint();
  const std::uint64_t index = is_request ? in.varint() : 0;
  if (!in.finished()) {
    return effects.push_back(
        Note{&runner_notes::transfer_malformed, {deliver.issuer.value, deliver.type.value}});
  }
  if (!is_request) {
    std::deque<std::uint64_t>& ids = released_[deliver.issuer];
    if (ids.size() == released_ids_max) ids.pop_front();
    ids.push_back(id);
  }
  SharedBytes chunk;
  if (const auto own = held_.find(deliver.issuer); own != held_.end()) {
    std::deque<Held>& calls = own->second;
    if (const auto call = std::ranges::find(calls, id, &Held::id); call != calls.end()) {
      std::vector<SharedBytes> chunks = std::move(call->chunks);
      calls.erase(call);
      if (index < chunks.size()) chunk = chunks[index];
      if (is_request) calls.push_back({id, std::move(chunks)});
    }
  }
  if (is_request) effects.push_back(Send{deliver.issuer, type_chunk, {deliver.record, chunk}});
}

void HeldResults::on_timer(Effects& effects) {
  for (auto& [gateway, calls] : held_) {
    for (Held& call : calls) ++call.idle_seconds;
    std::erase_if(calls,
                  [](const Held& call) { return call.idle_seconds > held_idle_seconds_max; });
  }
  std::erase_if(held_, [](const auto& each) { return each.second.empty(); });
  if (!held_.empty()) effects.push_back(SetTimer{timer, 1s, 1s});
}

/// A call determines its results, so they are not written.
void HeldResults::encode(StateWriter& out) const {
  out.varint(released_.size());
  for (const auto& [gateway, ids] : released_) {
    out.principal(gateway);
    out.varint(ids.size());
    for (const std::uint64_t id : ids) out.varint(id);
  }
  out.varint(held_.size());
  for (const auto& [gateway, calls] : held_) {
    out.principal(gateway);
    out.varint(calls.size());
    for (const Held& call : calls) {
      out.varint(call.id);
      out.varint(call.idle_seconds);
    }
  }
}

}  // namespace parley
