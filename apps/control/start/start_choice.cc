// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/start_choice.h"

#include <algorithm>

#include "apps/control/start/earlier_call_limit.h"
#include "core/base/assert.h"

namespace parley {
namespace {

/// Whether the file's settings have changed since the node last read it, back to those of an
/// earlier revision. Such a file is an old copy, and not an edit.
bool is_old_copy(const StoredStart& stored, const revision::SettingValues& file) {
  if (!stored.settings || !stored.revision->applied) return false;
  const auto has_settings = [&](const revision::SettingValues& other) {
    return std::ranges::all_of(revision::differing_settings(file, other), [](const auto& key) {
      return key == revision::password_setting ||
             revision::scope_of_setting(key) >= revision::SettingScope::Certificate;
    });
  };
  // A node that cannot listen has no other way to get a correction.
  const auto is_listener = [](const std::string& key) {
    return key == revision::password_setting ||
           (key.starts_with("principals.") && !key.ends_with(".address"));
  };
  const revision::SettingValues& last_read = stored.settings->file;
  return !has_settings(last_read) &&
         !std::ranges::all_of(revision::differing_settings(file, last_read), is_listener) &&
         !has_settings(stored.applied.settings) &&
         std::ranges::any_of(stored.earlier_settings, has_settings);
}

/// A node that has fetched its revision has reached its peers with its file's values of these keys.
bool reaches_peers_with(const std::string& key, const std::vector<std::string>& nodes) {
  const auto is_listener = [&](const std::string& node) {
    const std::string prefix = "principals." + node + '.';
    return key.starts_with(prefix) && key != prefix + "address";
  };
  return revision::scope_of_setting(key) == revision::SettingScope::Rule || key == "keys.epoch" ||
         std::ranges::any_of(nodes, is_listener);
}

/// For nodes that have no record of their settings.
revision::NodeSettings first_settings(const StoredStart& stored, const FileProposal& file,
                                      const std::vector<std::string>& nodes) {
  revision::NodeSettings record = revision::NodeSettings::of_file(file.document.settings);
  if (stored.has_earlier_call_limit)
    record.values.emplace(call_limit_setting, earlier_call_limit_value);
  record = following(std::move(record), file, *stored.revision, stored.applied);
  for (const auto& [key, value] : file.document.settings) {
    // The revision decides whether a node has a port.
    if (reaches_peers_with(key, nodes) && (record.values.contains(key) || !key.ends_with(".resp")))
      record.values[key] = value;
  }
  return record;
}

/// The option to run `document` of `revision`, and not the file.
StartOption stored_option(const revision::SharedRevision& revision, const DocumentSummary& document,
                          const FileProposal& file, const revision::NodeSettings& settings,
                          bool omits_edits) {
  StartOption option{revision, following(settings, file, *revision, document), false,
                     omits_edits || (file.has_errors && !file.is_followed)};
  const bool is_kept = revision->is_first();
  const std::string start = is_kept ? "starting with the nodes and instances of the last start"
                                    : "starting from revision " + std::to_string(revision->number);
  const CoverageMark mark = omits_edits ? CoverageMark::EditsRefused
                            : is_kept   ? CoverageMark::KeptFileUsed
                                        : CoverageMark::FileOverruled;
  if (omits_edits || file.has_errors) {
    option.reason = {mark, start + ", because " + file.path + " has errors" +
                               (omits_edits ? ", and without its edits" : "") +
                               "; see `parley config check`"};
  } else if (document.definitions != file.document.definitions || (is_kept && !file.is_followed)) {
    option.reason = {mark, start + ", whose nodes or instances differ from " + file.path +
                               "; see `parley plan`, or `parley config get`"};
  }
  return option;
}

}  // namespace

StartChoice choose_start(const StoredStart& stored, const FileProposal& file,
                         const std::vector<std::string>& nodes) {
  StartChoice choice;
  std::optional<revision::NodeSettings> record = stored.settings;
  if (is_old_copy(stored, file.document.settings)) {
    choice.old_copy = {CoverageMark::OldCopyIgnored,
                       file.path + " has the settings of an earlier revision, which this node " +
                           "ignores; see `parley plan`, or `parley config get`"};
    record = with_edited_paths(*record, file);
    record->file = file.document.settings;
  }
  const revision::NodeSettings edited =
      record ? with_edits(*record, file) : first_settings(stored, file, nodes);
  const revision::NodeSettings unedited = record ? with_edited_paths(*record, file) : edited;
  const bool takes_edits = !file.is_followed || !record;
  const auto offer = [&](const revision::SharedRevision& revision, const DocumentSummary& read) {
    choice.options.push_back(
        stored_option(revision, read, file, takes_edits ? edited : unedited, false));
    if (takes_edits && unedited != edited)
      choice.options.push_back(stored_option(revision, read, file, unedited, true));
  };
  const StartOption own{replaced_by_edit(stored.revision, file.document.content), edited, true};
  if (own.revision == stored.revision) {
    offer(stored.revision, stored.applied);
  } else {
    // A directory that knows of no history may have been made from a wrong file.
    if (const auto& other = stored.knows_cluster ? stored.kept : stored.fetched) {
      if (stored.knows_cluster && takes_edits && !file.has_errors) choice.options.push_back(own);
      offer(replaced_by_edit(stored.revision, other->content), *other);
    }
    choice.options.push_back(own);
  }
  for (const StartOption& option : choice.options) {
    // No file takes a node to another decision of its cluster, or leaves its settings behind one.
    PARLEY_ASSERT(option.revision->number == stored.revision->number);
    PARLEY_ASSERT(option.settings.has_followed(*option.revision));
    PARLEY_ASSERT(!option.refuses_edits || option.reason.has_value());
  }
  return choice;
}

revision::SharedRevision replaced_by_edit(const revision::SharedRevision& current,
                                          const std::string& content) {
  return current->is_first() ? revision::revision_zero(content) : current;
}

}  // namespace parley
