// SPDX-License-Identifier: Apache-2.0
//
// Asks the nodes on this machine to plan or apply a change, and follows it. The cluster performs
// the change, so the command may end at any moment, and continues at another node if one fails.
#pragma once

#include <filesystem>

#include "apps/control/recover/messages.h"
#include "apps/control/revision/revision_history.h"
#include "apps/host/revision/change_view.h"

namespace parley {

class ChangeClient {
 public:
  /// With a `node`, only that one is asked.
  ChangeClient(const Deployment& deployment, const std::string& node);

  /// The view of a node that answers, preferably a trusted one, which later requests then use.
  Result<revision::ChangeView> current();
  /// `action`: plan, apply, members or cancel.
  Result<revision::ChangeView> request(std::string_view action, std::string_view body);
  /// `action`: plan, begin or progress. Call `current` first, which finds a node.
  Result<recover::RecoveryView> recovery(std::string_view action, std::string_view body = {});
  /// The oldest is first, and the current one is last.
  Result<std::vector<revision::PastRevision>> history();
  /// The key epoch that the node seals with. Call `current` or `history` first, which find a node.
  Result<std::uint64_t> key_epoch() const;
  /// Prints the progress on stderr until the change has settled, another has replaced it, or the
  /// time is over. A `timeout` of 0 is none.
  Result<revision::ChangeView> follow(revision::ChangeView change, Duration timeout);

 private:
  std::string data_dir_;
  std::vector<std::filesystem::path> sockets_;
};

/// For a command that takes only the place of the nodes from the file, which may have errors.
Result<ChangeClient> change_client_for(const std::string& file, const std::string& node);

/// The error lists the revisions that there are.
Result<revision::PastRevision> find_revision(const std::vector<revision::PastRevision>& history,
                                             std::uint64_t number);

}  // namespace parley
