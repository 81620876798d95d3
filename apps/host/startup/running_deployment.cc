// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/running_deployment.h"

#include <fmt/format.h>

#include "apps/assembly/make_tables.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/proof_review.h"
#include "apps/control/revision/review_steps.h"
#include "apps/control/start/earlier_call_limit.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/delivered_keys.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/node/host_log.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/ado_handovers.h"
#include "apps/host/startup/change_checks.h"
#include "apps/host/startup/cluster_join.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/settings_plan.h"
#include "apps/host/storage/local_record.h"
#include "apps/service/resp_settings.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

using revision::NodeSettings;
using revision::Revision;

std::string applied_text_of(const Revision& revision) {
  return revision::files_of(revision.documents.back().content).text;
}

Result<RereadDeployment> as_reread(Result<OpenedDeployment> opened) {
  if (!opened) return opened.error();
  return RereadDeployment{std::move(opened->deployment), std::move(opened->catalogue),
                          std::move(opened->digests)};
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

}  // namespace

std::variant<OpenedDeployment, int> RunningDeployment::open_file(std::string* problems,
                                                                 std::string* warnings) {
  const Result<std::string> text = read_text_file(path(), limits::toml_size_max);
  cache_.clear();
  offered_ = running_;
  offered_.file_text = text ? *text : "";
  revision::DocumentFiles files{offered_.file_text};
  OpenOptions options =
      running_.revision->is_first() ? file_.reload_options() : file_.revision_options();
  options.problems = problems;
  options.warnings = warnings;
  options.reviews_settings = problems == nullptr;
  options.text = text ? &*text : nullptr;
  options.read_source = files.recorder(path(), examples_.reader(path()));
  plugins_.pin_file(options, true);
  auto opening = open_deployment(path(), options);
  offered_.revision = replaced_by_edit(running_.revision, content_of(files));
  if (OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening)) {
    record_file(files, *opened);
    offered_.builds = opened->plugins;
  }
  return opening;
}

/// A faulty file must not keep a node down that has a build to run.
void RunningDeployment::try_rebuilt_plugins() {
  std::string builds;
  for (const auto& [key, build] : plugins_.rebuilt())
    builds +=
        (builds.empty() ? "" : ", ") + key + ' ' + revision::PluginPin::parse(build).describe();
  if (builds.empty()) return;
  std::string problems;
  std::string warnings;
  if (std::holds_alternative<OpenedDeployment>(open_file(&problems, &warnings)))
    return log_info("plugins", "starting with the installed file of " + builds);
  plugins_.decline_rebuilt();
  log_warning("plugins", "not starting with the installed file of " + builds + ": " +
                             problems.substr(0, problems.find_last_not_of('\n') + 1));
}

std::variant<OpenedDeployment, int> RunningDeployment::open(const std::vector<std::string>& nodes,
                                                            std::string* problems,
                                                            std::string* warnings) {
  if (const Deployment named = configured_directories(path()); !named.data_dir.empty()) {
    const auto stored = latest_revision(node_directories(named, nodes));
    plugins_.prepare_start(node_directories(named, nodes),
                           stored ? std::make_shared<const Revision>(*stored) : running_.revision);
    examples_ = revision::ExampleVersions::last_run_in(node_directories(named, nodes));
    try_rebuilt_plugins();
  }
  auto opening = open_file(problems, warnings);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  const Deployment places = own == nullptr ? configured_directories(path()) : own->deployment;
  if (places.data_dir.empty() || places.principals.empty()) return opening;
  set_log_level(places.log_level);
  set_log_format(places.log_format);
  data_dir_ = places.data_dir;
  directories_ = node_directories(places, nodes);
  nodes_ = nodes;
  first_node_ = nodes.empty() ? places.principals.front().name : nodes.front();
  Result<std::optional<OpenedDeployment>> stored = open_chosen(own, nodes);
  if (stored && keeps_earlier_call_limit(offered_.settings))
    log_info(first_node_, earlier_call_limit_notice());
  keep_call_limit(offered_.settings, own);
  if (stored && !*stored) return opening;
  if (const Status status = stored ? store_started(**stored, nodes) : stored.error(); !status) {
    if (problems == nullptr) return fail(status.error());
    *problems += status.error().message;
    return exit_code::of(status.error().code);
  }
  if (problems != nullptr && warnings != nullptr) *warnings += std::exchange(*problems, {});
  return std::move(**stored);
}

Result<OpenedDeployment> RunningDeployment::open_last_run(const std::vector<std::string>& nodes) {
  PARLEY_ASSERT(tables_ == nullptr && !nodes.empty());
  const Deployment places = configured_directories(path());
  data_dir_ = places.data_dir;
  directories_ = node_directories(places, nodes);
  nodes_ = nodes;
  const Result<Revision> latest = latest_revision(directories_);
  if (!latest) return latest.error();
  // Without a history, a start ignores the kept document. A plan begins from it in any case.
  StoredStart stored{.revision = std::make_shared<const Revision>(*latest),
                     .applied = summary_of(latest->documents.back().content),
                     .settings = first_node_settings(directories_),
                     .knows_cluster = follows_file_ || knows_cluster(directories_.front())};
  if (const auto kept = kept_document(directories_.front()).find()) stored.kept = summary_of(*kept);
  plugins_.prepare_start(directories_, stored.revision);
  const OwnFile own{path()};
  FileProposal file = own.proposal(stored.settings.value_or(NodeSettings{}), *latest);
  file.is_followed = follows_file_;
  const StartChoice choice = choose_start(stored, file, nodes);
  for (const StartOption& option : choice.options) {
    if (option.is_own_file) continue;
    offered_ = {option.revision, option.settings, own.text()};
    return open_version(offered_);
  }
  return Error{ErrorCode::Unavailable, directories_.front().string() + " holds no earlier file"};
}

/// Nodes without data open the file again if their peers run an earlier version of an example.
/// Returns whether the peers keep the limit of earlier_call_limit.h.
Result<bool> RunningDeployment::join_peers(OpenedDeployment& own,
                                           const std::vector<std::string>& nodes) {
  const auto listed = chosen_nodes(own.deployment, nodes);
  if (!listed) return false;  // A node that is being removed is no longer in the file.
  if (Status ordered = nodes.empty() ? order_local_founding(own) : Status{}; !ordered)
    return ordered.error();
  const auto is_empty = [](const FilePath& each) { return !is_claimed(each) || is_unused(each); };
  std::string document;
  JoinOptions options = joining_;
  if (std::ranges::all_of(directories_, is_empty) &&
      revision::names_changed_example(offered_.revision->documents.back().content, path()))
    options.peers_document = &document;
  PrincipalSet local;
  for (const PrincipalId node : *listed) local.insert(node);
  bool has_earlier_call_limit = false;
  for (const PrincipalId node : *listed) {
    const Result<bool> joined = join_cluster(file_, own, node, local, options);
    if (!joined) return joined.error();
    has_earlier_call_limit |= *joined;
    options.peers_document = nullptr;
  }
  if (revision::outdated_example_warnings(document, path()).empty()) return has_earlier_call_limit;
  examples_ = revision::ExampleVersions{document};
  std::string problems;
  auto opening = open_file(&problems, nullptr);
  OpenedDeployment* const reopened = std::get_if<OpenedDeployment>(&opening);
  if (reopened == nullptr) return Error{ErrorCode::Configuration, problems};
  std::swap(own, *reopened);
  return has_earlier_call_limit;
}

/// `own` is the opened file, or null if it has errors.
Result<StartChoice> RunningDeployment::choose(OpenedDeployment* own,
                                              const std::vector<std::string>& nodes) {
  const Result<bool> joined = own == nullptr ? Result<bool>{false} : join_peers(*own, nodes);
  if (!joined) return joined.error();
  HostLog log{first_node_};
  Result<StoredStart> stored = open_for_start(directories_, summary_of, log);
  if (!stored) return stored.error();
  stored->has_earlier_call_limit |= *joined;
  plugins_.prepare_start(directories_, stored->revision);
  FileProposal file =
      OwnFile{path()}.proposal(stored->settings.value_or(NodeSettings{}), *stored->revision);
  file.document.content = offered_.revision->documents.back().content;
  file.has_errors = own == nullptr;
  file.is_followed = follows_file_;
  return choose_start(*stored, file, nodes);
}

/// Nullopt: the nodes run the file as it was opened, or fail with its errors.
Result<std::optional<OpenedDeployment>> RunningDeployment::open_chosen(
    OpenedDeployment* own, const std::vector<std::string>& nodes) {
  PARLEY_ASSERT(tables_ == nullptr);
  const Result<StartChoice> choice = choose(own, nodes);
  if (!choice) return choice.error();
  HostLog log{first_node_};
  log_reason(choice->old_copy, log);
  const Version of_file = offered_;
  for (const StartOption& option : choice->options) {
    const bool is_last = &option == &choice->options.back();
    offered_ = {option.revision, option.settings, of_file.file_text, of_file.builds};
    shared_settings_ = option.settings.values;
    has_refused_edits_ = option.refuses_edits;
    if (option.is_own_file) {
      if (is_last || (own != nullptr && can_start(*own, nodes))) break;
      continue;
    }
    Result<OpenedDeployment> opened = open_version(offered_);
    if (!is_last && !(opened && can_start(*opened, nodes))) continue;
    if (!opened) return opened.error();
    set_log_level(opened->deployment.log_level);
    set_log_format(opened->deployment.log_format);
    log_reason(option.reason, log);
    return std::optional{std::move(*opened)};
  }
  return std::optional<OpenedDeployment>{};
}

bool RunningDeployment::can_start(const OpenedDeployment& opened,
                                  const std::vector<std::string>& nodes) const {
  const auto tables = opened.tables();
  const auto first = chosen_nodes(opened.deployment, {first_node_});
  if (!tables || !first || !chosen_nodes(opened.deployment, nodes)) return false;
  const PrincipalId self = first->front();
  const bool has_port = has_redis_port(opened.deployment, self);
  return (!has_port || password_of(resp_of(opened.deployment))) &&
         fits_directory(directories_.front(), **tables, self, cluster_record(**tables, self),
                        std::bind_front(&RunningDeployment::tables_of, this));
}

Status RunningDeployment::store_started(const OpenedDeployment& opened,
                                        const std::vector<std::string>& nodes) {
  const Revision& latest = *offered_.revision;
  if (latest.is_first()) return {};
  if (Status kept = reader(offered_.settings, latest).keep_plugins(latest); !kept)
    log_warning(first_node_, kept.error().message);
  const auto started = chosen_nodes(opened.deployment, nodes);
  for (const PrincipalId node : started ? *started : std::vector<PrincipalId>{}) {
    const FilePath directory = local_file(data_dir_) / latest.nodes[node.value].name;
    if (!std::ranges::contains(directories_, directory)) directories_.push_back(directory);
    HostLog log{directory.filename()};
    if (Status raised = catch_up_directory(directory, latest, log); !raised) return raised;
  }
  return {};
}

RevisionReader RunningDeployment::reader(const NodeSettings& settings, const Revision& revision) {
  return {file_,
          started_with_
              ? settings_to_run(settings.values, *started_with_, applied_settings(revision))
              : settings.values,
          plugins_.builds(), cache_};
}

Result<OpenedDeployment> RunningDeployment::open_revision(const Version& version,
                                                          bool has_latest_code) {
  const Revision& revision = *version.revision;
  RevisionReader documents = reader(version.settings, revision);
  if (revision.is_first()) {
    // Its numbers and its builds are not in the document, but in the directory.
    const revision::DocumentFiles files = revision::files_of(revision.documents.back().content);
    OpenOptions options = file_.reload_options();
    plugins_.pin_file(options, false);
    Result<OpenedDeployment> opened = documents.open(files, options);
    if (opened) record_file(files, *opened);
    return opened;
  }
  // A node that was down has not tried the builds of the revision that it has fetched.
  if (tables_ == nullptr) {
    if (const auto tried = documents.read(revision.documents.back(), true); !tried)
      return tried.error();
  }
  return documents.open(revision,
                        has_latest_code ? PrincipalSet{} : nodes_in(revision, directories_));
}

Result<OpenedDeployment> RunningDeployment::open_version(Version& version, bool has_latest_code) {
  const Revision& revision = *version.revision;
  Result<OpenedDeployment> opened = open_revision(version, has_latest_code);
  if (!opened) return opened;
  opened->deployment.founding =
      std::max(opened->deployment.founding, revision::founding_in(version.file_text));
  version.builds = opened->plugins;
  version.object_builds = builds_of_objects(opened->deployment, *opened->catalogue);
  // Nodes that run the same settings report the same hash, although their files may be outdated.
  const bool runs_applied =
      revision.is_first() ? follows_file_ : runs_applied_settings(version.settings, revision);
  opened->digests = digests_of_file(runs_applied ? applied_text_of(revision) : version.file_text);
  return opened;
}

void RunningDeployment::settle_example_versions() const {
  const std::string& content = running_.revision->documents.back().content;
  for (const std::string& warning : revision::outdated_example_warnings(content, path()))
    log_warning(first_node_, warning);
  if (!running_.revision->is_first() || !revision::names_changed_example(content, path())) return;
  if (const Status kept = revision::keep_example_versions(content, directories_); !kept)
    log_warning(first_node_, kept.error().message);
}

Status RunningDeployment::keep_running_document() {
  for (const FilePath& directory : directories_) {
    if (!directory.is_directory()) continue;
    const Status kept =
        record_running(directory, *running_.revision, running_.settings, running_.builds, first_);
    if (!kept) log_warning(first_node_, kept.error().message);
  }
  return plugins_.keep_running();
}

Result<RereadDeployment> RunningDeployment::reread() {
  std::string problems;
  auto opening = open_file(&problems, nullptr);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  const Revision& current = *running_.revision;
  const std::string& text = offered_.file_text;
  if (follows_file_) offered_.revision = running_.revision;
  const bool runs_file = offered_.revision != running_.revision;
  // An outdated file may name sources that are gone, which must not hold up a new certificate.
  const bool is_untouched = !runs_file && text == running_.file_text && !has_refused_edits_;
  if (own == nullptr && !follows_file_ && !is_untouched)
    return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
  if (!follows_file_ && !runs_file &&
      !revision::defines_same_cluster(text, applied_text_of(current)) &&
      !revision::defines_same_cluster(text, running_.file_text)) {
    return Error{ErrorCode::Configuration,
                 "the nodes, groups or instances of the file differ from revision " +
                     std::to_string(current.number) + "; change them with `parley apply`"};
  }
  const FileProposal file = OwnFile{path()}.proposal(running_.settings, current);
  offered_.settings = (follows_file_ ? with_edited_paths : with_edits)(running_.settings, file);
  keep_call_limit(offered_.settings, own);
  Result<RereadDeployment> read = as_reread(runs_file ? std::move(*own) : open_version(offered_));
  if (!read) return read;
  if (Status kept = plugins_.keep(offered_.builds); !kept) return kept.error();
  if (!follows_file_) read->digests = digests_of_file(text);
  read->has_edits = offered_.settings.values != running_.settings.values ||
                    (runs_file && text != running_.file_text);
  return read;
}

void RunningDeployment::on_applied(std::shared_ptr<const Tables> tables) {
  PARLEY_ASSERT(tables != nullptr && tables->deployment.revision == offered_.revision->number);
  PARLEY_ASSERT(offered_.revision->version >= running_.revision->version);
  if (tables_ != nullptr && running_.revision->is_first())
    first_ = past_revision_of(*running_.revision, running_.builds);
  running_ = offered_;
  examples_ = revision::ExampleVersions{running_.revision->documents.back().content};
  tables_ = std::move(tables);
  file_.on_applied(*tables_);
  plugins_.on_running(tables_, running_.revision, running_.builds);
  if (!started_with_) started_with_ = running_.settings.values;
  revision::LocalFacts facts =
      local_facts_of(running_.settings, *started_with_, *running_.revision);
  facts.plugins = running_.builds;
  facts.unapplied_plugins = plugins_.poll_unapplied();
  // A running object keeps its plugins.
  facts.has_outdated_objects =
      !running_.revision->is_first() &&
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
  if (running_.settings.has_followed(revision)) return running_.settings;
  return following(running_.settings, OwnFile{path()}.proposal(running_.settings, revision),
                   revision, summary_of(revision.documents.back().content));
}

Result<RereadDeployment> RunningDeployment::deployment_for(revision::SharedRevision next,
                                                           bool check_only) {
  const revision::SharedRevision& current = running_.revision;
  if (!check_only && current->version > next->version) next = current;
  offered_ = {next, settings_under(*next), running_.file_text};
  if (next->number > current->number) {
    cache_.clear();
    if (const OwnFile file{path()};
        revision::defines_same_cluster(file.text(), applied_text_of(*next)))
      offered_.file_text = file.text();
    RevisionReader documents = reader(offered_.settings, *next);
    if (const auto tried = documents.read(next->documents.back(), true); !tried)
      return tried.error();
    // A revision that the cluster has decided must be adopted, whatever the state is by then.
    if (check_only) {
      const revision::DocumentReader read = documents.as_function();
      const revision::ProofReview review{*next, read, read, nodes_in(*next, directories_),
                                         plugins_.trials().snapshots()};
      if (const auto reviewed = review.run(); !reviewed) return reviewed.error();
      if (Status planned = require_review_steps(*next, read); !planned) return planned.error();
    }
    if (Status kept = documents.keep_plugins(*next); !kept) return kept.error();
  }
  return as_reread(open_version(offered_, check_only));
}

Result<revision::ChangePlan> RunningDeployment::plan(const revision::SharedRevision& current,
                                                     const Planning& planning, bool will_apply) {
  cache_.clear();
  Result<Revision> from =
      revision_to_plan_from(*current, *running_.revision, *tables_, running_.builds);
  if (!from) return from.error();
  // The file may have dropped an instance whose data the directories still hold.
  if (from->is_first()) {
    for (const auto& [name, id] : stored_numbering(tables_->deployment).instances)
      from->reserved_through = std::max(from->reserved_through, id);
  }
  RevisionReader documents = reader(settings_under(*from), *from);
  Result<revision::ChangePlan> made = planning(*from, documents.as_function());
  if (!made) return made;
  if (made->next.number == from->number) return made;
  if (Status fits = check_plan(*from, *made, will_apply); !fits) return fits.error();
  return made;
}

revision::ChangePlanner RunningDeployment::planner_for(revision::ApplyRequest request) {
  return
      [this, request = std::move(request)](const Revision& current, const revision::Survey& survey,
                                           const revision::DocumentReader& /*read*/) {
        return plan_file(without_own_directories(request, current, settings_under(current)),
                         current, survey);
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
  RevisionReader running = reader(settings, current);
  RevisionReader wanted = reader(following(settings, file.proposal(settings, proposed), proposed,
                                           summary_of(request.change.content)),
                                 proposed);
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
  const bool is_new = made->next.number > current.number;
  if (is_new) made->next.applied = change.applied();
  change.describe(*made);
  const Status opens = is_new ? check_would_open(made->next, request.is_preview) : Status{};
  if (!opens) return opens.error();
  return made;
}

/// Each node checks its own machine before an apply, so only a preview checks this one here.
Status RunningDeployment::check_would_open(const Revision& next, bool is_preview) {
  const Result<OpenedDeployment> opened = reader(settings_under(next), next).open(next);
  if (!opened) return opened.error();
  const auto tables = opened->tables();
  if (!tables) return tables.error();
  const Deployment& deployment = opened->deployment;
  PrincipalSet local = nodes_in(next, directories_);
  if (has_all_nodes_here(next, data_dir_, keys_directory(deployment)) &&
      chosen_nodes(deployment, {}))
    local = next.present();
  return check_stores_and_ports(
      **tables, is_preview ? (local - next.excused).members() : std::vector<PrincipalId>{});
}

/// Checks the last version too, because a change that cannot end must not begin.
Status RunningDeployment::check_plan(const Revision& current, revision::ChangePlan& plan,
                                     bool will_apply) {
  if (Status same = check_deployment_name(plan.next, tables_->deployment.name); !same) return same;
  Revision last = plan.next;
  while (last.step() != nullptr) last = after_step(last);
  RevisionReader next = reader(settings_under(plan.next), plan.next);
  RevisionReader running = reader(settings_under(current), current);
  const Result<OpenedDeployment> before = running.open(current);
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
  const revision::ProofReview review{plan.next, running.as_function(), next.as_function(),
                                     nodes_in(plan.next, directories_),
                                     plugins_.trials().snapshots()};
  const auto proofs = review.run();
  if (!proofs)
    return Error{proofs.error().code, "nothing was changed, because " + proofs.error().message};
  plan.warnings.insert(plan.warnings.end(), proofs->begin(), proofs->end());
  warn_of_missing_credentials(after->deployment, plan.warnings);
  // `parley status` reports a quota that was too large already.
  if (const auto local = chosen_nodes(after->deployment, nodes_)) {
    std::string warning = after->quota_warning(*local);
    if (!warning.empty() && warning != before->quota_warning(*local))
      plan.warnings.push_back(std::move(warning));
  }
  const bool makes_keys =
      will_apply && !has_delivered_keys(during->deployment, nodes) &&
      has_all_nodes_here(plan.next, data_dir_, keys_directory(during->deployment));
  return makes_keys ? make_missing_keys(*during) : Status{};
}

}  // namespace parley
