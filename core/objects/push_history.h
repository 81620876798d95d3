// SPDX-License-Identifier: Apache-2.0
//
// Makes pushes safe to repeat, on any backend. A backend forgets a branch when it is pushed and
// answers Stale to a second push, although the first may have committed. This class sees the calls
// and replies, and lets Stale ("never committed") through only for a branch that was pulled in this
// incarnation and has had no other outcome. A repeated push gets the first push's Ok while that is
// remembered, and Unknown otherwise.
//
// It is not part of the engine's encoded state: it only changes replies to pushes that are repeated
// or that name a forgotten branch, and no backend reads it.
#pragma once

#include <cstddef>
#include <map>
#include <set>

#include "core/api/machine.h"
#include "core/api/object.h"

namespace parley {

class PushHistory {
 public:
  static constexpr std::size_t branches_max = 65'536;  ///< Also of calls in flight.
  static constexpr std::size_t outcomes_max = 4'096;
  static constexpr std::size_t outcome_bytes_max = std::size_t{8} << 20;

  /// Call with each request of a client. True if it is answered, and must not reach the backend.
  bool answers(const Submit& submit, Effects& effects);
  /// Call with each reply of the backend to a client. It may replace the value.
  /// `may_divert`: results are as in diversion.h. `offset` is added to a pulled branch.
  void on_reply(Reply& reply, bool may_divert = false, Branch offset = 0);

 private:
  struct PendingPush {
    Branch branch;
    bool first;  ///< No earlier push of the branch can have committed.
  };

  void mark_uncommitted(Branch branch);
  void remember(Branch branch, const SharedBytes& outcome);

  std::set<RequestId> pulls_;
  std::map<RequestId, PendingPush> pushes_;
  std::set<Branch> uncommitted_;
  std::map<Branch, SharedBytes> committed_;
  std::size_t committed_bytes_ = 0;
};

}  // namespace parley
