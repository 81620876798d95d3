// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/tree_history.h"

#include <algorithm>

#include "apps/host/storage/trace_writer.h"
#include "apps/parley/deployment/replayed_trace.h"

namespace parley {

TreeHistory::TreeHistory(const Tables& tables, const InstanceRoute& instance)
    : tables_(tables),
      instance_(instance),
      epochs_(mastered_instances(tables)),
      check_(*rule_, {instance.membership->members, instance.membership->epoch.value},
             CacheTree::Keep::All) {}

Status TreeHistory::add_life(const std::filesystem::path& trace, bool simulated) {
  PrincipalId node{};
  Duration began{};
  const Result<ReplayReport> report = replay_file(
      tables_, trace, simulated,
      [&](Duration at, const NodeInput& input, const NodeOutput& output) {
        lived_[node] = began + at;
        if (const Boot* boot = std::get_if<Boot>(&input)) begin_life(node, *boot);
        for (const NodeOutput::Decided& decided : output.decides) epochs_.on_decide(decided);
        add_step(node, began + at, output);
      },
      [&](PrincipalId whose) {
        node = whose;
        began = lived_[whose];
      });
  if (!report) return Error{report.error().code, trace.string() + ": " + report.error().message};
  if (!report->difference) return {};
  return Error{ErrorCode::BadSource, trace.string() + ": step " +
                                         std::to_string(report->difference->step) +
                                         " differs from the trace: " + report->difference->what +
                                         "; use `parley replay` to inspect it"};
}

/// Effect: what a crash took back of the node's life before is gone.
void TreeHistory::begin_life(PrincipalId node, const Boot& boot) {
  const std::uint64_t undone = written_[node].begin_life(boot);
  for (auto& [id, queues] : partitions_) {
    std::deque<Recorded>& events = queues[node];
    while (!events.empty() && events.back().step >= undone) events.pop_back();
  }
}

void TreeHistory::add_step(PrincipalId node, Duration at, const NodeOutput& output) {
  ++added_;
  for (const StoreChange& change : output.persists) {
    if (!std::holds_alternative<Append>(change.persist.change)) continue;
    written_[node].on_append(added_, change.instance, 1, output.blocks());
  }
  for (const NodeOutput::Noted& noted : output.notes) {
    if (noted.instance != instance_.id) continue;
    auto read = notes_.read(node, noted.note);
    auto* event = std::get_if<RefinementEvent>(&read);
    if (event == nullptr) continue;
    partitions_[event->partition][node].push_back({at, added_, std::move(*event)});
  }
}

void TreeHistory::put_in_order() {
  if (auto decided = epochs_.rule_of(instance_.id)) {
    rule_ = std::move(decided);
    check_.use(*rule_);
  }
  const auto size = [](const Queues& queues) {
    std::size_t sum = 0;
    for (const auto& [node, queue] : queues) sum += queue.size();
    return sum;
  };
  const auto largest = std::max_element(
      partitions_.begin(), partitions_.end(),
      [&](const auto& a, const auto& b) { return size(a.second) < size(b.second); });
  if (largest == partitions_.end()) return;
  Queues& queues = largest->second;
  while (std::deque<Recorded>* next = violation_ ? nullptr : earliest_ready(queues)) {
    RefinementEvent event = std::move(next->front().event);
    next->pop_front();
    violation_ = check_.on_event(event);
    steps_.push_back({std::move(event), check_.tree().latest_committed()});
  }
  left_out_ = size(queues);
}

std::deque<TreeHistory::Recorded>* TreeHistory::earliest_ready(Queues& queues) const {
  std::deque<Recorded>* earliest = nullptr;
  for (auto& [node, queue] : queues) {
    if (queue.empty() || !check_.ready(queue.front().event)) continue;
    if (earliest == nullptr || queue.front().at < earliest->front().at) earliest = &queue;
  }
  return earliest;
}

std::vector<std::filesystem::path> traces_of(const Deployment& deployment, PrincipalId node) {
  const std::filesystem::path latest =
      trace_path(deployment.trace.file, deployment.principals[node.value].name);
  std::vector<std::filesystem::path> lives;
  std::error_code ignored;
  for (int number = 1;; ++number) {
    const std::filesystem::path earlier = latest.string() + '.' + std::to_string(number);
    if (!std::filesystem::exists(earlier, ignored)) break;
    lives.push_back(earlier);
  }
  if (std::filesystem::exists(latest, ignored)) lives.push_back(latest);
  return lives;
}

}  // namespace parley
