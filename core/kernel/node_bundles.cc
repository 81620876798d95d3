// SPDX-License-Identifier: Apache-2.0
//
// How a node queues statements for its neighbours, and takes the bundles that they send (bundle.h).
#include <algorithm>

#include "core/kernel/kernel_notes.h"
#include "core/kernel/node_state.h"
#include "core/kernel/recovery/guard.h"

namespace parley {
namespace {

/// A batch ends with the item that reaches its limit. With a quarter of a frame for the limit and
/// another for that item, the rest is room for seals.
std::size_t bundle_share(const Tables& tables) {
  return tables.deployment.limits.frame_bytes / 4;
}

}  // namespace

bool Node::State::fits_bundle(InstanceId instance, std::size_t size) const {
  return size <= bundle_share(*tables) && tables->instance(instance) != nullptr;
}

void Node::State::post(BatchKey key, BundleItem item, StatementType type) {
  key.authentication = tables->authentication(self, key.to, key.instance, false, type);
  if (key.authentication == nullptr) return note(kernel_notes::no_route, {key.to.value});
  // Without `batch`, a bundle has what one step produces.
  const BatchLimits limits =
      key.rule->batch.value_or(BatchLimits{bundle_items_max, bundle_share(*tables), {}});
  const auto found = batches.try_emplace(key, Batch{type}).first;
  Batch& batch = found->second;
  batch.bytes += item.size();
  batch.items.push_back(std::move(item));
  if (key.lane == Lane::Alone || batch.items.size() >= std::min(limits.count, bundle_items_max) ||
      batch.bytes >= std::min(limits.bytes, bundle_share(*tables))) {
    return send_batch(found);
  }
  if (batch.timer == 0 && limits.delay > Duration{}) {
    batch.timer = set_bundle_timer(key.instance, limits.delay);
  }
}

void Node::State::send_batch(Batches::iterator found) {
  const auto taken = batches.extract(found);
  const BatchKey& key = taken.key();
  const Batch& batch = taken.mapped();
  if (batch.timer != 0)
    out->timers.push_back({{key.instance, TimerKey::Owner::Bundle, batch.timer}});
  note(kernel_notes::bundle_sent, {key.to.value, batch.items.size()});
  const SharedBytes record =
      encode_bundle(batch.items, key.rule->compress ? &tables->compression : nullptr);
  const std::uint8_t mechanism = key.authentication->seals;
  send_body(mechanism,
            encode_body({key.instance, type_bundle, self, {key.to}, {}, record},
                        {.mechanism = mechanism, .publication = batch.type.value}),
            key.to);
}

bool Node::State::send_due_batches() {
  bool any = false;
  for (auto next = batches.begin(); next != batches.end();) {
    const auto batch = next++;
    if (batch->second.timer != 0) continue;
    send_batch(batch);
    any = true;
  }
  return any;
}

std::uint64_t Node::State::set_bundle_timer(InstanceId instance, Duration delay) {
  out->timers.push_back({{instance, TimerKey::Owner::Bundle, ++bundle_timers}, true, delay, delay});
  return bundle_timers;
}

void Node::State::bundle_timer_fired(std::uint64_t timer) {
  if (router) router->on_timer(timer);
  const auto has_it = [&](const auto& entry) { return entry.second.timer == timer; };
  if (const auto batch = std::ranges::find_if(batches, has_it); batch != batches.end()) {
    return send_batch(batch);
  }
  const auto gathering = std::ranges::find_if(gatherings, has_it);
  if (gathering != gatherings.end()) release(gathering);
}

void Node::State::take_bundle(const FrameView& bundle) {
  const auto principals = static_cast<std::uint32_t>(tables->deployment.principals.size());
  const std::optional<std::vector<BundleItem>> items = decode_bundle(bundle.record, *tables);
  if (!items) return note(kernel_notes::frame_malformed, {bundle.issuer.value});
  for (const BundleItem& item : *items) {
    const SharedBytes bytes = item.frame_for(self);
    const Result<FrameView> frame = decode_frame(bytes, principals);
    if (!frame || frame->type == type_bundle) {
      return note(kernel_notes::frame_malformed, {bundle.issuer.value});
    }
    // A link carries nothing from before its peer's restart, and recovery relies on that.
    const bool is_checked = item.stage && uses_router && guard != nullptr;
    if (is_checked && guard->is_of_other_start(frame->issuer, frame->records)) continue;
    if (item.stage && (!relay(item, *frame, bundle.issuer) || !frame->verifiers.contains(self))) {
      continue;
    }
    arrived({item.stage ? frame->issuer : bundle.issuer, *frame}, bytes);
  }
}

}  // namespace parley
