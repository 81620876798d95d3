// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/running_deployment.h"

#include <fmt/core.h>

#include "apps/assembly/make_tables.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/assembly/reload_rules.h"
#include "apps/control/code/code_record.h"
#include "apps/control/code/frozen_marker.h"
#include "apps/control/code/program_codes.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/greeter.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/os/log.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/cluster_join.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/settings_plan.h"
#include "apps/host/storage/local_record.h"
#include "apps/service/resp_settings.h"
#include "core/api/object.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

using revision::NodeSettings;
using revision::Revision;

std::string applied_text_of(const Revision& revision) {
  return revision::files_of(revision.documents.back().content).text;
}

/// A node reads an applied file with its own name, which would hide another one.
Status check_deployment_name(const Revision& next, const std::string& expected) {
  const auto name =
      revision::value_of_setting(revision::setting_in(applied_settings(next), "deployment.name"));
  if (!name || name->text == expected) return {};
  return Error{ErrorCode::Configuration, "expected a file of deployment '" + expected +
                                             "', found one of '" + name->text + "'"};
}

/// Repeating a command that has made the current revision is no conflict.
Status check_base(const revision::ApplyRequest& request, const Revision& current,
                  const std::vector<revision::PastRevision>& history) {
  if (!request.base || *request.base == current.number ||
      (*request.base + 1 == current.number &&
       request.change.content == current.documents.back().content))
    return {};
  std::string message = fmt::format(
      "nothing was changed, because the file is based on revision {}, and the cluster "
      "runs revision {}. Get its file with `parley config get`, and repeat your edit",
      *request.base, current.number);
  const auto base = std::ranges::find(history, *request.base, &revision::PastRevision::number);
  if (base != history.end()) {
    const std::vector<std::string> lines = revision::differences_between(
        revision::files_of(base->content), revision::files_of(current.documents.back().content));
    if (!lines.empty()) message += ". Changed since then:";
    for (const std::string& line : lines) message.append("\n  ").append(line);
  }
  return Error{ErrorCode::Configuration, message};
}

Result<RereadDeployment> as_reread(Result<OpenedDeployment> opened) {
  if (!opened) return opened.error();
  return RereadDeployment{std::move(opened->deployment), std::move(opened->catalogue),
                          std::move(opened->config_hash), std::move(opened->file_hash)};
}

PrincipalSet nodes_in(const Revision& revision, const std::vector<FilePath>& directories) {
  PrincipalSet nodes;
  for (const FilePath& directory : directories) {
    const std::optional<PrincipalId> node = revision.node(directory.filename());
    if (node && revision.nodes[node->value].stage == revision::NodeStage::Joined)
      nodes.insert(*node);
  }
  return nodes;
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

/// Null unless the object is an ADO. Only such a type has an '@' in its name.
std::unique_ptr<Object> initial_ado(const ObjectEntry* entry) {
  if (entry == nullptr || entry->plugins == nullptr ||
      entry->object.name.find('@') == std::string::npos)
    return nullptr;
  const ObjectFactory* const factory = entry->plugins->object(entry->object.name);
  return factory == nullptr ? nullptr : factory->create(entry->object.config);
}

/// No trial gives an ADO the running state. Each snapshot lists the shared variables, so the
/// initial one shows whether the successor can read it.
Status check_ado_handovers(const Revision& next, const Deployment& during) {
  for (const revision::PlanStep& step : next.steps) {
    if (step.kind != revision::StepKind::Handover) continue;
    const revision::InstanceRecord& record = *next.instance(step.instance);
    const auto source = initial_ado(during.object(record.predecessor));
    const auto successor = initial_ado(during.object(record.id));
    if (source == nullptr || successor == nullptr) continue;
    Bytes state;
    source->snapshot(state);
    if (successor->restore(state)) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("nothing was changed, because the new ADO cannot read the state of "
                             "object {0}: expected the same shared variables, with the same types "
                             "and order. Move the state with `parley objects export` and `parley "
                             "objects import`, or add --delete {0} to start empty",
                             record.name)};
  }
  return {};
}

}  // namespace

std::variant<OpenedDeployment, int> RunningDeployment::open_file(std::string* problems,
                                                                 std::string* warnings) {
  const Result<std::string> text = read_text_file(path(), limits::toml_size_max);
  cache_.clear();
  offered_ = running_;
  offered_.file_text = text ? *text : "";
  offered_.first = {offered_.file_text};
  OpenOptions options = running_.revision ? file_.revision_options() : file_.reload_options();
  options.problems = problems;
  options.warnings = warnings;
  options.reviews_settings = problems == nullptr;
  options.text = text ? &*text : nullptr;
  options.read_source = offered_.first.recorder(path());
  plugins_.pin_file(options, takes_new_versions_);
  auto opening = open_deployment(path(), options);
  if (OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening)) {
    record_file(offered_.first, *opened);
    if (running_.revision == nullptr) offered_.builds = opened->plugins;
  }
  return opening;
}

std::variant<OpenedDeployment, int> RunningDeployment::open(const std::vector<std::string>& nodes,
                                                            std::string* problems,
                                                            std::string* warnings) {
  if (const Deployment named = configured_directories(path()); !named.data_dir.empty()) {
    const auto stored = latest_revision(node_directories(named, nodes));
    plugins_.prepare_start(node_directories(named, nodes), stored ? *stored : nullptr);
  }
  auto opening = open_file(problems, warnings);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  const Deployment places = own == nullptr ? configured_directories(path()) : own->deployment;
  if (places.data_dir.empty() || places.principals.empty()) return opening;
  set_log_level(places.log_level);
  set_log_format(places.log_format);
  data_dir_ = places.data_dir;
  directories_ = node_directories(places, nodes);
  first_node_ = nodes.empty() ? places.principals.front().name : nodes.front();
  Result<std::optional<OpenedDeployment>> stored = open_stored_version(own, nodes);
  if (stored && !*stored) return opening;
  if (const Status status = stored ? finish_start(own, **stored, nodes) : stored.error(); !status) {
    if (problems == nullptr) return fail(status.error());
    *problems += status.error().message;
    return exit_code::of(status.error().code);
  }
  if (problems != nullptr && warnings != nullptr) *warnings += std::exchange(*problems, {});
  return std::move(**stored);
}

/// Nullopt if the nodes could not start with it, or if its code must not read their logs.
std::optional<ClusterRecord> RunningDeployment::record_to_start(
    const OpenedDeployment& opened, const std::vector<std::string>& nodes) const {
  const auto tables = opened.tables();
  const auto first = chosen_nodes(opened.deployment, {first_node_});
  if (!tables || !first || !chosen_nodes(opened.deployment, nodes)) return std::nullopt;
  const bool has_port = !opened.deployment.principals[first->front().value].resp.empty();
  if (has_port && !password_of(resp_of(opened.deployment))) return std::nullopt;
  const FilePath& directory = directories_.front();
  for (const ObjectEntry& object : opened.deployment.objects) {
    if (!is_marked_frozen(directory, object.storage_name()) &&
        !check_recorded_code(directory, **tables, object))
      return std::nullopt;
  }
  if (!ProgramCodes::check(directory, **tables, first->front(),
                           std::bind_front(&RunningDeployment::tables_of, this)))
    return std::nullopt;
  return cluster_record(**tables, first->front());
}

/// `own` is the opened file, or null if it has errors. Nullopt: the file is all there is to run.
Result<std::optional<OpenedDeployment>> RunningDeployment::open_stored_version(
    const OpenedDeployment* own, const std::vector<std::string>& nodes) {
  using Stored = std::optional<OpenedDeployment>;
  // A node that is being removed is no longer in the file.
  if (const auto listed = own == nullptr ? Error{} : chosen_nodes(own->deployment, nodes)) {
    PrincipalSet local;
    for (const PrincipalId node : *listed) local.insert(node);
    for (const PrincipalId node : *listed) {
      if (Status joined = join_cluster(file_, *own, node, local, joining_); !joined)
        return joined.error();
    }
  }
  const auto revision = revision_to_start(directories_);
  if (!revision) return revision.error();
  offered_.revision = *revision;
  plugins_.prepare_start(directories_, *revision);
  const OwnFile file{path()};
  std::optional<NodeSettings> record = first_node_settings(directories_);
  if (record && *revision != nullptr &&
      file.is_old_copy(*record, **revision, revision::read_history(directories_.front()))) {
    log_warning(first_node_, path().string() + " has the settings of an earlier revision, which " +
                                 "this node ignores; see `parley plan`, or `parley config get`");
    record = file.without_edits(*record, **revision);
  }
  std::vector<NodeSettings> choices{record ? file.with_edits(*record, revision->get())
                                           : file.first_record(revision->get(), nodes)};
  offered_.settings = choices.front();
  shared_settings_ = choices.front().values;
  if (record) choices.push_back(file.with_edited_paths(*record));
  if (record && follows_file_) choices.erase(choices.begin());
  Version version = offered_;
  if (*revision == nullptr) {
    const FilePath& directory = directories_.front();
    const bool proposes = own != nullptr && directory.is_directory() && !(follows_file_ && record);
    const auto kept =
        document_in_place_of(proposes ? record_to_start(*own, nodes) : std::nullopt, directory);
    if (!kept) return Stored{};
    version.first = revision::files_of(*kept);
    takes_new_versions_ = false;
  }
  for (const NodeSettings& choice : choices) {
    version.settings = *revision == nullptr ? choice : file.following(choice, **revision);
    Result<OpenedDeployment> opened = open_version(version);
    // What else keeps a revision from starting has a better message later.
    const bool is_last = *revision != nullptr && choice == choices.back();
    if (is_last && !opened) return opened.error();
    const auto fit = opened && !is_last ? record_to_start(*opened, nodes) : std::nullopt;
    if (!is_last && !(fit && check_directory(directories_.front(), *fit))) continue;
    has_refused_edits_ = !follows_file_ && choice != choices.front();
    offered_ = std::move(version);
    return Stored{std::move(*opened)};
  }
  return Stored{};
}

Status RunningDeployment::finish_start(const OpenedDeployment* own, const OpenedDeployment& opened,
                                       const std::vector<std::string>& nodes) {
  set_log_level(opened.deployment.log_level);
  set_log_format(opened.deployment.log_format);
  const Revision* const latest = offered_.revision.get();
  const std::string start = latest == nullptr
                                ? "starting with the nodes and instances of the last start"
                                : "starting from revision " + std::to_string(latest->number);
  const std::string text = latest == nullptr ? offered_.first.text : applied_text_of(*latest);
  if (has_refused_edits_ || own == nullptr) {
    log_warning(first_node_,
                fmt::format("{}, because {} has errors{}; see `parley config check`", start,
                            path().string(), has_refused_edits_ ? ", and without its edits" : ""));
  } else if (!revision::defines_same_cluster(offered_.file_text, text) ||
             (latest == nullptr && !follows_file_)) {
    log_warning(first_node_, start + ", whose nodes or instances differ from " + path().string() +
                                 "; see `parley plan`, or `parley config get`");
  }
  has_refused_edits_ = has_refused_edits_ || (own == nullptr && !follows_file_);
  if (latest == nullptr) return {};
  if (Status kept = reader(offered_.settings, latest).keep_plugins(*latest); !kept)
    log_warning(first_node_, kept.error().message);
  const auto started = chosen_nodes(opened.deployment, nodes);
  // The nodes of a process run one version, so each must have stored it.
  for (const PrincipalId node : started ? *started : std::vector<PrincipalId>{}) {
    const FilePath directory = local_file(data_dir_) / latest->nodes[node.value].name;
    if (std::ranges::count(directories_, directory) == 0) directories_.push_back(directory);
    const auto known = latest_revision({directory});
    if (known && *known != nullptr && (*known)->version >= latest->version) continue;
    const Status raised = revision::write_revision_file(directory, {encode_revision(*latest)});
    if (!raised) return raised;
  }
  return {};
}

RevisionReader RunningDeployment::reader(const NodeSettings& settings, const Revision* revision) {
  return {file_,
          revision == nullptr || !started_with_
              ? settings.values
              : settings_to_run(settings.values, *started_with_, applied_settings(*revision)),
          plugins_.builds(takes_new_versions_), cache_};
}

Result<OpenedDeployment> RunningDeployment::open_version(Version& version, bool has_latest_code) {
  const Revision* const revision = version.revision.get();
  RevisionReader documents = reader(version.settings, revision);
  OpenOptions options = file_.reload_options();
  plugins_.pin_file(options, takes_new_versions_);
  // A node that was down has not tried the builds of the revision that it has fetched.
  if (revision != nullptr && tables_ == nullptr) {
    if (const auto tried = documents.read(revision->documents.back(), true); !tried)
      return tried.error();
  }
  Result<OpenedDeployment> opened =
      revision == nullptr
          ? documents.open(version.first, options)
          : documents.open(*revision,
                           has_latest_code ? PrincipalSet{} : nodes_in(*revision, directories_));
  if (!opened) return opened;
  if (revision == nullptr) record_file(version.first, *opened);
  opened->deployment.founding =
      std::max(opened->deployment.founding, revision::founding_in(version.file_text));
  version.builds = opened->plugins;
  version.object_builds = builds_of_objects(opened->deployment, *opened->catalogue);
  // Nodes that run the same settings report the same hash, although their files may be outdated.
  const bool runs_applied =
      revision != nullptr && local_facts_of(version.settings, {}, revision).own_settings.empty();
  const std::string text = runs_applied                           ? applied_text_of(*revision)
                           : follows_file_ && revision == nullptr ? version.first.text
                                                                  : version.file_text;
  opened->config_hash = config_hash_of(text);
  opened->file_hash = file_hash_of(text);
  return opened;
}

Status RunningDeployment::keep_running_document() {
  const Revision* const revision = running_.revision.get();
  for (const FilePath& directory : directories_) {
    if (!directory.is_directory()) continue;
    Status kept = revision::write_node_settings(directory, running_.settings);
    if (kept && revision == nullptr) kept = keep_document(directory, content_of(running_.first));
    if (kept && revision != nullptr && first_) kept = revision::add_to_history(directory, *first_);
    if (kept && revision != nullptr)
      kept = add_to_history(directory, past_revision_of(*revision, running_.builds));
    if (!kept) log_warning(first_node_, kept.error().message);
  }
  return plugins_.keep_running();
}

Result<RereadDeployment> RunningDeployment::reread() {
  std::string problems;
  auto opening = open_file(&problems, nullptr);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  const Revision* const current = running_.revision.get();
  const std::string& text = offered_.file_text;
  const OwnFile file{path()};
  // An outdated file may name sources that are gone, which must not hold up a new certificate.
  const bool is_untouched = current != nullptr && text == running_.file_text && !has_refused_edits_;
  if (own == nullptr && !follows_file_ && !is_untouched)
    return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
  if (!follows_file_ && current != nullptr &&
      !revision::defines_same_cluster(text, applied_text_of(*current)) &&
      !revision::defines_same_cluster(text, running_.file_text)) {
    return Error{ErrorCode::Configuration,
                 "the nodes, groups or instances of the file differ from revision " +
                     std::to_string(current->number) + "; change them with `parley apply`"};
  }
  offered_.settings = follows_file_ ? file.with_edited_paths(running_.settings)
                                    : file.with_edits(running_.settings, current);
  if (follows_file_) offered_.first = running_.first;
  const bool runs_file = current == nullptr && !follows_file_;
  Result<RereadDeployment> read = as_reread(runs_file ? std::move(*own) : open_version(offered_));
  if (!read) return read;
  if (Status kept = plugins_.keep(offered_.builds); !kept) return kept.error();
  if (!follows_file_) {
    read->config_hash = config_hash_of(text);
    read->file_hash = file_hash_of(text);
  }
  read->has_edits = offered_.settings.values != running_.settings.values ||
                    (runs_file && text != running_.file_text);
  return read;
}

void RunningDeployment::on_applied(std::shared_ptr<const Tables> tables) {
  if (tables_ != nullptr && running_.revision == nullptr) first_ = history().front();
  running_ = offered_;
  tables_ = std::move(tables);
  file_.on_applied(*tables_);
  plugins_.on_running(tables_, running_.revision, running_.builds);
  if (!started_with_) started_with_ = running_.settings.values;
  revision::LocalFacts facts =
      local_facts_of(running_.settings, *started_with_, running_.revision.get());
  facts.plugins = running_.builds;
  facts.unapplied_plugins = plugins_.poll_unapplied();
  // A running object keeps its plugins.
  facts.has_outdated_objects =
      running_.revision != nullptr &&
      running_.object_builds != builds_of_objects(tables_->deployment, *tables_->catalogue);
  const std::lock_guard changing{facts_mutex_};
  facts_ = std::move(facts);
  shared_settings_ = running_.settings.values;
}

void RunningDeployment::poll_plugins() {
  std::vector<std::string> unapplied = plugins_.poll_unapplied();
  const std::lock_guard changing{facts_mutex_};
  facts_.unapplied_plugins = std::move(unapplied);
}

Result<std::shared_ptr<const Tables>> RunningDeployment::tables_of(
    const revision::Document& document) const {
  struct Owner {
    revision::Contents contents;
    std::shared_ptr<const Tables> tables{};
  };
  std::unique_lock reading{facts_mutex_};
  const revision::SettingValues settings = shared_settings_;
  reading.unlock();
  ReloadableDeployment file = file_.unloaded_copy();
  RevisionReader::Cache cache;
  Result<revision::Contents> contents =
      RevisionReader{file, settings, {KeptPlugins{directories_}}, cache}.read(document);
  if (!contents) return contents.error();
  const auto owner = std::make_shared<Owner>(Owner{std::move(*contents)});
  const auto tables = make_tables(owner->contents.deployment, *owner->contents.catalogue, &sha256);
  if (!tables) return tables.error();
  owner->tables = *tables;
  return std::shared_ptr<const Tables>{owner, owner->tables.get()};
}

revision::LocalFacts RunningDeployment::local_facts() const {
  const std::lock_guard reading{facts_mutex_};
  return facts_;
}

std::vector<revision::PastRevision> RunningDeployment::history() const {
  if (running_.revision == nullptr)
    return {{.content = content_of(running_.first), .plugins = running_.builds}};
  std::map<std::uint64_t, revision::PastRevision> by_number;
  for (const FilePath& directory : directories_) {
    for (revision::PastRevision& past : revision::read_history(directory))
      by_number.emplace(past.number, past);
  }
  std::vector<revision::PastRevision> history;
  for (auto& [number, past] : by_number) {
    if (number < running_.revision->number) history.push_back(std::move(past));
  }
  history.push_back(past_revision_of(*running_.revision, running_.builds));
  return history;
}

NodeSettings RunningDeployment::settings_under(const Revision& revision) const {
  if (revision.number == 0) return running_.settings;
  return OwnFile{path()}.following(running_.settings, revision);
}

Result<Revision> RunningDeployment::first_revision() {
  Revision first = revision::first_revision(tables_->deployment, content_of(running_.first));
  first.origin_digest = instances_digest(*tables_);
  first.documents.back().plugins = revision::pins_of_earlier_release(running_.builds);
  // The file may have dropped an instance whose data the directories still hold.
  for (const auto& [name, id] : stored_numbering(tables_->deployment).instances) {
    first.reserved_through = std::max(first.reserved_through, id);
  }
  return first;
}

Result<RereadDeployment> RunningDeployment::deployment_for(revision::SharedRevision next,
                                                           bool check_only) {
  const revision::SharedRevision& current = running_.revision;
  if (current != nullptr && !check_only && current->version > next->version) next = current;
  offered_ = {next, running_.first, settings_under(*next), running_.file_text};
  if (current == nullptr || next->number > current->number) {
    cache_.clear();
    if (const OwnFile file{path()};
        revision::defines_same_cluster(file.text(), applied_text_of(*next)))
      offered_.file_text = file.text();
    RevisionReader documents = reader(offered_.settings, next.get());
    if (const auto tried = documents.read(next->documents.back(), true); !tried)
      return tried.error();
    if (Status kept = documents.keep_plugins(*next); !kept) return kept.error();
  }
  return as_reread(open_version(offered_, check_only));
}

Result<revision::ChangePlan> RunningDeployment::plan(const revision::SharedRevision& current,
                                                     const Planning& planning, bool will_apply) {
  if (current == nullptr && running_.revision != nullptr) {
    return Error{ErrorCode::Unavailable, "the cluster has changed meanwhile; repeat the command"};
  }
  cache_.clear();
  const Result<Revision> from = current == nullptr ? first_revision() : *current;
  if (!from) return from.error();
  RevisionReader documents = reader(settings_under(*from), current.get());
  Result<revision::ChangePlan> made =
      planning(*from, [&](const revision::Document& each) { return documents.read(each); });
  if (!made) return made;
  if (made->next.number == from->number) return made;
  if (Status fits = check_plan(*from, *made, will_apply); !fits) return fits.error();
  return made;
}

revision::ChangePlanner RunningDeployment::planner_for(revision::ApplyRequest request) {
  return
      [this, request = std::move(request)](const Revision& current, const revision::Survey& survey,
                                           const revision::DocumentReader& /*read*/) {
        return plan_file(request, current, survey);
      };
}

Result<revision::ChangePlan> RunningDeployment::plan_file(const revision::ApplyRequest& request,
                                                          const Revision& current,
                                                          const revision::Survey& survey) {
  if (request.base) {
    if (Status based = check_base(request, current, history()); !based) return based.error();
  }
  const OwnFile file{path()};
  const NodeSettings settings = settings_under(current);
  SettingsPlan change{current, request, survey, settings};
  if (Status prepared = change.prepare(file); !prepared) return prepared.error();
  const Revision proposed{.number = current.number + 1,
                          .documents = {{request.change.content}},
                          .applied = change.applied()};
  RevisionReader running = reader(settings, &current);
  RevisionReader wanted = reader(file.following(settings, proposed), &proposed);
  const revision::DocumentReader read = [&](const revision::Document& document) {
    // A document that the cluster runs has its numbers, and is read with the settings that run.
    const bool is_running =
        std::ranges::any_of(current.documents, [&](const revision::Document& each) {
          return each.content == document.content && each.instances == document.instances;
        });
    return (is_running ? running : wanted).read(document);
  };
  revision::ChangeRequest asked = request.change;
  asked.changes_settings = change.needs_revision();
  for (const revision::PastRevision& past : request.restores ? history() : decltype(history()){}) {
    if (past.number != request.restores || !past.plugins) continue;
    asked.plugins = *past.plugins;
    asked.plugins[revision::all_pinned];
  }
  Result<revision::ChangePlan> made = plan_change(current, asked, survey, read);
  if (!made) return made;
  if (made->next.number > current.number) made->next.applied = change.applied();
  change.describe(*made);
  return made;
}

/// Checks the last version too, because a change that cannot end must not begin.
Status RunningDeployment::check_plan(const Revision& current, revision::ChangePlan& plan,
                                     bool will_apply) {
  if (Status same = check_deployment_name(plan.next, tables_->deployment.name); !same) return same;
  Revision last = plan.next;
  while (last.step() != nullptr) last = after_step(last);
  RevisionReader next = reader(settings_under(plan.next), &plan.next);
  const Result<OpenedDeployment> before = reader(settings_under(current), &current).open(current);
  const Result<OpenedDeployment> during = next.open(plan.next);
  const Result<OpenedDeployment> after = next.open(last);
  for (const Result<OpenedDeployment>* each : {&before, &during, &after}) {
    if (!*each) return each->error();
  }
  // A node that has never joined may get other addresses, which corrects a mistyped one.
  const PrincipalSet nodes = current.nodes_in(revision::NodeStage::Joined) - plan.next.excused;
  if (Status fits = check_transition(*before, *during, nodes); !fits) return fits;
  if (plan.next.rollout) {
    const Result<OpenedDeployment> behind = next.open(plan.next, nodes);
    if (Status fits = behind ? check_transition(*behind, *during, nodes) : behind.error(); !fits)
      return fits;
  }
  if (Status fits = check_transition(*during, *after, nodes); !fits) return fits;
  if (Status fits = check_ado_handovers(plan.next, during->deployment); !fits) return fits;
  return will_apply && has_all_nodes_here(plan.next, data_dir_) ? make_missing_keys(*during)
                                                                : Status{};
}

}  // namespace parley
