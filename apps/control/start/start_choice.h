// SPDX-License-Identifier: Apache-2.0
//
// What a node runs at its start, decided from its directory and its file (README.md). The decision
// reads and loads nothing. It ranks the options, because only loading one shows whether it works.
#pragma once

#include "apps/control/start/file_proposal.h"
#include "apps/service/coverage_mark.h"

namespace parley {

/// What the directories of the nodes of one process hold.
struct StoredStart {
  revision::SharedRevision revision = revision::revision_zero();
  DocumentSummary applied{};  ///< Its last document.
  std::optional<revision::NodeSettings> settings{};
  std::vector<revision::SettingValues> earlier_settings{};  ///< Of the revisions before it.
  std::optional<DocumentSummary> kept{};                    ///< As in first_document.h,
  std::optional<DocumentSummary> fetched{};                 ///< like this one.
  bool knows_cluster = false;
  bool has_earlier_call_limit = false;  ///< As in earlier_call_limit.h, by a directory or by peers.
};

/// Why a node does not simply run its file. The node logs it as a warning.
struct StartReason {
  CoverageMark mark;
  std::string text;
};

struct StartOption {
  revision::SharedRevision revision;
  revision::NodeSettings settings;
  bool is_own_file = false;    ///< The revision is the file itself, with all its edits.
  bool refuses_edits = false;  ///< The node reports that as it reports a refused reload.
  std::optional<StartReason> reason{};
};

struct StartChoice {
  /// The node takes the first one that loads and for which fits_directory holds. It takes the last
  /// one in any case, because the start then fails with the most useful message.
  std::vector<StartOption> options{};
  std::optional<StartReason> old_copy{};  ///< It applies to all options.
};

/// `nodes` are the names of the nodes that start together.
StartChoice choose_start(const StoredStart& stored, const FileProposal& file,
                         const std::vector<std::string>& nodes);

/// What a node runs after it has read this document at a start or a reload. The document replaces
/// revision 0. Any later revision stays, because only the cluster can replace it.
revision::SharedRevision replaced_by_edit(const revision::SharedRevision& current,
                                          const std::string& content);

}  // namespace parley
