// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/running_deployment.h"

#include <fmt/core.h>

#include "apps/assembly/reload_rules.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/greeter.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/deployment/toml_tree.h"
#include "apps/host/os/log.h"
#include "apps/host/startup/cluster_join.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/storage/local_record.h"

namespace parley {
namespace {

using revision::Revision;

revision::DocumentFiles files_of(const revision::Document& document) {
  return revision::decode_fields<revision::DocumentFiles>(view_of(document.content))
      .value_or(revision::DocumentFiles{});
}

std::string applied_text_of(const revision::Document& document) {
  return files_of(document).text;
}

/// A node reads an applied file with its own [deployment] table, which would hide another name.
Status check_deployment_name(const revision::Document& applied, const std::string& expected) {
  Diagnostics ignored;
  const TomlValue tree = parse_toml(applied_text_of(applied), ignored).value_or(TomlValue{});
  const TomlEntry* const table = tree.find("deployment");
  const TomlEntry* const name = table == nullptr ? nullptr : table->value.find("name");
  if (name == nullptr || name->value.text == expected) return {};
  return Error{ErrorCode::Configuration, "expected a file of deployment '" + expected +
                                             "', found one of '" + name->value.text + "'"};
}

Result<RereadDeployment> as_reread(Result<OpenedDeployment> opened) {
  if (!opened) return opened.error();
  return RereadDeployment{std::move(opened->deployment), std::move(opened->catalogue),
                          std::move(opened->config_hash)};
}

/// Whether no other machine has to agree to new keys.
bool has_all_nodes_here(const Revision& revision, const std::filesystem::path& data_dir) {
  const PrincipalSet nodes = revision.nodes_in(revision::NodeStage::Joined) - revision.excused;
  return std::ranges::all_of(nodes.members(), [&](PrincipalId node) {
    std::error_code ignored;
    return std::filesystem::is_directory(data_dir / revision.nodes[node.value].name, ignored);
  });
}

Status check_transition(const OpenedDeployment& from, const OpenedDeployment& to,
                        const PrincipalSet& nodes) {
  const auto before = from.tables();
  const auto after = to.tables();
  if (!before || !after) return before ? after.error() : before.error();
  for (const PrincipalId node : nodes.members()) {
    if (Status fits = check_adoption(**before, **after, node); !fits) return fits;
  }
  return {};
}

}  // namespace

std::variant<OpenedDeployment, int> RunningDeployment::open_file(std::string* problems,
                                                                 std::string* warnings) {
  const Result<std::string> text = read_text_file(path(), limits::toml_size_max);
  cache_.clear();
  offered_ = {.own = {text ? *text : ""}, .revision = running_.revision};
  OpenOptions options = running_.revision ? file_.revision_options() : file_.reload_options();
  options.problems = problems;
  options.warnings = warnings;
  options.reviews_settings = problems == nullptr;
  options.text = text ? &*text : nullptr;
  options.read_source = offered_.own.recorder(path());
  return open_deployment(path(), options);
}

std::variant<OpenedDeployment, int> RunningDeployment::open(const std::vector<std::string>& nodes,
                                                            std::string* problems,
                                                            std::string* warnings) {
  auto opening = open_file(problems, warnings);
  if (std::holds_alternative<int>(opening)) {
    std::optional<OpenedDeployment> applied = open_despite_errors(nodes);
    if (!applied) return opening;
    if (problems != nullptr && warnings != nullptr) *warnings += std::exchange(*problems, {});
    opening = *std::move(applied);
  }
  OpenedDeployment* const own = &std::get<OpenedDeployment>(opening);
  set_log_level(own->deployment.log_level);
  set_log_format(own->deployment.log_format);
  data_dir_ = own->deployment.data_dir;
  directories_ = node_directories(own->deployment, nodes);
  first_node_ = nodes.empty() ? own->deployment.principals.front().name : nodes.front();
  Result<OpenedDeployment> opened = open_revision(std::move(*own), nodes);
  if (opened) return std::move(*opened);
  if (problems == nullptr) return fail(opened.error());
  *problems += opened.error().message;
  return exit_code::of(opened.error().code);
}

/// The revision has its own nodes, instances and sources, so errors in those of the file do not
/// count.
std::optional<OpenedDeployment> RunningDeployment::open_despite_errors(
    const std::vector<std::string>& nodes) {
  const Deployment places = configured_directories(path());
  if (places.data_dir.empty()) return std::nullopt;
  const auto stored = latest_revision(node_directories(places, nodes));
  if (!stored || *stored == nullptr) return std::nullopt;
  data_dir_ = places.data_dir;
  Result<OpenedDeployment> opened = reader(offered_.own.text).open(**stored);
  if (!opened) return std::nullopt;
  log_warning("parley",
              fmt::format("starting from revision {}, which the errors of {} do not affect",
                          (*stored)->number, path().string()));
  return std::move(*opened);
}

std::optional<OpenedDeployment> RunningDeployment::open_kept_document(
    const OpenedDeployment& own, const std::vector<std::string>& nodes) {
  const FilePath& directory = directories_.front();
  if (!directory.is_directory()) return std::nullopt;
  const auto record_under = [&](const OpenedDeployment& opened) -> std::optional<ClusterRecord> {
    const auto tables = opened.tables();
    const auto first = chosen_nodes(opened.deployment, {first_node_});
    if (!tables || !first || !chosen_nodes(opened.deployment, nodes)) return std::nullopt;
    return cluster_record(**tables, first->front());
  };
  const std::optional<ClusterRecord> of_file = record_under(own);
  const auto content = of_file ? document_in_place_of(*of_file, directory) : std::nullopt;
  auto kept =
      content ? revision::decode_fields<revision::DocumentFiles>(view_of(*content)) : std::nullopt;
  if (!kept || revision::defines_same_cluster(kept->text, offered_.own.text)) return std::nullopt;
  for (const bool own_rules : {true, false}) {
    const auto tree = revision::with_own_settings(kept->text, offered_.own.text, own_rules);
    const revision::DocumentFiles merged{revision::file_text_of(tree.value_or(TomlValue{})),
                                         kept->sources};
    std::string problems;
    OpenOptions options = file_.reload_options();
    options.problems = &problems;
    options.text = &merged.text;
    options.read_source = merged.player(path());
    auto opening = open_deployment(path(), options);
    OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening);
    const auto record = opened == nullptr ? std::nullopt : record_under(*opened);
    if (!record || !check_directory(directory, *record)) continue;
    offered_.own = merged;
    log_warning(first_node_,
                "starting with the nodes and instances of the last start, because those of " +
                    path().string() + " do not fit the data; `parley apply` makes that change");
    return std::move(*opened);
  }
  return std::nullopt;
}

void RunningDeployment::keep_running_document() const {
  if (running_.revision != nullptr) return;
  const std::string content{text_of(revision::encode_fields(running_.own))};
  for (const FilePath& directory : directories_) {
    const Status kept = directory.is_directory() ? keep_document(directory, content) : Status{};
    if (!kept) log_warning(first_node_, kept.error().message);
  }
}

Result<OpenedDeployment> RunningDeployment::open_revision(OpenedDeployment own,
                                                          const std::vector<std::string>& nodes) {
  // A node that is being removed is no longer in the file.
  if (const auto listed = chosen_nodes(own.deployment, nodes)) {
    PrincipalSet local;
    for (const PrincipalId node : *listed) local.insert(node);
    for (const PrincipalId node : *listed) {
      if (Status joined = join_cluster(file_, own, node, local, joining_); !joined)
        return joined.error();
    }
  }
  const auto stored = revision_to_start(node_directories(own.deployment, nodes));
  if (!stored) return stored.error();
  if (*stored == nullptr) return open_kept_document(own, nodes).value_or(std::move(own));
  offered_.revision = *stored;
  const Revision& latest = **stored;
  if (!revision::defines_same_cluster(offered_.own.text,
                                      applied_text_of(latest.documents.back()))) {
    log_warning(first_node_, "starting from revision " + std::to_string(latest.number) +
                                 ", whose nodes or instances differ from " + path().string() +
                                 "; see `parley plan`");
  }
  RevisionReader documents = reader(offered_.own.text);
  Result<OpenedDeployment> opened = documents.open(latest);
  if (!opened) return opened;
  if (Status kept = keep_plugins(documents, latest); !kept)
    log_warning(first_node_, kept.error().message);
  const auto& applied = latest.documents.back().plugins;
  for (const auto& [key, version] : documents.contents_of(own.deployment, *own.catalogue).plugins) {
    if (!applied.contains(key) || applied.at(key) == version) continue;
    log_warning(first_node_,
                fmt::format("{} keeps version {} until `parley apply` upgrades it to {}", key,
                            applied.at(key), version));
  }
  const auto started = chosen_nodes(opened->deployment, nodes);
  // The nodes of a process run one version, so each must have stored it.
  for (const PrincipalId node : started ? *started : std::vector<PrincipalId>{}) {
    const FilePath directory = local_file(data_dir_) / latest.nodes[node.value].name;
    const auto known = latest_revision({directory});
    if (known && *known != nullptr && (*known)->version >= latest.version) continue;
    const Status raised = revision::write_revision_file(directory, {encode_revision(latest)});
    if (!raised) return raised.error();
  }
  return opened;
}

Result<RereadDeployment> RunningDeployment::reread() {
  std::string problems;
  auto opening = open_file(&problems, nullptr);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  if (own == nullptr) {
    return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
  }
  if (running_.revision == nullptr) return as_reread(std::move(*own));
  const Revision& current = *running_.revision;
  const std::string& text = offered_.own.text;
  if (!revision::defines_same_cluster(text, applied_text_of(current.documents.back())) &&
      !revision::defines_same_cluster(text, running_.own.text)) {
    return Error{ErrorCode::Configuration,
                 "the nodes, groups or instances of the file differ from revision " +
                     std::to_string(current.number) + "; change them with `parley apply`"};
  }
  return as_reread(reader(text).open(current));
}

void RunningDeployment::on_applied(std::shared_ptr<const Tables> tables) {
  running_ = offered_;
  tables_ = std::move(tables);
  file_.on_applied(*tables_);
  if (running_.revision != nullptr) reader({}).drop_plugins(*running_.revision, first_node_);
}

/// A node whose file has been updated to a new revision takes that file's settings with it.
std::string RunningDeployment::own_text_for(const revision::Document& applied) const {
  const Result<std::string> text = read_text_file(path(), limits::toml_size_max);
  const bool is_updated = text && revision::defines_same_cluster(*text, applied_text_of(applied));
  return is_updated ? *text : running_.own.text;
}

Status RunningDeployment::keep_plugins(RevisionReader& from, const Revision& revision) const {
  for (const revision::Document& document : revision.documents) {
    if (document.plugins.empty()) continue;
    const Result<revision::Contents> contents = from.read(document);
    if (!contents) return contents.error();
    if (Status kept = from.keep_plugins(*contents, first_node_); !kept) return kept;
  }
  return {};
}

/// Also keeps the running plugins, whose files may have been overwritten already.
Result<Revision> RunningDeployment::first_revision() {
  const RevisionReader plugins = reader({});
  const revision::Contents contents = plugins.contents_of(tables_->deployment, *tables_->catalogue);
  if (Status kept = plugins.keep_plugins(contents, first_node_); !kept) return kept.error();
  Revision first = revision::first_revision(
      tables_->deployment, std::string{text_of(revision::encode_fields(running_.own))});
  first.origin_digest = instances_digest(*tables_);
  first.documents.back().plugins = contents.plugins;
  // The file may have dropped an instance whose data the directories still hold.
  for (const auto& [name, id] : stored_numbering(tables_->deployment).instances) {
    first.reserved_through = std::max(first.reserved_through, id);
  }
  return first;
}

Result<RereadDeployment> RunningDeployment::deployment_for(revision::SharedRevision next,
                                                           bool check_only) {
  const revision::SharedRevision& current = running_.revision;
  if (current == nullptr) {
    if (const Result<Revision> first = first_revision(); !first) return first.error();
  } else if (!check_only && current->version > next->version) {
    next = current;
  }
  const bool is_new = current == nullptr || next->number > current->number;
  if (is_new) cache_.clear();
  offered_ = {.own = {is_new ? own_text_for(next->documents.back()) : running_.own.text},
              .revision = next};
  RevisionReader documents = reader(offered_.own.text);
  if (Status kept = is_new ? keep_plugins(documents, *next) : Status{}; !kept) return kept.error();
  return as_reread(documents.open(*next));
}

Result<revision::ChangePlan> RunningDeployment::plan(const revision::SharedRevision& current,
                                                     const Planning& planning, bool will_apply) {
  if (current == nullptr && running_.revision != nullptr) {
    return Error{ErrorCode::Unavailable, "the cluster has changed meanwhile; repeat the command"};
  }
  cache_.clear();
  const Result<Revision> from = current == nullptr ? first_revision() : *current;
  if (!from) return from.error();
  const revision::DocumentReader read_document = [&](const revision::Document& document) {
    // A document that the cluster runs has its numbers, and is read with the settings that run.
    const bool is_running =
        std::ranges::any_of(from->documents, [&](const revision::Document& each) {
          return each.content == document.content && each.instances == document.instances;
        });
    return reader(is_running ? running_.own.text : own_text_for(document)).read(document);
  };
  Result<revision::ChangePlan> made = planning(*from, read_document);
  if (!made) return made;
  const std::string text = applied_text_of(made->next.documents.back());
  if (own_text_for(made->next.documents.back()) != text) {
    made->warnings.push_back("the node runs from another file, " + path().string() +
                             ", and keeps its addresses, paths, limits and rules");
  } else if (!made->is_new && from->step() == nullptr && running_.own.text != text) {
    // The file arrived after its revision, or a reload has replaced its settings. The planner
    // repeats a revision that is incomplete.
    Revision incomplete = *from;
    incomplete.failure = "the node runs other settings";
    if (auto repeated = planning(incomplete, read_document)) made = std::move(repeated);
  }
  warn_of_rebuilt_plugins(*made);
  made->edits = revision::differences_between(files_of(from->documents.back()),
                                              files_of(made->next.documents.back()));
  if (made->next.number == from->number) return made;
  if (Status fits = check_plan(*from, *made, will_apply); !fits) return fits.error();
  return made;
}

void RunningDeployment::warn_of_rebuilt_plugins(revision::ChangePlan& plan) {
  const revision::Document& applied = plan.next.documents.back();
  if (applied.plugins.empty()) return;
  const Result<revision::Contents> wanted = reader(own_text_for(applied)).read(applied);
  for (const ObjectEntry& object : tables_->deployment.objects) {
    const revision::InstanceRecord* const record = plan.next.instance(object.instance);
    if (!wanted || record == nullptr || record->document + 1 != plan.next.documents.size())
      continue;
    const Plugin* const found = wanted->catalogue->find(PARLEY_KIND_OBJECT, object.object.name);
    if (found == nullptr || !file_.is_users(*found) ||
        found->factory.get() == tables_->plugins_of(object).object(object.object.name))
      continue;
    plan.warnings.push_back(object.name +
                            " keeps its running code, although the file of its plugin has changed; "
                            "an upgrade needs a new version number");
  }
}

/// Checks the last version too, because a change that cannot end must not begin.
Status RunningDeployment::check_plan(const Revision& current, revision::ChangePlan& plan,
                                     bool will_apply) {
  const revision::Document& applied = plan.next.documents.back();
  const std::string own_text = own_text_for(applied);
  if (Status same = check_deployment_name(applied, tables_->deployment.name); !same) return same;
  Revision last = plan.next;
  while (last.step() != nullptr) last = after_step(last);
  const Result<OpenedDeployment> before = reader(running_.own.text).open(current);
  const Result<OpenedDeployment> during = reader(own_text).open(plan.next);
  const Result<OpenedDeployment> after = reader(own_text).open(last);
  for (const Result<OpenedDeployment>* each : {&before, &during, &after}) {
    if (!*each) return each->error();
  }
  // A node that has never joined may get other addresses, which corrects a mistyped one.
  const PrincipalSet nodes = current.nodes_in(revision::NodeStage::Joined) - plan.next.excused;
  if (Status fits = check_transition(*before, *during, nodes); !fits) return fits;
  if (Status fits = check_transition(*during, *after, nodes); !fits) return fits;
  return will_apply && has_all_nodes_here(plan.next, data_dir_) ? make_missing_keys(*during)
                                                                : Status{};
}

}  // namespace parley
