// SPDX-License-Identifier: Apache-2.0
//
// Compares an edited deployment file with the current revision, by name, and produces the next
// revision with the steps that lead there. It refuses what the cluster cannot do while it runs.
#pragma once

#include "apps/control/revision/compose.h"
#include "apps/control/revision/messages.h"
#include "apps/service/member_changer.h"

namespace parley::revision {

struct ChangeRequest {
  std::string content{};  ///< As in Document.
  std::vector<std::string> deletes{};
  std::vector<std::string> renews{};
  std::vector<std::string> without{};
  /// It makes a new revision even of the same file, as a new password does. Not transmitted.
  bool changes_settings = false;
  PluginPins plugins{};  ///< Builds to take in place of the installed ones. Not transmitted.
};

struct ChangePlan {
  Revision next{};
  /// False: the cluster runs this file already, or is changing to it. `next` is then the current
  /// revision.
  bool is_new = true;
  std::vector<std::string> warnings{};
  /// What each node needs in addition while a handover keeps two copies.
  std::map<std::string, std::uint64_t> memory_bytes{};
  std::vector<std::string> losses{};  ///< What an operator at a terminal has to confirm.
  std::vector<std::string> edits{};   ///< How the file differs from the last applied one.
};

/// The plan supersedes a change in progress if that is stuck and abandonable. The error has one
/// line per reason.
Result<ChangePlan> plan_change(const Revision& current, const ChangeRequest& request,
                               const Survey& survey, const DocumentReader& read);

/// The same for a document in place of the request's file, such as one that the cluster runs.
Result<ChangePlan> plan_document(const Revision& current, Document document,
                                 const ChangeRequest& request, const Survey& survey,
                                 const DocumentReader& read);

/// Adds or removes one member of an object whose backend has fixed members, by a handover. It does
/// not wait for nodes that are down. The error is Unavailable while another change is in progress.
Result<ChangePlan> plan_member_change(const Revision& current, const std::string& object,
                                      const MemberChange& change, const Survey& survey,
                                      const DocumentReader& read);

}  // namespace parley::revision
