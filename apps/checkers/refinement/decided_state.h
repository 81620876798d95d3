// SPDX-License-Identifier: Apache-2.0
//
// The state of an object as its nodes decide it, whoever tells of a decision first.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/api/object.h"
#include "core/kernel/node.h"
#include "core/objects/session_object.h"

namespace parley {

class DecidedState {
 public:
  /// `initial`: before any method, as its backend has it.
  explicit DecidedState(const Object& initial) : state_(initial.clone()) {}

  const Object& state() const { return *state_; }
  /// Effect: applies what is decided, once it is known what came before. Calls `applied(method)`
  /// after each method.
  template <class Applied>
  void on_decide(const NodeOutput::Decided& decided, Applied&& applied);
  /// Canonical: equal decisions, equal bytes.
  void encode(Writer& out) const;

 private:
  /// Positions are counted in each partition.
  using Place = std::pair<std::string, std::uint64_t>;

  std::shared_ptr<const Object> state_;             ///< Shared by copies: replaced, never changed.
  std::map<std::string, std::uint64_t> decided_{};  ///< By partition, how many.
  std::map<Place, SharedBytes> early_{};            ///< What came before it is not known yet.
};

template <class Applied>
void DecidedState::on_decide(const NodeOutput::Decided& decided, Applied&& applied) {
  const std::string partition{text_of(decided.partition.view())};
  std::uint64_t& count = decided_[partition];
  if (decided.position <= count) return;
  early_.emplace(Place{partition, decided.position}, decided.value);
  for (auto next = early_.find({partition, count + 1}); next != early_.end();
       next = early_.find({partition, count + 1})) {
    std::shared_ptr<Object> state = state_->clone();
    state->apply(next->second);
    state_ = std::move(state);
    const SharedBytes method = next->second;
    early_.erase(next);
    ++count;
    applied(without_settings(method.view()));
  }
}

}  // namespace parley
