// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/edit_check.h"

#include <unistd.h>

#include "apps/control/revision/electorate.h"
#include "apps/host/admin/admin_socket.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/change_checks.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/running_deployment.h"
#include "apps/parley/server/local_store.h"
#include "apps/parley/server/startup_check.h"

namespace parley {
namespace {

using EditNotes = std::vector<std::string>;

std::vector<std::string> nodes_with_data(const EditedFile& file) {
  const Deployment& deployment = file.opened.deployment;
  std::vector<std::string> names = file.nodes;
  if (names.empty()) names = numbering_of(deployment).principals;
  std::erase_if(names, [&](const std::string& name) { return !has_data_here(deployment, name); });
  return names;
}

Status check_nodes_start(const EditedFile& file, const OpenedDeployment& opened) {
  const auto nodes = chosen_nodes(opened.deployment, file.nodes);
  StartupCheck check{.local_nodes = {}, .generates_keys = file.nodes.empty()};
  if (nodes) check.local_nodes = *nodes;
  return check_startup(opened, check);
}

/// Nodes that do not take the file's instances start with those of their last run.
Status check_restart(const EditedFile& file, const revision::Revision& stored,
                     const std::vector<std::string>& holders, bool takes_file) {
  if (takes_file || !chosen_nodes(file.opened.deployment, file.nodes))
    return check_nodes_start(file, file.opened);
  if (!stored.is_first()) {
    const Result<OpenedDeployment> applied =
        open_stored(file.path, file.plugin_directories, file.opened, stored, file.nodes);
    return applied ? check_nodes_start(file, *applied) : applied.error();
  }
  RunningDeployment nodes{file.path, file.plugin_directories};
  const Result<OpenedDeployment> kept = nodes.open_last_run(holders);
  if (kept && check_nodes_start(file, *kept)) return {};
  return check_nodes_start(file, file.opened);  // A start reports the file's error too.
}

/// The nodes of this machine as they last ran, without the file's edits.
class LastRun {
 public:
  LastRun(const EditedFile& file, const revision::Revision& stored)
      : nodes_(file.path, file.plugin_directories),
        stored_(std::make_shared<const revision::Revision>(stored)),
        files_(file.files) {
    files_.text = revision::original_of_copy(revision::without_base(std::move(files_.text)));
    nodes_.follow_file();
    nodes_.try_plugins_with("/proc/self/exe");
  }

  Status open(const std::vector<std::string>& holders) {
    Result<OpenedDeployment> opened = nodes_.open_last_run(holders);
    if (!opened) return opened.error();
    last_run_ = std::move(*opened);
    const auto tables = last_run_.tables();
    if (!tables) return tables.error();
    nodes_.on_applied(*tables);
    for (const std::string& name : holders) {
      const auto node = chosen_nodes(last_run_.deployment, {name});
      if (node && !node->empty()) local_.insert(node->front());
    }
    return {};
  }

  /// Whether the file differs from what the nodes ran in nothing but settings.
  bool has_same_instances(const OpenedDeployment& edited) const {
    const revision::DocumentFiles ran = revision::files_of(nodes_.history().back().content);
    return revision::defines_same_cluster(ran.text, files_.text) && ran.sources == files_.sources &&
           last_run_.plugins == edited.plugins;
  }
  const OpenedDeployment& opened() const { return last_run_; }
  /// Whether the process of one of them is up, and so could take an apply.
  bool has_running_node() const {
    return std::ranges::any_of(local_.members(), [&](PrincipalId node) {
      const Result<int> socket =
          connect_admin_socket(admin_socket_path(last_run_.deployment, node));
      if (socket) ::close(*socket);
      return socket.ok();
    });
  }
  bool has_same_text() const {
    return revision::files_of(nodes_.history().back().content).text == files_.text;
  }

  /// If it `is_lenient`, the operator allows every deletion, and other machines are down.
  Result<revision::ChangePlan> plan(bool is_lenient) {
    const Deployment& deployment = last_run_.deployment;
    revision::ApplyRequest request{.change = {.content = content_of(files_)}, .is_preview = true};
    revision::Survey survey{.live = local_,
                            .voters = revision::preferred_voters(deployment, {}, {})};
    for (const PrincipalId node : revision::present_nodes(deployment).members()) {
      survey.local[node] = nodes_.local_facts();
      if (!is_lenient) survey.live.insert(node);
    }
    if (is_lenient) {
      for (const auto& [name, id] : numbering_of(deployment).instances)
        request.change.deletes.push_back(name);
    }
    const revision::ChangePlanner planner = nodes_.planner_for(std::move(request));
    const auto planning = [&](const revision::Revision& from,
                              const revision::DocumentReader& read) {
      return planner(from, survey, read);
    };
    return nodes_.plan(stored_, planning, false);
  }

 private:
  OpenedDeployment last_run_{};  ///< It outlives the tables of `nodes_`.
  RunningDeployment nodes_;
  revision::SharedRevision stored_;
  revision::DocumentFiles files_;
  PrincipalSet local_;
};

EditNotes unplanned_because(const std::string& reason) {
  return {"not checked: whether the cluster can change to this file, because " + reason};
}

Result<EditNotes> check_change(const EditedFile& file, const revision::Revision& stored,
                               const std::vector<std::string>& holders, bool takes_file) {
  if (file.opened.with_stand_ins != nullptr) {
    return takes_file ? EditNotes{} : unplanned_because("only the application has its classes");
  }
  LastRun nodes{file, stored};
  if (const Status opened = nodes.open(holders); !opened)
    return takes_file ? EditNotes{} : unplanned_because(opened.error().message);
  const bool edits_only_settings = nodes.has_same_instances(file.opened);
  if (edits_only_settings && nodes.has_same_text()) return EditNotes{};
  const bool restart_suffices = takes_file || edits_only_settings;
  const Result<revision::ChangePlan> plan = nodes.plan(false);
  if (plan && (restart_suffices || !plan->is_new)) return EditNotes{};
  if (plan) {
    return EditNotes{
        "note: a restart does not make this change; `parley plan` shows it, and `parley apply` "
        "makes it"};
  }
  const Error& refusal = plan.error();
  if (refusal.code == ErrorCode::Unavailable) return unplanned_because(refusal.message);
  if (nodes.plan(true)) return EditNotes{"warning: `parley plan` objects: " + refusal.message};
  if (!restart_suffices) return refusal;
  return EditNotes{"warning: a restart takes this file, but `parley plan` refuses it: " +
                   refusal.message};
}

/// Before the first apply, an edit of the instances can keep a node from starting: it may need new
/// keys, and a node without a history, such as a Byzantine replica, has no earlier file to start
/// with.
bool is_left_to_an_apply(const EditedFile& file, const revision::Revision& stored,
                         const std::vector<std::string>& holders) {
  if (!stored.is_first() || holders.empty()) return false;
  LastRun nodes{file, stored};
  return nodes.open(holders) && nodes.has_running_node() &&
         !nodes.has_same_instances(file.opened) && check_nodes_start(file, nodes.opened()) &&
         (nodes.plan(false) || nodes.plan(true));
}

}  // namespace

Result<std::vector<std::string>> check_edit(const EditedFile& file) {
  const auto tables = file.opened.tables_to_inspect();
  if (!tables) return tables.error();
  if (Status opens = check_stores_and_ports(**tables, {}); !opens) return opens.error();
  const Result<revision::Revision> stored =
      latest_revision(node_directories(file.opened.deployment, file.nodes));
  if (!stored) {
    // A user who names no node may have no access to the data on this machine.
    if (chosen_nodes(file.opened.deployment, file.nodes)) return stored.error();
    if (Status starts = check_nodes_start(file, file.opened); !starts) return starts.error();
    return unplanned_because(stored.error().message);
  }
  const std::vector<std::string> holders = nodes_with_data(file);
  const bool takes_file =
      stored->is_first() && (holders.empty() || fits_data(file.opened, holders));
  if (Status starts = check_restart(file, *stored, holders, takes_file); !starts) {
    if (!is_left_to_an_apply(file, *stored, holders)) return starts.error();
    return EditNotes{
        "warning: the cluster can change to this file, but a node would not start with it yet: " +
        starts.error().message};
  }
  if (holders.empty()) return EditNotes{};
  return check_change(file, *stored, holders, takes_file);
}

}  // namespace parley
