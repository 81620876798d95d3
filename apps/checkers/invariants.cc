// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/invariants.h"

#include "core/api/preparing_object.h"
#include "core/base/digest.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

constexpr std::size_t shown_bytes_max = 24;

std::string shown(ByteView value) {
  const bool cut = value.size() > shown_bytes_max;
  return to_hex(cut ? value.first(shown_bytes_max) : value) + (cut ? "..." : "");
}

std::string place(InstanceId instance, std::uint64_t position) {
  return "instance " + std::to_string(instance.value) + " position " + std::to_string(position);
}

std::string node_name(PrincipalId node) {
  return "node " + std::to_string(node.value);
}

/// What a leader in this state logs for the method.
Bytes logged_form(const Object& state, ByteView method) {
  if (!state.needs_preparing(method)) return to_bytes(method);
  const std::unique_ptr<Object> copy = state.clone();
  PreparationCache cache;
  Prepared prepared = copy->preparing()->prepare(method, SIZE_MAX, cache);
  return prepared.method ? *std::move(prepared.method) : to_bytes(method);
}

/// The engine may put a change of the cluster settings in front of the method that it logs.
bool is_entry_of(ByteView decided, const Object& state, ByteView method) {
  constexpr std::size_t settings_prefix_size = 3;
  Reader in{decided.subspan(std::min(decided.size(), settings_prefix_size))};
  const SettingsChange change = read_change(in);
  if (equal(decided, method)) return true;
  const Bytes logged = logged_form(state, method);
  return equal(decided, logged) ||
         (in.ok() && equal(decided, method_with_settings(change, logged)));
}

}  // namespace

std::optional<Violation> Invariants::on_decide(PrincipalId node,
                                               const NodeOutput::Decided& decided) {
  const auto& [instance, position, value, shared_partition] = decided;
  const std::string partition{text_of(shared_partition.view())};
  if (value.empty() && !partition.empty()) {
    removed_.insert({instance, partition, position});
    latest_.erase({node, instance, partition});
    return std::nullopt;
  }
  const auto [decision, is_first] =
      decisions_.try_emplace({instance, partition, position}, Decision{value, node});
  if (!is_first && decision->second.value != value) {
    return Violation{"agreement", place(instance, position) + ": " +
                                      node_name(decision->second.first) + " decided " +
                                      shown(decision->second.value) + ", " + node_name(node) +
                                      " decided " + shown(value)};
  }
  const auto [latest, is_start] = latest_.try_emplace({node, instance, partition}, position);
  // A node that has restarted may begin where its snapshot ends, and one that was
  // away may go on where a state that it took over ends.
  std::uint64_t next = is_start ? position : latest->second + 1;
  for (; next < position; ++next) {
    if (removed_.contains({instance, partition, next - 1}))
      next = decisions_.lower_bound({instance, partition, next})->first.position;
    if (next == position || !decisions_.contains({instance, partition, next})) break;
  }
  if (position != next) {
    return Violation{"decide_order", place(instance, position) + ": expected " + node_name(node) +
                                         " to decide position " + std::to_string(next) + " next"};
  }
  latest->second = position;
  return std::nullopt;
}

std::optional<Violation> Invariants::on_pushed(PrincipalId node, InstanceId instance,
                                               ByteView method, const Object& initial) const {
  const std::unique_ptr<Object> state = initial.clone();
  if (changes_nothing(*state, method)) return std::nullopt;
  for (auto at = decisions_.lower_bound({instance, {}, 0});
       at != decisions_.end() && at->first.instance == instance; ++at) {
    const ByteView decided = at->second.value;
    if (is_entry_of(decided, *state, method)) return std::nullopt;
    state->apply(at->second.value);
    if (changes_nothing(*state, method)) return std::nullopt;
  }
  return Violation{"push_decided", "instance " + std::to_string(instance.value) + ": " +
                                       node_name(node) + " answered Ok to a push of " +
                                       shown(method) + ", which no node decided"};
}

std::optional<Violation> Invariants::on_result(PrincipalId node, InstanceId instance,
                                               ByteView method, ByteView result,
                                               const Object& initial) const {
  const std::unique_ptr<Object> state = initial.clone();
  const auto gives = [&](ByteView run) { return equal(state->clone()->apply(run), result); };
  if (changes_nothing(*state, method) && gives(method)) return std::nullopt;
  for (auto at = decisions_.lower_bound({instance, {}, 0});
       at != decisions_.end() && at->first.instance == instance; ++at) {
    const ByteView decided = at->second.value;
    if (is_entry_of(decided, *state, method) && gives(decided)) return std::nullopt;
    state->apply(at->second.value);
    if (changes_nothing(*state, method) && gives(method)) return std::nullopt;
  }
  return Violation{"push_result", "instance " + std::to_string(instance.value) + ": " +
                                      node_name(node) + " answered a push of " + shown(method) +
                                      " with " + shown(result) +
                                      ", which is not its result after any of the decided methods"};
}

bool Invariants::changes_nothing(const Object& state, ByteView method) {
  const std::unique_ptr<Object> changed = state.clone();
  changed->apply(method);
  Bytes before;
  Bytes after;
  state.snapshot(before);
  changed->snapshot(after);
  return before == after;
}

void Invariants::on_restart(PrincipalId node) {
  const auto first = latest_.lower_bound({node, InstanceId{0}, {}});
  auto last = first;
  while (last != latest_.end() && last->first.node == node) ++last;
  latest_.erase(first, last);
}

bool Invariants::decided(InstanceId instance, std::uint64_t position) const {
  return decisions_.contains({instance, {}, position});
}

}  // namespace parley
