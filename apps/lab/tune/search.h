// SPDX-License-Identifier: Apache-2.0
//
// Searches a product of small sets of options for the choice with the lowest score. It knows
// nothing of deployments: the caller evaluates choices, several at a time if it can.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace parley::tune {

/// The number of an option for each dimension. Option 0 is the simplest.
using Choice = std::vector<std::size_t>;
/// Lower is better. Nullopt: the choice is illegal, or it does not complete the workload.
using Score = std::optional<double>;
using Evaluate = std::function<std::vector<Score>(const std::vector<Choice>&)>;

class Search {
 public:
  /// `sizes` has the number of options of each dimension.
  Search(std::vector<std::size_t> sizes, Evaluate evaluate);

  std::size_t space_size() const;
  /// Evaluates every choice.
  void exhaust();
  /// Changes one dimension at a time while that helps, and then tries pairs of changes, because
  /// some options pay only together. It repeats both until neither finds a better choice.
  void climb();

  /// The best choices, without those that only add an option of no use to another one. A choice
  /// that fails `is_acceptable` loses its score. That test may be costly, so only these get it.
  std::vector<Choice> best(std::size_t count,
                           const std::function<bool(const Choice&)>& is_acceptable = {});
  Score score(const Choice& choice);
  const std::map<Choice, Score>& scores() const { return scores_; }

 private:
  void evaluate(const std::vector<Choice>& choices);
  /// The score with a small penalty for each option that is not the simplest.
  double rank(const Choice& choice) const;
  std::vector<Choice> sorted(std::vector<Choice> choices) const;
  std::vector<Choice> along(const Choice& from, std::size_t dimension) const;
  Choice descend(Choice from);
  std::vector<Choice> pairs_around(const Choice& center) const;
  bool has_useless_option(const Choice& choice);

  std::vector<std::size_t> sizes_;
  Evaluate evaluate_;
  std::map<Choice, Score> scores_;
};

}  // namespace parley::tune
