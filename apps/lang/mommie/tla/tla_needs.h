// SPDX-License-Identifier: Apache-2.0
//
// Which parts of the model (docs/protocols/mommie-model.md) a program has a use for.
#pragma once

#include <vector>

#include "apps/lang/mommie/model_shape.h"

namespace parley::mommie {

struct TlaNeeds {
  explicit TlaNeeds(const Program& program);

  ModelShape shape;
  std::vector<bool> published{};  ///< By record: some role publishes it.
  std::vector<bool> said{};       ///< By record: published, or waited for.
  /// By record: it is VOLATILE, and some TEST has crashes.
  std::vector<bool> lost{};
  bool known = false;  ///< Some record is watched.
  bool timers = false;
  bool timer_keys = false;
  bool carries = false;   ///< Some statements can arrive inside of others.
  bool auditors = false;  ///< The state includes the auditors of some statements.
  bool events = false;    ///< Inputs or outputs.
  bool crashes = false;
  bool lies = false;     ///< Some TEST has Byzantine members.
  bool stops = false;    ///< Some TEST has members that stop for ever.
  bool forgets = false;  ///< The state includes what nodes have forgotten.
  bool begins = false;   ///< ON START or ON RECOVER.

  /// Whether a statement of this type need not arrive, although it was published.
  bool may_miss(std::uint32_t record) const {
    return lies || stops || lost[record] || shape.forgotten[record] || shape.has_sites(record) ||
           shape.is_carried(record);
  }

 private:
  void look_at(const Transition& transition);
};

}  // namespace parley::mommie
