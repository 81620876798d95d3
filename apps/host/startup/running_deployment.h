// SPDX-License-Identifier: Apache-2.0
//
// The deployment that a process runs: its file until the first `parley apply`, and from then on the
// stored revision with the settings of that file. It remembers the version of the file that the
// nodes have taken, because the operator edits the file before applying it.
#pragma once

#include "apps/host/revision/document.h"
#include "apps/host/revision/revision_source.h"
#include "apps/host/startup/cluster_join.h"
#include "apps/host/startup/revision_reader.h"

namespace parley {

class RunningDeployment final : public revision::RevisionSource {
 public:
  /// `directories` and `application`: as in OpenOptions.
  RunningDeployment(std::filesystem::path file, std::vector<std::filesystem::path> directories,
                    const ApplicationObjects* application = nullptr)
      : file_(std::move(file), std::move(directories), application) {}

  const std::filesystem::path& path() const { return file_.path(); }
  /// As open_deployment, for the named nodes or all. It may block as join_cluster does.
  std::variant<OpenedDeployment, int> open(const std::vector<std::string>& nodes,
                                           std::string* problems = nullptr,
                                           std::string* warnings = nullptr);
  /// For a reload. Prints nothing. The error has the whole report.
  Result<RereadDeployment> reread();
  /// The nodes have taken what `open`, `reread` or `deployment_for` returned last.
  void on_applied(std::shared_ptr<const Tables> tables);

  /// Precondition: the nodes have claimed their directories for what they have taken.
  void keep_running_document() const;

  Result<revision::ChangePlan> plan(const revision::SharedRevision& current,
                                    const Planning& planning, bool will_apply) override;
  Result<RereadDeployment> deployment_for(revision::SharedRevision next, bool check_only) override;
  /// For `open`.
  void join_with(const JoinOptions& options) { joining_ = options; }

 private:
  struct Version {
    revision::DocumentFiles own{};
    revision::SharedRevision revision{};
  };

  std::variant<OpenedDeployment, int> open_file(std::string* problems, std::string* warnings);
  Result<OpenedDeployment> open_revision(OpenedDeployment own,
                                         const std::vector<std::string>& nodes);
  std::optional<OpenedDeployment> open_despite_errors(const std::vector<std::string>& nodes);
  std::optional<OpenedDeployment> open_kept_document(const OpenedDeployment& own,
                                                     const std::vector<std::string>& nodes);
  RevisionReader reader(const std::string& own_text) {
    return {file_, own_text, data_dir_, cache_};
  }
  std::string own_text_for(const revision::Document& applied) const;
  Status keep_plugins(RevisionReader& from, const revision::Revision& revision) const;
  Result<revision::Revision> first_revision();
  void warn_of_rebuilt_plugins(revision::ChangePlan& plan);
  Status check_plan(const revision::Revision& current, revision::ChangePlan& plan, bool will_apply);

  ReloadableDeployment file_;
  RevisionReader::Cache cache_;  ///< Cleared when the operator may have replaced a plugin.
  std::string data_dir_;
  std::string first_node_;  ///< Names the process's folder of kept plugins.
  std::vector<FilePath> directories_;
  JoinOptions joining_;
  Version offered_;
  Version running_;
  std::shared_ptr<const Tables> tables_;
};

}  // namespace parley
