// SPDX-License-Identifier: Apache-2.0
//
// What `parley plan` and `parley apply` exchange with a node, over its administration socket only:
//
//   GET  /revision           the current change
//   POST /revision/plan      the body is a ChangeRequest
//   POST /revision/apply     the same; answered once the revision is decided
//   POST /revision/members   the body is "OBJECT add NODE" or "OBJECT remove NODE"; likewise
//   POST /revision/cancel
//
// The answer is a ChangeView, or a reason with status 409 (refused) or 503 (unavailable).
#pragma once

#include "apps/control/revision/field_codec.h"
#include "apps/control/revision/planner.h"

namespace parley::revision {

struct ChangeView {
  std::uint64_t number = 0;
  std::uint64_t version = 0;
  bool is_new = false;
  bool is_settled = false;
  bool is_trusted = false;  ///< The answering node may propose changes.
  std::vector<std::string> steps{};
  std::uint64_t steps_done = 0;
  std::string detail{};
  std::string failure{};
  std::vector<std::string> warnings{};
  std::map<std::string, std::uint64_t> memory_bytes{};
};

auto fields_of(MaybeConst<ChangeView> auto& v) {
  return std::tie(v.number, v.version, v.is_new, v.is_settled, v.is_trusted, v.steps, v.steps_done,
                  v.detail, v.failure, v.warnings, v.memory_bytes);
}

auto fields_of(MaybeConst<ChangeRequest> auto& r) {
  return std::tie(r.content, r.deletes, r.renews, r.without);
}

}  // namespace parley::revision
