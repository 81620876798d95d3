// SPDX-License-Identifier: Apache-2.0
//
// The steps of one member, for the compositional search (pool_search.h). The *interface* of a
// member's state is the part that other members' steps can read, and a *pool* is one interface for
// each member. A *question* is an act together with the values of the columns that its trigger
// reads. Many states share a question, so its answer is computed once for all pools that look alike
// to the trigger.
//
// States are kept without the columns that no trigger and no property reads. These include the
// bindings that have fired, because guards usually keep them from firing twice, and dropping them
// can only add steps. The search starts again with such a column if a body reads it, or if a
// binding fires again and leads to a new state.
#pragma once

#include <functional>
#include <set>
#include <span>

#include "apps/lab/check/behaviour.h"
#include "apps/lab/check/compositional/local_rules.h"
#include "apps/lab/explorer/number_map.h"

namespace parley::mommie::check {

struct Pool {
  Numbers row{};  ///< For each member, some state with the pool's interface.
  std::uint32_t number = 0;
};

/// The columns that belong to a member's interface.
Numbers interface_columns(const Instance& instance, const Columns& columns);
/// The columns that no trigger and no property reads.
Numbers unread_columns(const Instance& instance, const Columns& columns,
                       const std::vector<bool>& visible);

class LocalSteps {
 public:
  /// What the members' searches share. All of it outlives them.
  struct Shared {
    const Instance& instance;
    MemberStates& states;
    Behaviour& behaviour;
    LocalRules& rules;
    Numbers interface_columns;
    Numbers visible_columns;
    Numbers dropped_columns;
    /// Called now and then during a long computation, which ends if it returns false.
    std::function<bool()> goes_on;
    std::uint64_t performed = 0;
    std::set<std::uint32_t> needed_columns{};  ///< Dropped columns that have to be kept.
  };
  struct Move {
    std::uint32_t state = 0;
    std::uint32_t offer = 0;
    std::uint32_t outcome = 0;  ///< Its position among those of the offer.
    bool undefined = false;
    bool is_fault = false;  ///< It is undefined, or it violates a step property.
  };
  struct Facts {
    std::uint32_t interface = nowhere;
    std::uint32_t look = 0;  ///< The first state that no property can tell from this one.
    std::uint32_t questions = nowhere;
    std::uint32_t first_move = 0;  ///< The step by which it was found, from the state `parent`.
    std::uint32_t parent = nowhere;
    std::uint16_t starts = 0;  ///< So many of the first questions have priority.
    bool is_beyond = false;
  };

  LocalSteps(Shared& shared, std::uint32_t member);

  const Facts& facts(std::uint32_t state) {
    return is_examined(state) ? facts_[state] : examine(state);
  }
  /// A state with this interface.
  std::uint32_t example(std::uint32_t interface) const { return examples_[interface]; }
  /// Grows with every step that changes the interface.
  std::uint32_t weight(std::uint32_t interface) const;

  /// Without the questions that never have an offer. The pool has the state's interface.
  const Numbers& questions(std::uint32_t state, const Pool& pool);
  bool depends_on_pool(std::uint32_t question) const {
    return questions_[question].depends_on_pool;
  }
  /// The number of the list of the question's offers.
  std::uint32_t answer(std::uint32_t question, const Pool& pool) {
    return questions_[question].pool == pool.number ? questions_[question].answer
                                                    : look_up(question, pool);
  }

  /// Calls visit(move) for each step out of the state. The pool has the state's interface.
  template <class Visit>
  void for_each_move(std::uint32_t state, const Pool& pool, Visit&& visit) {
    const Numbers& asked = questions(state, pool);
    const std::size_t starts = facts_[state].starts;
    bool has_moved = false;
    for (std::size_t i = 0; i < asked.size() && (i != starts || !has_moved); ++i) {
      for (const std::uint32_t offer : answers_[answer(asked[i], pool)]) {
        for (std::uint32_t at = first_move(state, offer, pool); moves_[at].state != nowhere; ++at) {
          has_moved = true;
          visit(Move{moves_[at]});
        }
      }
    }
  }

  /// The state to which the same step leads if no column is dropped. nullopt: its binding has
  /// fired already, and the column that says so is now among the needed ones.
  std::optional<std::uint32_t> repeat_exactly(const Move& move, const Numbers& exact);

  /// By act: the number of distinct steps that were found.
  const std::vector<std::uint64_t>& counts() const { return counts_; }
  std::size_t memory() const;

 private:
  struct Question {
    Memo::Question memo = 0;
    std::uint32_t state = 0;  ///< One that asks it.
    std::uint16_t act = 0;
    bool depends_on_pool = false;
    std::uint32_t pool = nowhere;  ///< Of the latest answer.
    std::uint32_t answer = 0;
  };

  bool is_examined(std::uint32_t state) const {
    return state < facts_.size() && facts_[state].interface != nowhere;
  }
  const Facts& examine(std::uint32_t state);
  const Numbers& project(std::uint32_t state, const Numbers& columns);
  std::uint32_t look_up(std::uint32_t number, const Pool& pool);
  std::uint32_t first_move(std::uint32_t state, std::uint32_t offer, const Pool& pool) {
    const std::uint32_t found = first_moves_.find(state, offer);
    return found != NumberMap::none ? found : take(state, offer, pool);
  }
  std::uint32_t take(std::uint32_t state, std::uint32_t offer, const Pool& pool);
  const Act& act_of(std::uint32_t offer) const;
  void need_bindings(std::uint32_t offer);
  bool has_taken(std::uint32_t state, std::uint32_t offer) const;

  Shared& shared_;
  std::uint32_t member_;
  std::vector<Numbers> trigger_columns_;  ///< By act.
  std::vector<Numbers> dropped_reads_;    ///< By act: the dropped variables that its body reads.
  std::vector<Facts> facts_;              ///< By state.
  ListTable interfaces_;
  Numbers examples_{nowhere};  ///< By interface.
  ListTable looks_;
  Numbers first_looks_;
  ListTable question_keys_;
  std::vector<Question> questions_{Question{}};  ///< By key.
  ListTable question_lists_;
  Memo memo_;
  ListTable offers_;                    ///< Pairs of an act and the number of a value.
  ListTable answers_;                   ///< Lists of offers.
  NumberMap first_moves_;               ///< By state and offer.
  std::vector<Move> moves_{{nowhere}};  ///< Lists, each with an end; the first is empty.
  std::vector<std::uint64_t> counts_;
  Numbers projection_;
};

}  // namespace parley::mommie::check
