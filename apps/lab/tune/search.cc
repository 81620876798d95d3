// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/tune/search.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <set>

namespace parley::tune {
namespace {

/// An option has to improve the score by this fraction to be worth its complexity.
constexpr double option_penalty = 0.005;
/// How many alternatives in each dimension are combined into pairs.
constexpr std::size_t paired_alternatives = 2;

}  // namespace

Search::Search(std::vector<std::size_t> sizes, Evaluate evaluate_choices)
    : sizes_(std::move(sizes)), evaluate_(std::move(evaluate_choices)) {}

std::size_t Search::space_size() const {
  return std::reduce(sizes_.begin(), sizes_.end(), std::size_t{1}, std::multiplies{});
}

void Search::evaluate(const std::vector<Choice>& choices) {
  std::set<Choice> distinct{choices.begin(), choices.end()};
  std::erase_if(distinct, [&](const Choice& choice) { return scores_.contains(choice); });
  if (distinct.empty()) return;
  const std::vector<Choice> fresh{distinct.begin(), distinct.end()};
  const std::vector<Score> results = evaluate_(fresh);
  for (std::size_t i = 0; i < fresh.size(); ++i) scores_.emplace(fresh[i], results[i]);
}

Score Search::score(const Choice& choice) {
  evaluate({choice});
  return scores_.at(choice);
}

double Search::rank(const Choice& choice) const {
  const Score& known = scores_.at(choice);
  if (!known) return std::numeric_limits<double>::infinity();
  const auto options = std::ranges::count_if(choice, [](std::size_t one) { return one != 0; });
  return *known * (1 + option_penalty * static_cast<double>(options));
}

std::vector<Choice> Search::sorted(std::vector<Choice> choices) const {
  std::ranges::stable_sort(choices, {}, [&](const Choice& choice) { return rank(choice); });
  return choices;
}

std::vector<Choice> Search::along(const Choice& from, std::size_t dimension) const {
  std::vector<Choice> choices(sizes_[dimension], from);
  for (std::size_t option = 0; option < choices.size(); ++option) {
    choices[option][dimension] = option;
  }
  return choices;
}

void Search::exhaust() {
  std::vector<Choice> all{Choice(sizes_.size())};
  for (std::size_t dimension = 0; dimension < sizes_.size(); ++dimension) {
    std::vector<Choice> wider;
    for (const Choice& choice : all) {
      std::ranges::move(along(choice, dimension), std::back_inserter(wider));
    }
    all = std::move(wider);
  }
  evaluate(all);
}

Choice Search::descend(Choice from) {
  evaluate({from});
  for (std::size_t dimension = 0, unchanged = 0; unchanged < sizes_.size();
       dimension = (dimension + 1) % sizes_.size()) {
    const std::vector<Choice> line = along(from, dimension);
    evaluate(line);
    Choice next = sorted(line).front();
    ++unchanged;
    if (rank(next) >= rank(from)) continue;
    from = std::move(next);
    unchanged = 1;
  }
  return from;
}

std::vector<Choice> Search::pairs_around(const Choice& center) const {
  std::vector<std::pair<std::size_t, std::size_t>> changes;
  for (std::size_t dimension = 0; dimension < sizes_.size(); ++dimension) {
    std::vector<Choice> line = sorted(along(center, dimension));
    std::erase(line, center);
    for (std::size_t i = 0; i < std::min(line.size(), paired_alternatives); ++i) {
      changes.emplace_back(dimension, line[i][dimension]);
    }
  }
  std::vector<Choice> pairs{center};
  for (const auto& [first, first_option] : changes) {
    for (const auto& [second, second_option] : changes) {
      if (first >= second) continue;
      Choice& choice = pairs.emplace_back(center);
      choice[first] = first_option;
      choice[second] = second_option;
    }
  }
  return pairs;
}

void Search::climb() {
  Choice current(sizes_.size());
  for (;;) {
    current = descend(current);
    const std::vector<Choice> pairs = pairs_around(current);
    evaluate(pairs);
    Choice next = sorted(pairs).front();
    if (rank(next) >= rank(current)) return;
    current = std::move(next);
  }
}

bool Search::has_useless_option(const Choice& choice) {
  std::vector<Choice> simpler;
  for (std::size_t dimension = 0; dimension < sizes_.size(); ++dimension) {
    if (choice[dimension] != 0) simpler.emplace_back(choice)[dimension] = 0;
  }
  evaluate(simpler);
  return std::ranges::any_of(simpler, [&](const Choice& one) { return rank(one) <= rank(choice); });
}

std::vector<Choice> Search::best(std::size_t count,
                                 const std::function<bool(const Choice&)>& is_acceptable) {
  std::vector<Choice> found;
  std::set<Choice> considered;
  // Looking for useless options evaluates further choices, which may be better.
  while (found.size() < count) {
    const Choice* next = nullptr;
    for (const auto& [choice, known] : scores_) {
      if (!known || considered.contains(choice)) continue;
      if (next == nullptr || rank(choice) < rank(*next)) next = &choice;
    }
    if (next == nullptr) break;
    considered.insert(*next);
    if (has_useless_option(*next)) continue;
    if (!is_acceptable || is_acceptable(*next)) {
      found.push_back(*next);
    } else {
      scores_.at(*next).reset();
    }
  }
  return sorted(std::move(found));
}

}  // namespace parley::tune
