// SPDX-License-Identifier: Apache-2.0
//
// What `parley plan` and `parley apply` exchange with a node, over its administration socket only:
//
//   GET  /revision           the current change
//   GET  /revision/history   the answer is a list of PastRevision
//   POST /revision/plan      the body is a ChangeRequest
//   POST /revision/apply     the same; answered once the revision is decided
//   POST /revision/members   the body is "OBJECT add NODE" or "OBJECT remove NODE"; likewise
//   POST /revision/cancel
//
// With the query "details", the answer has them. "&base=N", "&user=NAME" and "&rollback" may follow
// it, for the fields of ApplyRequest. Release 0.3.0 ignores the query.
//
// The answer is a ChangeView, or a reason with status 409 (refused) or 503 (unavailable).
#pragma once

#include "apps/control/revision/field_codec.h"
#include "apps/control/revision/planner.h"

namespace parley::revision {

struct PlanDetails {
  std::vector<std::string> losses{};  ///< Both are as in ChangePlan.
  std::vector<std::string> edits{};
  std::vector<std::string> differences{};  ///< As differences_of_nodes.
};

auto fields_of(MaybeConst<PlanDetails> auto& d) {
  return std::tie(d.losses, d.edits, d.differences);
}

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
  std::optional<PlanDetails> details{};
  std::uint64_t successor = 0;  ///< The later revision that a command has seen. Not transmitted.
};

auto fields_of(MaybeConst<ChangeView> auto& v) {
  return std::tie(v.number, v.version, v.is_new, v.is_settled, v.is_trusted, v.steps, v.steps_done,
                  v.detail, v.failure, v.warnings, v.memory_bytes, v.details);
}

auto fields_of(MaybeConst<ChangeRequest> auto& r) {
  return std::tie(r.content, r.deletes, r.renews, r.without);
}

/// A sentence for each setting of which some nodes run their own value, or that awaits a restart.
std::vector<std::string> differences_of_nodes(const Revision& revision, const Survey& survey);

}  // namespace parley::revision
