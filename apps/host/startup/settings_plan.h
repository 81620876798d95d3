// SPDX-License-Identifier: Apache-2.0
//
// The part of a plan that concerns settings: which keys an applied file changes on every node,
// whether the password changes, and which values some nodes will keep.
#pragma once

#include "apps/host/revision/revision_source.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/startup/own_file.h"

namespace parley {

class SettingsPlan {
 public:
  /// `record` has followed `current`. The references outlive the change.
  SettingsPlan(const revision::Revision& current, const revision::ApplyRequest& request,
               const revision::Survey& survey, const revision::NodeSettings& record);

  /// Compares the file with the revision. `own` is the file of the node that plans.
  Status prepare(const OwnFile& own);
  /// Whether the nodes would run other settings even if the file equals the applied one.
  bool needs_revision() const { return needs_revision_ || changes_password_; }
  /// For the next revision. Nullopt while a node of release 0.3.0 could not decode it.
  const std::optional<revision::AppliedSettings>& applied() const { return applied_; }
  /// Adds the edits and the warnings.
  void describe(revision::ChangePlan& plan) const;

 private:
  PrincipalSet nodes_of_earlier_release() const;
  Status check_stays_reachable() const;
  Status choose_password(const OwnFile& own);
  void override_own_passwords();
  void warn_of_scopes(std::vector<std::string>& warnings) const;

  const revision::Revision& current_;
  const revision::ApplyRequest& request_;
  const revision::Survey& survey_;
  const revision::NodeSettings& record_;
  revision::SettingValues base_;
  revision::SettingValues wanted_;
  revision::SettingKeys changed_;
  std::optional<revision::AppliedSettings> applied_;
  bool needs_revision_ = false;
  bool changes_password_ = false;
  std::string password_problem_;  ///< Why this host's password file was not used.
  bool ignores_password_ = false;
};

/// Where the hosts have different directories, those that this host already uses are no edit, and
/// the revision keeps the ones that it has.
revision::ApplyRequest without_own_directories(revision::ApplyRequest request,
                                               const revision::Revision& current,
                                               const revision::NodeSettings& own);

/// For a backup to a bucket. The command cannot tell, because it has another environment.
void warn_of_missing_credentials(const Deployment& deployment, std::vector<std::string>& warnings);

/// What a node reports of its settings. `started_with` are those of its start.
revision::LocalFacts local_facts_of(const revision::NodeSettings& record,
                                    const revision::SettingValues& started_with,
                                    const revision::Revision& revision);

/// Whether no file gives the node another value than the revision does.
bool runs_applied_settings(const revision::NodeSettings& record,
                           const revision::Revision& revision);

/// Gives the node's opened file the call limit that the node keeps. `own` may be null.
void keep_call_limit(const revision::NodeSettings& record, OpenedDeployment* own);

/// The values with which a process reads its revision: the record's, except those that an apply has
/// changed and that need a restart.
revision::SettingValues settings_to_run(revision::SettingValues values,
                                        const revision::SettingValues& started_with,
                                        const revision::SettingValues& applied);

}  // namespace parley
