// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/set/algebra.h"

#include <algorithm>
#include <queue>
#include <tuple>

#include "plugins/object/kv/element_commands.h"

namespace parley::kv::sets {
namespace {

using Operands = std::vector<const Operand*>;

/// Visits the union by merging the trees, which all have the same order.
void merge_operands(const Operands& operands, const VisitMember& visit) {
  std::vector<Tree::Cursor> cursors;
  cursors.reserve(operands.size());
  // The order and key of an operand's next entry, and the operand's index.
  using Head = std::tuple<std::uint64_t, std::string_view, std::size_t>;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  const auto enqueue = [&](std::size_t i) {
    if (cursors[i]) heads.emplace(cursors[i].order(), cursors[i]->key(), i);
  };
  for (const Operand* const operand : operands) {
    cursors.push_back(operand->members.begin());
    enqueue(cursors.size() - 1);
  }
  std::vector<Occurrence> occurrences;
  while (!heads.empty()) {
    const auto [order, key, i] = heads.top();
    heads.pop();
    occurrences.push_back({operands[i], &*cursors[i]});
    cursors[i].next();
    enqueue(i);
    if (!heads.empty() && cursors[std::get<2>(heads.top())].is(order, key)) continue;
    if (!visit(occurrences)) return;
    occurrences.clear();
  }
}

/// Visits the members of the first operand that are in all others, or in none of them.
void probe_operands(const Operands& operands, bool in_all, const VisitMember& visit) {
  std::vector<Occurrence> occurrences;
  for (Tree::Cursor at = operands[0]->members.begin(); at; at.next()) {
    occurrences.assign({{operands[0], &*at}});
    const bool wanted =
        std::all_of(operands.begin() + 1, operands.end(), [&](const Operand* other) {
          const Entry* const entry = other->members.find(at.order(), at->key());
          if (entry != nullptr) occurrences.push_back({other, entry});
          return (entry != nullptr) == in_all;
        });
    if (wanted && !visit(occurrences)) return;
  }
}

}  // namespace

bool combine(const Call& call, Operation operation, const std::vector<Operand>& operands,
             const VisitMember& visit) {
  Meter& meter = call.meter;
  Operands ordered;
  std::size_t merge_steps = 0;
  std::uint64_t merge_bytes = 0;
  for (const Operand& operand : operands) {
    ordered.push_back(&operand);
    merge_steps += operand.members.size();
    merge_bytes += operand.members.bytes();
  }
  if (operation != Operation::Difference) {
    std::ranges::stable_sort(ordered, {}, [](const Operand* one) { return one->members.size(); });
  }
  const std::size_t probe_steps = ordered[0]->members.size() * ordered.size();
  const bool probes = operation != Operation::Union && probe_steps <= merge_steps;
  if ((probes ? probe_steps : merge_steps) > combined_elements_limit(call.state)) return false;
  const auto heap_depth = static_cast<std::uint64_t>(std::bit_width(ordered.size()));
  const std::uint64_t steps = probes
                                  ? cost::lookup * probe_steps +
                                        cost::of_bytes(ordered[0]->members.bytes()) * ordered.size()
                                  : heap_depth * (merge_steps + cost::of_bytes(merge_bytes));
  if (!meter.spend(steps)) return false;
  if (probes) {
    probe_operands(ordered, operation == Operation::Intersection, visit);
    return true;
  }
  // An intersection always probes, because its first operand is the smallest.
  merge_operands(ordered, [&](std::span<const Occurrence> occurrences) {
    const bool only_in_first = occurrences.back().operand == ordered[0];
    return (operation == Operation::Difference && !only_in_first) || visit(occurrences);
  });
  return true;
}

}  // namespace parley::kv::sets
