// SPDX-License-Identifier: Apache-2.0
//
// What one member can do in a pool without changing its interface (local_steps.h), starting from a
// set of its states. The result depends only on the answers to the questions that those states ask,
// so it is cached by them: first by the questions of the initial set, then by those of the states
// that these answers led to, and so on.
#pragma once

#include "apps/lab/check/compositional/local_steps.h"

namespace parley::mommie::check {

/// Each member is the number of a list in LocalClosures::lists. Sets are ascending.
struct Closure {
  std::uint32_t within = 0;  ///< The states that were reached inside of the BOUNDs.
  std::uint32_t looks = 0;   ///< Their Facts::look, and that of the successors beyond a BOUND.
  std::uint32_t exits = 0;   ///< Pairs of another interface and the set of successors that have it.
  std::uint32_t faults = 0;  ///< The states with a step that is a fault.
};

class LocalClosures {
 public:
  LocalClosures(LocalSteps::Shared& shared, std::uint32_t member)
      : steps(shared, member), shared_(shared) {}

  LocalSteps steps;
  ListTable lists;

  /// The union of these sets. The argument is changed.
  std::uint32_t united(Numbers& sets);
  /// The states of the set have the member's interface in the pool. The result is empty, and the
  /// search must end, if Shared::goes_on has returned false.
  Closure close(std::uint32_t set, const Pool& pool);
  std::size_t memory() const;

 private:
  struct Stage {
    std::uint32_t questions = nowhere;  ///< Their answers lead to the next stage.
    std::optional<Closure> closure{};
  };
  struct Expansion;

  std::uint32_t next_stage(std::uint32_t stage, std::uint32_t key);
  std::uint32_t answers_to(std::uint32_t questions, const Pool& pool);
  Closure compute(std::uint32_t set, const Pool& pool);
  void expand(std::uint32_t state, const Pool& pool, Expansion& expansion);
  Closure summarize(Expansion& expansion);

  const LocalSteps::Shared& shared_;
  std::uint64_t expanded_ = 0;
  ListTable unions_;
  Numbers union_results_{0};
  ListTable signatures_;
  std::vector<Stage> stages_{Stage{}};  ///< The first is followed by one for each set.
  NumberMap next_stages_;
  Numbers answers_;
  // By state and by question: the latest computation that has met it.
  Numbers seen_;
  Numbers asked_;
  std::uint32_t computation_ = 0;
};

}  // namespace parley::mommie::check
