// SPDX-License-Identifier: Apache-2.0
//
// The deployment that a process runs: its stored revision with its stored settings. The deployment
// file is a proposal. A start or a reload takes the settings that were edited in it, and before the
// first `parley apply` also those edits of its instances that fit the data. What a start runs is
// decided in apps/control/start/start_choice.h.
#pragma once

#include <mutex>

#include "apps/host/revision/example_versions.h"
#include "apps/host/revision/revision_source.h"
#include "apps/host/startup/cluster_join.h"
#include "apps/host/startup/node_plugins.h"
#include "apps/host/startup/own_file.h"
#include "apps/host/startup/revision_reader.h"

namespace parley {

class RunningDeployment final : public revision::RevisionSource {
 public:
  /// `directories` and `application`: as in OpenOptions.
  RunningDeployment(std::filesystem::path file, std::vector<std::filesystem::path> directories,
                    const ApplicationObjects* application = nullptr)
      : file_(std::move(file), std::move(directories), application) {}

  const std::filesystem::path& path() const { return file_.path(); }
  /// For `open`.
  void join_with(const JoinOptions& options) { joining_ = options; }
  /// As PluginTrials::run_with.
  void try_plugins_with(std::filesystem::path program) {
    plugins_.trials().run_with(std::move(program));
  }
  /// The process takes only directories and certificates from its file, because it proposes the
  /// rest to the cluster. Call it before `open`.
  void follow_file() { follows_file_ = true; }

  /// As open_deployment, for the named nodes or all. It may block as join_cluster does.
  std::variant<OpenedDeployment, int> open(const std::vector<std::string>& nodes,
                                           std::string* problems = nullptr,
                                           std::string* warnings = nullptr);
  /// For a command, in place of `open`: what the named nodes start with if they do not take the
  /// file's instances. It writes nothing and asks no peer. The error is Unavailable if they have
  /// only the file.
  Result<OpenedDeployment> open_last_run(const std::vector<std::string>& nodes);
  /// Whether `open` has done without the file's edits, because they have errors.
  bool has_refused_edits() const { return has_refused_edits_; }
  /// For a reload. Prints nothing. The error has the whole report.
  Result<RereadDeployment> reread();
  /// The nodes have taken what `open`, `reread` or `deployment_for` returned last.
  void on_applied(std::shared_ptr<const Tables> tables);
  /// To be called between the first `on_applied` and the opening of the directories. It warns of
  /// outdated examples, and records their versions in case the start fails.
  void settle_example_versions() const;
  /// Precondition: the nodes have claimed their directories for what they have taken.
  /// After an error they must not start, because a restart could run other builds on their logs.
  Status keep_running_document();

  Result<revision::ChangePlan> plan(const revision::SharedRevision& current,
                                    const Planning& planning, bool will_apply) override;
  revision::ChangePlanner planner_for(revision::ApplyRequest request) override;
  std::vector<revision::PastRevision> history() const override;
  Result<std::shared_ptr<const Tables>> tables_of(
      const revision::Document& document) const override;
  std::string try_examples(const Plugin& plugin, const Config& config) override {
    return plugins_.trials().try_examples(plugin, config);
  }
  void take_snapshots_from(PluginTrials::SnapshotSource source) override {
    plugins_.trials().take_snapshots_from(std::move(source));
  }
  void poll_plugins() override;
  revision::LocalFacts local_facts() const override;
  Result<RereadDeployment> deployment_for(revision::SharedRevision next, bool check_only) override;

 private:
  struct Version {
    revision::SharedRevision revision = revision::revision_zero();
    revision::NodeSettings settings{};
    std::string file_text{};  ///< As last read.
    revision::PluginPins builds{};
    std::map<InstanceId, std::string> object_builds{};
  };

  std::variant<OpenedDeployment, int> open_file(std::string* problems, std::string* warnings);
  void try_rebuilt_plugins();
  Result<bool> join_peers(OpenedDeployment& own, const std::vector<std::string>& nodes);
  Result<StartChoice> choose(OpenedDeployment* own, const std::vector<std::string>& nodes);
  Result<std::optional<OpenedDeployment>> open_chosen(OpenedDeployment* own,
                                                      const std::vector<std::string>& nodes);
  bool can_start(const OpenedDeployment& opened, const std::vector<std::string>& nodes) const;
  Status store_started(const OpenedDeployment& opened, const std::vector<std::string>& nodes);
  Result<OpenedDeployment> open_revision(const Version& version, bool has_latest_code);
  Result<OpenedDeployment> open_version(Version& version, bool has_latest_code = false);
  RevisionReader reader(const revision::NodeSettings& settings, const revision::Revision& revision);
  revision::NodeSettings settings_under(const revision::Revision& revision) const;
  Result<revision::ChangePlan> plan_file(const revision::ApplyRequest& request,
                                         const revision::Revision& current,
                                         const revision::Survey& survey);
  Status check_would_open(const revision::Revision& next, bool is_preview);
  Status check_plan(const revision::Revision& current, revision::ChangePlan& plan, bool will_apply);

  ReloadableDeployment file_;
  NodePlugins plugins_{file_};
  RevisionReader::Cache cache_;  ///< Cleared when the operator may have replaced a plugin.
  std::string data_dir_;
  std::string first_node_;          ///< Names the process in the log.
  std::vector<std::string> nodes_;  ///< As given to `open`.
  std::vector<FilePath> directories_;
  JoinOptions joining_;
  revision::ExampleVersions examples_;
  bool follows_file_ = false;
  bool has_refused_edits_ = false;
  std::optional<revision::SettingValues> started_with_;
  std::optional<revision::PastRevision> first_;  ///< Revision 0, if this process has run it.
  Version offered_;
  Version running_;
  std::shared_ptr<const Tables> tables_;

  mutable std::mutex facts_mutex_;
  revision::LocalFacts facts_;
  revision::SettingValues shared_settings_;  ///< For `tables_of`.
};

}  // namespace parley
