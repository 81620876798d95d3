// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/followed_plan.h"

#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/settings.h"

namespace parley::revision {
namespace {

using InstanceNames = std::vector<std::string>;

/// The first line of a document that keeps instances against the file.
std::string origin_comment(const FollowedFile& file) {
  const std::uint64_t content = fingerprint(encode_fields(file.files));
  return "# The followed file " + std::to_string(content) + ", and what it may not delete.\n";
}

bool is_table_of(const TomlValue& table, const std::string& name) {
  const TomlEntry* const entry = table.find("name");
  return entry != nullptr && entry->value.text == name;
}

/// Null unless the file defines an instance of this kind and name.
const TomlValue* instance_table(const TomlValue& tree, const char* kind, const std::string& name) {
  const TomlEntry* const tables = tree.find(kind);
  if (tables == nullptr) return nullptr;
  for (const TomlValue& table : tables->value.items) {
    if (is_table_of(table, name)) return &table;
  }
  return nullptr;
}

void put_instance_table(TomlValue& tree, const char* kind, const TomlValue& table) {
  auto tables = std::ranges::find(tree.entries, kind, &TomlEntry::key);
  if (tables == tree.entries.end())
    tables = tree.entries.insert(tables, {kind, {}, {.kind = TomlValue::Kind::Array}});
  std::vector<TomlValue>& items = tables->value.items;
  const std::string& name = table.find("name")->value.text;
  const auto same =
      std::ranges::find_if(items, [&](const TomlValue& each) { return is_table_of(each, name); });
  (same == items.end() ? items.emplace_back() : *same) = table;
}

/// An object that stays in the file is handed over, so it needs no permission.
InstanceNames deletable_names(const FollowedFile& file, const Revision& current) {
  const TomlValue tree = tree_of_file(file.files.text);
  InstanceNames names = file.deletes;
  for (const InstanceRecord& each : current.instances) {
    if (instance_table(tree, "object", each.name) == nullptr) names.push_back(each.name);
  }
  return names;
}

bool moves_to_memory(const ChangePlan& plan, const InstanceRecord& record) {
  return std::ranges::contains(plan.losses, record.name + " is no longer stored on disk");
}

bool loses_data(const ChangePlan& plan, const InstanceRecord& record) {
  return plan.next.instance(record.id) == nullptr || moves_to_memory(plan, record) ||
         std::ranges::any_of(plan.next.steps, [&](const PlanStep& step) {
           return step.kind == StepKind::Delete && step.instance == record.id;
         });
}

/// The file, with the current definitions of the instances that `plan` would harm without
/// permission. Nullopt if there are none.
std::optional<DocumentFiles> without_losses(const FollowedFile& file, const Revision& current,
                                            const ChangePlan& plan, InstanceNames& kept) {
  TomlValue tree = tree_of_file(file.files.text);
  DocumentFiles files{origin_comment(file), file.files.sources};
  for (const InstanceRecord& record : current.instances) {
    if (current.current(record.name) != &record || !loses_data(plan, record)) continue;
    if (std::ranges::contains(file.deletes, record.name)) continue;
    const DocumentFiles running = files_of(current.documents[record.document].content);
    const TomlValue running_tree = tree_of_file(running.text);
    for (const char* kind : {"object", "program", "dapp"}) {
      const TomlValue* const table = instance_table(running_tree, kind, record.name);
      // A DApp has no data of its own, so it may be replaced.
      if (table == nullptr ||
          (kind == std::string_view{"dapp"} && instance_table(tree, kind, record.name) != nullptr))
        continue;
      put_instance_table(tree, kind, *table);
      kept.push_back(record.name);
      const std::string definition = exact_text_of(*table);
      for (const auto& [path, source] : running.sources) {
        if (definition.contains(std::filesystem::path{path}.filename().native()) ||
            !files.sources.contains(path))
          files.sources[path] = source;
      }
    }
  }
  if (kept.empty()) return std::nullopt;
  for (const TomlEntry& entry : tree.entries)
    files.text += entry.key + " = " + exact_text_of(entry.value) + '\n';
  return files;
}

bool repeats_abandoned_change(const Revision& current, const Revision& next,
                              const FollowedFile& file) {
  const auto password = [](const Revision& revision) {
    return revision.applied ? revision.applied->password_verifier : "";
  };
  return !current.failure.empty() && is_made_of(current, file) &&
         password(current) == password(next);
}

}  // namespace

bool is_made_of(const Revision& revision, const FollowedFile& file) {
  const DocumentFiles applied = files_of(revision.documents.back().content);
  return (applied.text == file.files.text && applied.sources == file.files.sources) ||
         applied.text.starts_with(origin_comment(file));
}

ChangePlanner planner_for(std::shared_ptr<const FollowedFile> file, RevisionSource& source,
                          std::shared_ptr<InstanceNames> kept) {
  return [file = std::move(file), &source, kept = std::move(kept)](
             const Revision& current, const Survey& survey,
             const DocumentReader& read) -> Result<ChangePlan> {
    kept->clear();
    if (!file->problem.empty()) return Error{ErrorCode::Configuration, file->problem};
    InstanceNames without = file->without;
    (current.nodes_in(NodeStage::Joined) - survey.live).for_each([&](PrincipalId node) {
      without.push_back(current.nodes[node.value].name);
    });
    const auto base = base_of(file->files.text);
    if (!base) return base.error();
    const auto plan_files = [&](const DocumentFiles& files, const InstanceNames& deletes) {
      return source.planner_for(
          {.change = {.content = content_of(files), .deletes = deletes, .without = without},
           .password = file->password,
           .user = "parley run --follow",
           .base = is_made_of(current, *file) ? std::nullopt : *base})(current, survey, read);
    };
    Result<ChangePlan> plan = plan_files(file->files, file->deletes);
    // This plan only shows what would be lost, and is never submitted.
    Result<ChangePlan> unrestrained =
        plan || plan.error().code == ErrorCode::Unavailable
            ? plan
            : plan_files(file->files, deletable_names(*file, current));
    if (!unrestrained || !unrestrained->is_new) return unrestrained;
    if (const auto files = without_losses(*file, current, *unrestrained, *kept))
      plan = plan_files(*files, file->deletes);
    // An Oracle has no table that could be kept.
    for (const InstanceRecord& record : current.instances) {
      if (plan && moves_to_memory(*plan, record) &&
          !std::ranges::contains(file->deletes, record.name))
        return Error{ErrorCode::Configuration,
                     record.name + " would no longer be stored on disk; permit that with --delete"};
    }
    if (!plan || !repeats_abandoned_change(current, plan->next, *file)) return plan;
    return Error{ErrorCode::Configuration, "revision " + std::to_string(current.number) +
                                               " was abandoned: " + current.failure};
  };
}

}  // namespace parley::revision
