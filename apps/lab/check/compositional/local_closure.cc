// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/compositional/local_closure.h"

#include <algorithm>
#include <map>

namespace parley::mommie::check {
namespace {

/// A member may have infinitely many states in one pool.
constexpr std::uint64_t expansions_between_checks = 1024;

const Numbers& make_set(Numbers& numbers) {
  std::ranges::sort(numbers);
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  return numbers;
}

/// Returns whether the entry did not have the mark yet.
bool set_mark(Numbers& marks, std::uint32_t entry, std::uint32_t mark) {
  if (entry >= marks.size()) marks.resize(std::size_t{entry} * 2 + 1);
  return std::exchange(marks[entry], mark) != mark;
}

}  // namespace

struct LocalClosures::Expansion {
  Numbers within{};
  Numbers ready{};
  Numbers waiting{};  ///< States with a question that belongs to a later stage.
  Numbers looks{};
  Numbers faults{};
  std::map<std::uint32_t, Numbers> exits{};
};

std::uint32_t LocalClosures::united(Numbers& sets) {
  if (make_set(sets).size() == 1) return sets.front();
  const std::uint32_t key = unions_.number_of(sets);
  if (key < union_results_.size()) return union_results_[key];
  Numbers all;
  Numbers larger;
  for (const std::uint32_t set : sets) {
    larger.clear();
    std::ranges::set_union(all, lists[set], std::back_inserter(larger));
    all.swap(larger);
  }
  return union_results_.emplace_back(lists.number_of(all));
}

std::uint32_t LocalClosures::next_stage(std::uint32_t stage, std::uint32_t key) {
  const std::uint32_t found = next_stages_.find(stage, key);
  if (found != NumberMap::none) return found;
  const auto added = static_cast<std::uint32_t>(stages_.size());
  stages_.emplace_back();
  next_stages_.add(stage, key, added);
  return added;
}

std::uint32_t LocalClosures::answers_to(std::uint32_t questions, const Pool& pool) {
  answers_.clear();
  for (const std::uint32_t question : signatures_[questions])
    answers_.push_back(steps.answer(question, pool));
  return signatures_.number_of(answers_);
}

Closure LocalClosures::close(std::uint32_t set, const Pool& pool) {
  std::uint32_t stage = next_stage(0, set);
  while (stages_[stage].questions != nowhere)
    stage = next_stage(stage, answers_to(stages_[stage].questions, pool));
  const std::optional<Closure> cached = stages_[stage].closure;
  return cached ? *cached : compute(set, pool);
}

Closure LocalClosures::compute(std::uint32_t set, const Pool& pool) {
  ++computation_;
  Expansion expansion{.within = lists[set], .waiting = lists[set]};
  for (const std::uint32_t state : expansion.within) set_mark(seen_, state, computation_);
  std::uint32_t stage = next_stage(0, set);
  while (!expansion.waiting.empty()) {
    Numbers fresh;
    for (const std::uint32_t state : expansion.waiting) {
      for (const std::uint32_t question : steps.questions(state, pool)) {
        if (steps.depends_on_pool(question) && set_mark(asked_, question, computation_))
          fresh.push_back(question);
      }
    }
    stages_[stage].questions = signatures_.number_of(make_set(fresh));
    stage = next_stage(stage, answers_to(stages_[stage].questions, pool));
    expansion.ready.swap(expansion.waiting);
    while (!expansion.ready.empty()) {
      const std::uint32_t state = expansion.ready.back();
      expansion.ready.pop_back();
      if (++expanded_ % expansions_between_checks == 0 && !shared_.goes_on()) return {};
      expand(state, pool, expansion);
    }
  }
  return stages_[stage].closure.emplace(summarize(expansion));
}

void LocalClosures::expand(std::uint32_t state, const Pool& pool, Expansion& expansion) {
  const LocalSteps::Facts own = steps.facts(state);
  expansion.looks.push_back(own.look);
  const auto is_answered = [&](std::uint32_t question) {
    return !steps.depends_on_pool(question) ||
           (question < asked_.size() && asked_[question] == computation_);
  };
  steps.for_each_move(state, pool, [&](const LocalSteps::Move& move) {
    if (move.is_fault) return expansion.faults.push_back(state);
    if (!set_mark(seen_, move.state, computation_)) return;
    const LocalSteps::Facts next = steps.facts(move.state);
    if (next.is_beyond) return expansion.looks.push_back(next.look);
    if (next.interface != own.interface)
      return expansion.exits[next.interface].push_back(move.state);
    expansion.within.push_back(move.state);
    const bool is_ready = std::ranges::all_of(steps.questions(move.state, pool), is_answered);
    (is_ready ? expansion.ready : expansion.waiting).push_back(move.state);
  });
}

Closure LocalClosures::summarize(Expansion& expansion) {
  Numbers exits;
  for (auto& [interface, states] : expansion.exits) {
    exits.insert(exits.end(), {interface, lists.number_of(make_set(states))});
  }
  return {.within = lists.number_of(make_set(expansion.within)),
          .looks = lists.number_of(make_set(expansion.looks)),
          .exits = lists.number_of(exits),
          .faults = lists.number_of(make_set(expansion.faults))};
}

std::size_t LocalClosures::memory() const {
  return steps.memory() + lists.memory() + unions_.memory() + signatures_.memory() +
         stages_.capacity() * sizeof(Stage) + next_stages_.memory();
}

}  // namespace parley::mommie::check
