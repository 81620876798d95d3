// SPDX-License-Identifier: Apache-2.0
//
// Turns a command that adds or removes one member into a change of the applied file.
#include <algorithm>

#include "apps/control/revision/planner.h"

namespace parley::revision {

Result<ChangePlan> plan_member_change(const Revision& current, const std::string& object,
                                      const MemberChange& change, const Survey& survey,
                                      const DocumentReader& read) {
  const InstanceRecord* record = current.current(object);
  if (record == nullptr || !current.present().contains(change.who)) {
    return Error{ErrorCode::Configuration, "expected an object and a node of the cluster"};
  }
  if (!current.failure.empty()) {
    return Error{ErrorCode::Configuration,
                 "the last change did not finish; run `parley apply` first"};
  }
  std::vector<PrincipalId> members = record->founders;
  if (!change.adds) std::erase(members, change.who);
  if (change.adds && !std::ranges::contains(members, change.who)) members.push_back(change.who);
  if (members.empty()) {
    return Error{ErrorCode::Configuration, current.names_of({change.who}) + " is the last member"};
  }
  Document document = current.documents.back();
  document.members[object] = std::move(members);
  ChangeRequest request;
  (current.present() - survey.live).for_each([&](PrincipalId node) {
    request.without.push_back(current.nodes[node.value].name);
  });
  Survey unhurried = survey;
  unhurried.is_stuck = false;  // A member command has no file that could correct a change.
  return plan_document(current, std::move(document), request, unhurried, read);
}

}  // namespace parley::revision
