// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/search.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "apps/lab/steering/adversary.h"
#include "apps/lab/steering/features.h"
#include "apps/lab/steering/schedule_text.h"

namespace parley::steering {
namespace {

constexpr std::uint64_t default_steps_max = 120'000;
constexpr std::uint64_t steps_per_feature = 2'000;
constexpr std::uint64_t rounds_per_continuation = 30;
constexpr std::uint64_t continuations_per_fresh_start = 10;

class Search {
 public:
  explicit Search(Context& context) : context_(context) {}

  Outcome run() {
    while (!is_over()) continue_from(pick());
    outcome_.machine_steps = context_.machine_steps;
    outcome_.inputs_offered = context_.inputs_offered;
    return std::move(outcome_);
  }

 private:
  struct Entry {
    std::shared_ptr<const Position> position;  ///< A short one with the feature.
    std::uint64_t visits = 0;                  ///< The continuations that had the feature.
    std::uint64_t latest_visit = 0;
  };

  std::uint64_t work() const { return context_.machine_steps + context_.firings + outcome_.rounds; }

  /// Without a given amount of work, the search ends early when it stops finding features.
  bool is_over() {
    const Setting& setting = context_.setting;
    if (outcome_.violation) return true;
    outcome_.is_interrupted = setting.interrupt && setting.interrupt();
    const std::uint64_t limit =
        setting.steps != 0 ? setting.steps
                           : std::min(default_steps_max, steps_per_feature * (corpus_.size() + 1));
    return outcome_.is_interrupted || work() >= limit;
  }

  /// A feature is chosen the more often, the fewer continuations have had it and the sooner it is
  /// reached.
  Position pick() {
    const Position* chosen = &start_;
    if (context_.prng.below(continuations_per_fresh_start) == 0) return *chosen;
    std::uint64_t total = 0;
    for (const auto& [feature, entry] : corpus_) {
      const std::uint64_t rarity =
          (std::uint64_t{1} << 40) / (entry.visits + 2) / (entry.visits + 2);
      const std::uint64_t weight = 1 + rarity / (20 + entry.position->rounds);
      total += weight;
      if (context_.prng.below(total) < weight) chosen = entry.position.get();
    }
    return *chosen;
  }

  void continue_from(Position position) {
    ++continuations_;
    keep_if_new(position, true);
    Adversary adversary{context_, position};
    for (std::uint64_t left = rounds_per_continuation;
         left > 0 && !position.execution.violation() && !is_over(); --left) {
      adversary.play_round();
      ++outcome_.rounds;
      keep_if_new(position, false);
    }
    outcome_.violation = position.execution.violation();
    if (!outcome_.violation) return;
    outcome_.violation->message += schedule_text(context_, position.execution);
    if (context_.narrator) outcome_.story = schedule_story(context_, position.execution);
  }

  /// Short schedules are preferred, but the shortest one may be a dead end.
  bool replaces(const Position& found, const Position& kept) {
    return found.rounds < kept.rounds + (context_.prng.below(3) == 0 ? 10 : 0);
  }

  void keep_if_new(const Position& position, bool is_resumed) {
    std::shared_ptr<const Position> copy;
    for (const std::uint64_t feature : features_.of(position.execution)) {
      Entry& entry = corpus_[feature];
      if (std::exchange(entry.latest_visit, continuations_) == continuations_) continue;
      ++entry.visits;
      if (entry.position != nullptr && (is_resumed || !replaces(position, *entry.position)))
        continue;
      if (copy == nullptr) copy = std::make_shared<const Position>(position);
      entry.position = copy;
    }
  }

  Context& context_;
  const Features features_{context_};
  const Position start_{context_};
  std::map<std::uint64_t, Entry> corpus_;  ///< By feature.
  std::uint64_t continuations_ = 0;
  Outcome outcome_;
};

}  // namespace

Outcome search(const Setting& setting) {
  Context context{setting};
  return context.nodes.empty() ? Outcome{} : Search{context}.run();
}

}  // namespace parley::steering
