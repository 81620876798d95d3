// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/node_plugins.h"

#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/library_pins.h"
#include "apps/host/startup/pinned_builds.h"

namespace parley {
namespace {

KeptPlugins::Installed installed_in(const std::vector<std::filesystem::path>& folders) {
  return installed_plugins(
      scan_plugins(PluginSearchPath{folders, plugin_directories({}).built_in}));
}

}  // namespace

void NodePlugins::prepare_start(std::vector<FilePath> directories,
                                revision::SharedRevision stored) {
  kept_ = KeptPlugins{std::move(directories)};
  stored_ = std::move(stored);
  if (takes_rebuilt_)
    rebuilt_ = kept_.rebuilt_for_start(*stored_, installed_in(file_.plugin_folders()));
}

void NodePlugins::decline_rebuilt() {
  takes_rebuilt_ = false;
  rebuilt_.clear();
}

RevisionReader::Builds NodePlugins::builds() {
  return {kept_.preferring(rebuilt_), tables_ == nullptr, running_,
          std::bind_front(&NodePlugins::admit, this)};
}

/// At a start, a trial is of use only if the node has something else to run.
Status NodePlugins::admit(const PluginFile& file, const Deployment& deployment) {
  const KeptPlugins::Installed one = installed_plugins({{file}, {}});
  if (one.empty()) return {};  // The file has gone, which the loader reports.
  const auto& [key, candidate] = *one.begin();
  const bool has_fallback = !kept_.is_empty() || stored_->applied;
  const bool has_run = kept_.has_copy(key, candidate.pin) ||
                       kept_.has_copy(key, revision::without_libraries(candidate.pin));
  if (tables_ == nullptr && (!has_fallback || has_run)) return {};
  return trials_.pass(file, candidate.pin.substr(file.facts->version.size() + 1), deployment);
}

void NodePlugins::pin_file(OpenOptions& options, bool takes_new_versions) {
  options.admit = std::bind_front(&NodePlugins::admit, this);
  const auto choose = pinned_builds(
      kept_.preferring(rebuilt_), file_.plugin_folders(),
      [=, this](const KeptPlugins::Installed& installed) {
        if (tables_ == nullptr)
          return kept_.pins_for(stored_->documents.back(),
                                takes_new_versions ? installed : KeptPlugins::Installed{});
        revision::PluginPins pins = running_;
        pins[revision::all_pinned];
        return pins;
      });
  // Under a revision, the file only proposes settings and leads to the peers.
  options.choose_builds = [choose, is_strict = stored_->is_first()](PluginScan& scan) {
    const std::map<std::string, std::string> missing = choose(scan);
    return is_strict ? missing : decltype(missing){};
  };
}

void NodePlugins::on_running(std::shared_ptr<const Tables> tables, revision::SharedRevision stored,
                             revision::PluginPins builds) {
  tables_ = std::move(tables);
  stored_ = std::move(stored);
  running_ = std::move(builds);
  rebuilt_.clear();
  trials_.follow(tables_);
  folders_ = file_.plugin_folders();
  stamp_.reset();
}

Status NodePlugins::keep(const revision::PluginPins& builds) const {
  return kept_.keep(stored_->documents.back(), builds,
                    std::bind_front(&ReloadableDeployment::content_of_build, &file_));
}

Status NodePlugins::keep_running() const {
  Status kept = keep(running_);
  if (kept) kept = kept_.record_versions(stored_->documents.back(), running_);
  if (kept && !stored_->is_first()) kept_.drop_unused(*stored_);
  return kept;
}

const std::vector<std::string>& NodePlugins::poll_unapplied() {
  const std::string stamp = stamp_of_plugins(folders_);
  if (std::exchange(stamp_, stamp) == stamp) return unapplied_;
  revision::PluginPins builds = running_;
  // A file may also be meant to take the place of a built-in plugin.
  for (const UsedPlugin& each : used_plugins(tables_->deployment))
    builds.try_emplace(plugin_key(each.kind, each.use->name));
  KeptPlugins::Installed installed = installed_in(folders_);
  std::erase_if(installed, [](const auto& each) { return !each.second.is_usable; });
  unapplied_ = KeptPlugins::unapplied(builds, installed);
  return unapplied_;
}

}  // namespace parley
