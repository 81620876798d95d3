// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hyperloglog/commands.h"

#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/hyperloglog/sketch.h"

namespace parley::kv::hyperloglog {
namespace {

/// A client may store a sparse sketch that is longer than a dense one.
constexpr std::size_t stored_sketch_size_max = std::size_t{64} << 10;

/// Sets `text` to the key's sketch, and leaves it empty if the key is absent. It may point into
/// `buffer`.
Refusal find_sketch(const Call& call, std::string_view key, std::string_view& text,
                    std::string& buffer) {
  const Entry* const entry = call.keys.find(key);
  if (entry == nullptr) return std::nullopt;
  if (holds_collection(entry)) return wrong_type();
  if (entry->string().size() <= stored_sketch_size_max) text = entry->string().joined(buffer);
  if (is_sketch(text)) return std::nullopt;
  return CommandReply{
      CommandReply::Failure{"WRONGTYPE Key is not a valid HyperLogLog string value."}};
}

CommandReply corrupt_sketch() {
  return {CommandReply::Failure{"INVALIDOBJ Corrupted HLL object detected"}};
}

/// Without a sketch, it only charges the meter.
Refusal merge_sketches(Call& call, Words keys, Sketch* sketch) {
  if (!call.meter.spend(cost::of_bytes(registers_count))) return over_budget(call.meter);
  for (const std::string_view key : keys) {
    std::string_view text;
    std::string buffer;
    if (Refusal refusal = find_sketch(call, key, text, buffer)) return refusal;
    if (!call.meter.spend(cost::of_parsing(text.size()))) return over_budget(call.meter);
    if (!text.empty() && sketch != nullptr && !sketch->merge(text)) return corrupt_sketch();
  }
  return std::nullopt;
}

void store_sketch(Call& call, std::string_view text) {
  const Entry* const old = call.keys.find(call.words[1]);
  call.keys.put(call.words[1], text, old == nullptr ? no_deadline : old->deadline_ms());
  call.keys.notify(EventClass::String, "pfadd", call.words[1]);
}

/// Adds the elements to a sparse sketch without decoding it, and returns whether it changed.
/// Returns nullopt if it has to be decoded.
std::optional<bool> add_to_sparse(Call& call, std::string_view stored, Words elements) {
  // Each element takes a pass over the runs, so decoding them once is faster for more.
  constexpr std::size_t spliced_elements_max = 4;
  if (stored.empty() || elements.empty() || elements.size() > spliced_elements_max ||
      stored.size() > sparse_size_max)
    return std::nullopt;
  std::string text{stored};
  bool changed = false;
  for (const std::string_view element : elements) {
    const std::optional<bool> is_raised = observe_sparse(text, Observation::of(element));
    if (!is_raised.has_value()) return std::nullopt;
    changed |= *is_raised;
  }
  if (changed) store_sketch(call, text);
  return changed;
}

}  // namespace

CommandReply run_pfadd(Call& call) {
  std::string_view stored;
  std::string buffer;
  if (Refusal refusal = find_sketch(call, call.words[1], stored, buffer)) return *refusal;
  const Words elements = call.words.subspan(2);
  bool changed = stored.empty();
  if (!stored.empty() && is_dense(stored)) {
    if (!call.meter.spend(cost::of_bytes(dense_size))) return {};
    std::string text{stored};
    for (const std::string_view element : elements)
      changed |= observe_dense(text, Observation::of(element));
    if (changed) store_sketch(call, text);
  } else {
    if (Refusal refusal = merge_sketches(call, call.words.subspan(1, 1), nullptr)) return *refusal;
    if (const std::optional<bool> is_raised = add_to_sparse(call, stored, elements);
        is_raised.has_value())
      return number_reply(*is_raised ? 1 : 0);
    Sketch sketch;
    if (!stored.empty() && !sketch.merge(stored)) return corrupt_sketch();
    for (const std::string_view element : elements)
      changed |= sketch.observe(Observation::of(element));
    if (changed) store_sketch(call, sketch.encode());
  }
  return number_reply(changed ? 1 : 0);
}

CommandReply run_pfcount(Call& call) {
  const std::string_view key = call.words[1];
  const Entry* entry = call.words.size() == 2 ? call.keys.tree().find(hash_of(key), key) : nullptr;
  if (entry != nullptr && entry->deadline_ms() <= call.keys.expired_to_ms()) entry = nullptr;
  if (holds_collection(entry)) entry = nullptr;
  EntryCache<std::int64_t>& estimates = call.state.estimates;
  estimates.trim();
  if (const std::int64_t* const known = entry == nullptr ? nullptr : estimates.find(*entry))
    return merge_sketches(call, call.words.subspan(1), nullptr).value_or(CommandReply{*known});
  Sketch sketch;
  if (Refusal refusal = merge_sketches(call, call.words.subspan(1), &sketch)) return *refusal;
  return {entry == nullptr ? sketch.estimate() : estimates.put(*entry, sketch.estimate())};
}

CommandReply run_pfmerge(Call& call) {
  Sketch sketch;
  if (Refusal refusal = merge_sketches(call, call.words.subspan(1), &sketch)) return *refusal;
  store_sketch(call, sketch.encode());
  return ok_reply();
}

}  // namespace parley::kv::hyperloglog
