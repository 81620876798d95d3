// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/settings_plan.h"

#include <chrono>

#include "apps/control/start/earlier_call_limit.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/revision/change_view.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/s3/s3_address.h"
#include "apps/host/s3/s3_role.h"
#include "apps/host/startup/host_directories.h"
#include "apps/service/backup/backup_settings.h"

namespace parley {
namespace {

using revision::password_setting;
using revision::setting_in;
using revision::SettingScope;
using revision::SettingValues;

/// As a report and a message have it.
std::string shown_setting(const SettingValues& values, const std::string& key) {
  constexpr std::size_t shown_size_max = 300;
  if (key == password_setting) return "(a password)";
  const std::string text = values.contains(key) ? values.at(key) : revision::unset_setting;
  return text.size() <= shown_size_max ? text : text.substr(0, shown_size_max) + "...";
}

std::string lost_disk_warning(const std::string& key) {
  return "a node that has lost its disk reads " + key +
         " from its own file, so set it in every host's file";
}

bool is_taken_by_all(const std::string& key, const SettingValues& base,
                     const SettingValues& wanted) {
  const SettingScope scope = revision::scope_of_setting(key);
  return scope < SettingScope::Certificate ||
         (scope == SettingScope::Certificate && base.contains(key) != wanted.contains(key));
}

}  // namespace

SettingsPlan::SettingsPlan(const revision::Revision& current, const revision::ApplyRequest& request,
                           const revision::Survey& survey, const revision::NodeSettings& record)
    : current_(current),
      request_(request),
      survey_(survey),
      record_(record),
      base_(current.is_first() ? record.first : applied_settings(current)),
      wanted_(revision::settings_of(
          revision::tree_of_file(revision::files_of(request.change.content).text))) {
  if (!current.applied) base_.erase(password_setting);
}

/// As in PeerTable::record_histories. The first apply fails if it needs a node that is silent.
PrincipalSet SettingsPlan::nodes_of_earlier_release() const {
  if (current_.histories) return {};
  PrincipalSet nodes = current_.nodes_in(revision::NodeStage::Joined);
  if (current_.is_first()) nodes &= survey_.live;
  for (const auto& [node, facts] : survey_.local) nodes.erase(node);
  return nodes;
}

/// The nodes that a change removes take part in it until its last step.
Status SettingsPlan::check_stays_reachable() const {
  const auto is_loopback = [](const std::string& value) {
    return has_loopback_host(revision::value_of_setting(value).value_or(TomlValue{}).text);
  };
  PrincipalSet moving;
  PrincipalSet remote;
  (survey_.live & current_.present()).for_each([&](PrincipalId node) {
    const std::string key = "principals." + current_.nodes[node.value].name + ".address";
    if (!base_.contains(key) || is_loopback(base_.at(key))) return;
    (is_loopback(setting_in(wanted_, key)) ? moving : remote).insert(node);
  });
  if (moving.empty() || remote.empty()) return {};
  return Error{ErrorCode::Configuration,
               current_.names_of(moving) + " would move to a loopback address, which " +
                   current_.names_of(remote) +
                   " cannot reach; remove the nodes on other machines in a change of their own"};
}

Status SettingsPlan::prepare(const OwnFile& own) {
  if (Status reachable = check_stays_reachable(); !reachable) return reachable;
  if (nodes_of_earlier_release().empty()) {
    applied_ = current_.applied.value_or(revision::AppliedSettings{});
    if (Status chosen = choose_password(own); !chosen) return chosen;
  }
  for (const std::string& key : revision::differing_settings(base_, wanted_)) {
    if (is_taken_by_all(key, base_, wanted_)) changed_.insert(key);
  }
  // An edit that undoes a reload changes a setting too, although the revision has its value.
  const SettingValues now = own.settings(record_, current_);
  for (const std::string& key : revision::differing_settings(record_.file, now)) {
    const std::string wanted = setting_in(wanted_, key);
    if (setting_in(now, key) != wanted || setting_in(record_.values, key) == wanted) continue;
    needs_revision_ = true;
    if (is_taken_by_all(key, record_.values, wanted_)) changed_.insert(key);
  }
  if (!applied_) return {};
  override_own_passwords();
  // Revisions of release 0.3.0 have not recorded these changes.
  for (const auto& [key, value] : wanted_) {
    const bool names_instances = revision::scope_of_setting(key) == SettingScope::Reference;
    if (!current_.is_first() && !current_.applied && names_instances && key.starts_with("resp."))
      applied_->changed_in[key] = current_.number;
  }
  for (const std::string& key : changed_) applied_->changed_in[key] = current_.number + 1;
  applied_->password_verifier = setting_in(wanted_, password_setting);
  applied_->user = request_.user;
  applied_->time_ms =
      static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1ms);
  return {};
}

Status SettingsPlan::choose_password(const OwnFile& own) {
  const std::string path = setting_in(wanted_, revision::auth_file_setting);
  if (path.empty()) return {};
  const std::string running = setting_in(base_, password_setting);
  const Result<std::string> password =
      request_.password ? *request_.password : own.read_password(wanted_);
  if (!running.empty()) {
    const bool is_same = password ? verifies_password(running, *password)
                                  : path == setting_in(base_, revision::auth_file_setting);
    // Nobody has touched this file since a later password replaced the one in it.
    const std::string last_read = setting_in(record_.file, password_setting);
    ignores_password_ = !is_same && password && !request_.password &&
                        last_read != setting_in(record_.values, password_setting) &&
                        verifies_password(last_read, *password);
    wanted_[password_setting] = running;
    if (is_same && !password) password_problem_ = password.error().message;
    if (is_same || ignores_password_ || request_.restores) return {};
  }
  if (!password) return password.error();
  const Result<std::string> verifier = make_password_verifier(*password);
  if (!verifier) return verifier.error();
  wanted_[password_setting] = *verifier;
  changes_password_ = !running.empty() ||
                      !verifies_password(setting_in(record_.first, password_setting), *password);
  return {};
}

/// A node may keep other settings of its own, but no apply leaves it another password, or none.
void SettingsPlan::override_own_passwords() {
  if (current_.is_first() || !wanted_.contains(password_setting)) return;
  for (const auto& [node, facts] : survey_.local) {
    if (!facts.own_settings.contains(password_setting)) continue;
    changed_.insert(password_setting);
    if (setting_in(facts.own_settings, revision::auth_file_setting) == revision::unset_setting)
      changed_.insert(revision::auth_file_setting);
    needs_revision_ = true;
  }
}

void SettingsPlan::warn_of_scopes(std::vector<std::string>& warnings) const {
  for (const std::string& key : revision::differing_settings(base_, wanted_)) {
    if (!is_taken_by_all(key, base_, wanted_)) {
      warnings.push_back("each node takes " + key + " only from its own file");
    } else if (revision::scope_of_setting(key) == SettingScope::Restart) {
      warnings.push_back(key +
                         " takes effect at each node's restart, so restart the nodes one at a time "
                         "after the apply");
    } else if (key == "deployment.allow_founding") {
      warnings.push_back(lost_disk_warning(key));
    }
  }
}

void SettingsPlan::describe(revision::ChangePlan& plan) const {
  if (ignores_password_) {
    plan.warnings.emplace_back(
        "the password file on this host is older than the cluster's password, which stays");
  }
  if (!password_problem_.empty())
    plan.warnings.push_back("the cluster's password stays, because " + password_problem_);
  const bool is_new = plan.next.number > current_.number;
  revision::Survey remaining = survey_;
  for (auto& [node, facts] : remaining.local) {
    std::erase_if(facts.own_settings, [&](const auto& each) {
      return (is_new && applied_ && changed_.contains(each.first)) ||
             (each.first != password_setting && each.second == shown_setting(wanted_, each.first));
    });
  }
  std::ranges::copy(revision::differences_of_nodes(current_, remaining),
                    std::back_inserter(plan.warnings));
  if (!is_new) return;
  const revision::DocumentFiles wanted = revision::files_of(request_.change.content);
  revision::DocumentFiles running = revision::files_of(current_.documents.back().content);
  // Revision 0 is this host's file, which may be a fetched one.
  if (current_.is_first()) running.text = revision::original_of_copy(running.text);
  if (revision::founding_in(wanted.text) > revision::founding_in(running.text))
    plan.warnings.push_back(lost_disk_warning(revision::founding_key));
  SettingValues before = base_;
  for (const std::string& key : changed_) {
    if (setting_in(before, key) == setting_in(wanted_, key))
      revision::copy_setting(before, record_.values, key);
  }
  std::ranges::copy(revision::differences_between(
                        revision::with_settings(revision::tree_of_file(running.text), before),
                        revision::tree_of_file(wanted.text)),
                    std::inserter(plan.edits, plan.edits.begin()));
  running.text = wanted.text;
  std::ranges::copy(revision::differences_between(running, wanted), std::back_inserter(plan.edits));
  if (changed_.contains(password_setting) && wanted_.contains(password_setting)) {
    plan.edits.emplace_back(changes_password_ ? "the password changes"
                            : base_.contains(password_setting)
                                ? "every node takes the cluster's password"
                                : "the cluster records the password in `auth_file` for all nodes");
  }
  if (applied_) return warn_of_scopes(plan.warnings);
  plan.warnings.push_back(
      "each node takes its settings and its password only from its own files, "
      "because these nodes are down or run an earlier release: " +
      current_.names_of(nodes_of_earlier_release()));
}

revision::ApplyRequest without_own_directories(revision::ApplyRequest request,
                                               const revision::Revision& current,
                                               const revision::NodeSettings& own) {
  revision::DocumentFiles files = revision::files_of(request.change.content);
  if (current.is_first() || !files.text.contains(host_directories_comment)) return request;
  const SettingValues wanted = revision::settings_of(revision::tree_of_file(files.text));
  const TomlEditor applied{revision::files_of(current.documents.back().content).text};
  TomlEditor editor{files.text};
  for (const TomlEditor::Path& path :
       {TomlEditor::Path{"deployment", "data_dir"}, TomlEditor::Path{"keys", "directory"}}) {
    const std::string key = path.front() + '.' + path.back();
    const std::optional<std::string> value = applied.written_value(path);
    if (value == editor.written_value(path)) continue;
    if (request.restores || setting_in(wanted, key) == setting_in(own.values, key))
      value ? editor.set(path, *value) : editor.erase(path);
  }
  if (const Result<std::string> text = editor.result()) files.text = *text;
  request.change.content = content_of(files);
  return request;
}

void warn_of_missing_credentials(const Deployment& deployment, std::vector<std::string>& warnings) {
  if (deployment.backup == nullptr || !deployment.backup->directory.starts_with(s3_scheme)) return;
  if (const Status found = check_s3_credentials(*deployment.backup); !found) {
    warnings.push_back("this node cannot back up to the bucket: " + found.error().message +
                       "; see docs/guide/backup-s3.md");
  }
}

revision::LocalFacts local_facts_of(const revision::NodeSettings& record,
                                    const SettingValues& started_with,
                                    const revision::Revision& revision) {
  constexpr std::size_t reported_max = 100;
  revision::LocalFacts facts;
  // Before the first apply, the nodes have no common file to compare with.
  SettingValues applied;
  SettingValues running = record.values;
  if (revision.is_first()) {
    std::erase_if(running, [](const auto& each) { return each.first.starts_with("principals."); });
    running.erase(password_setting);
  } else {
    applied = applied_settings(revision);
    const std::string text = revision::files_of(revision.documents.back().content).text;
    running =
        revision::settings_of(revision::with_settings(revision::tree_of_file(text), record.values));
    if (applied.contains(password_setting))
      revision::copy_setting(running, record.values, password_setting);
  }
  for (const std::string& key : revision::differing_settings(running, applied)) {
    if (is_taken_by_all(key, running, applied) && facts.own_settings.size() < reported_max)
      facts.own_settings[key] = shown_setting(running, key);
  }
  if (keeps_earlier_call_limit(record) && facts.own_settings.contains(call_limit_setting))
    facts.own_settings[call_limit_setting] = earlier_call_limit_shown;
  for (const std::string& key : revision::differing_settings(
           record.values, settings_to_run(record.values, started_with, applied)))
    facts.awaiting_restart.push_back(key);
  return facts;
}

bool runs_applied_settings(const revision::NodeSettings& record,
                           const revision::Revision& revision) {
  return std::ranges::all_of(
      local_facts_of(record, {}, revision).own_settings,
      [](const auto& each) { return each.second == earlier_call_limit_shown; });
}

void keep_call_limit(const revision::NodeSettings& record, OpenedDeployment* own) {
  if (own != nullptr && keeps_earlier_call_limit(record))
    own->deployment.plugin_call_limit = earlier_call_limit;
}

SettingValues settings_to_run(SettingValues values, const SettingValues& started_with,
                              const SettingValues& applied) {
  for (const std::string& key : revision::differing_settings(values, started_with)) {
    if (revision::scope_of_setting(key) == SettingScope::Restart &&
        setting_in(values, key) == setting_in(applied, key))
      revision::copy_setting(values, started_with, key);
  }
  return values;
}

}  // namespace parley
