// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/reloader.h"

#include <utility>

#include "apps/assembly/make_tables.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/assembly/program_upgrade.h"
#include "apps/assembly/reload_rules.h"
#include "apps/checkers/trace/settings.h"
#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/keys/proof_keys.h"
#include "apps/host/node/node_runtime.h"
#include "apps/host/os/log.h"
#include "apps/host/revision/revision_source.h"
#include "apps/host/storage/local_record.h"
#include "apps/host/storage/store_settings.h"
#include "apps/text/comma_separated.h"

namespace parley {
namespace {

constexpr Duration key_poll_interval = 500ms;

/// Joins the lines of a report, without their indentation and without excerpts of the file.
std::string as_one_line(const std::string& report) {
  std::string line;
  for (std::size_t at = 0; (at = report.find_first_not_of(" \n", at)) != std::string::npos;) {
    const std::size_t end = std::min(report.find('\n', at), report.size());
    const std::size_t text = report.find_first_not_of("0123456789 ", at);
    const bool is_excerpt = text < end && report[text] == '|';
    if (!is_excerpt) line += (line.empty() ? "" : "; ") + report.substr(at, end - at);
    at = end;
  }
  return line;
}

/// The type and the backend of the object, apart from other versions with the same names.
std::shared_ptr<const Catalogue> own_plugins(const Tables& tables, const ObjectEntry& object) {
  const auto plugins = std::make_shared<Catalogue>();
  plugins->add(*tables.plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name));
  plugins->add(*tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name));
  return plugins;
}

/// The tables to run with, which keep their catalogue alive. Running instances keep their plugins,
/// because their machines refer to those and not to programs that were compiled again.
Result<std::shared_ptr<const Tables>> tables_to_run(const Tables& running, const Tables& next) {
  struct Owner {
    Catalogue catalogue{};
    std::shared_ptr<const Tables> tables{};
  };
  const auto owner = std::make_shared<Owner>();
  Deployment deployment = next.deployment;
  for (ObjectEntry& object : deployment.objects) {
    const ObjectEntry* const known = running.deployment.object(object.instance);
    object.plugins = known != nullptr ? own_plugins(running, *known) : own_plugins(next, object);
  }
  const auto upgrades = [&](const std::string& source) {
    return std::ranges::any_of(deployment.programs, [&](const ProgramEntry& each) {
      const InstanceRoute* const was = running.instance(each.instance);
      return each.program.name == source &&
             (was == nullptr || was->code != next.instance(each.instance)->code);
    });
  };
  for (const ProgramEntry& program : deployment.programs) {
    const ProgramEntry* const known = running.deployment.program(program.instance);
    if (known != nullptr && known->program.name == program.program.name &&
        running.instance(program.instance)->code == next.instance(program.instance)->code &&
        !upgrades(known->program.name))
      owner->catalogue.add(*running.catalogue->find(PARLEY_KIND_PROGRAM, program.program.name));
  }
  add_plugins(owner->catalogue, *next.catalogue);
  add_plugins(owner->catalogue, *running.catalogue);
  const auto tables = make_tables(deployment, owner->catalogue, running.hash, false,
                                  {running.clock, running.observer});
  if (!tables) return tables.error();
  owner->tables = *tables;
  return std::shared_ptr<const Tables>{owner, owner->tables.get()};
}

Result<Reload> with_keys(const std::shared_ptr<const Tables>& tables, PrincipalId node) {
  Result<std::unique_ptr<Keys>> keys = load_keys(*tables, node, tables->deployment.data_dir);
  if (!keys) return keys.error();
  // The keys of another cluster would cut the node off, and its next start would refuse them.
  const Deployment& deployment = tables->deployment;
  const auto directory =
      std::filesystem::path{deployment.data_dir} / deployment.principals[node.value].name;
  if (Status own = check_directory(local_file(directory), cluster_record(*tables, node)); !own) {
    return own.error();
  }
  if (Status same = check_store_settings(*tables, node); !same) return same.error();
  if (Status kept = check_proof_keys(deployment, node); !kept) return kept.error();
  return Reload{encode_settings(tables->deployment), tables, std::move(*keys)};
}

}  // namespace

Reloader::Reloader(EventLoop& loop, const Nodes& nodes, std::shared_ptr<const Tables> tables,
                   ReloadSource source)
    : loop_(loop),
      nodes_(nodes),
      tables_(std::move(tables)),
      source_(std::move(source)),
      key_timer_(loop, [this] { on_key_timer(); }) {}

std::map<PrincipalId, NodeRuntime*> Reloader::nodes_in(const Tables& tables) const {
  const PrincipalSet removed = tables.deployment.removed();
  std::map<PrincipalId, NodeRuntime*> found;
  for (const auto& [id, node] : nodes_) {
    if (!removed.contains(id)) found.emplace(id, node.get());
  }
  return found;
}

void Reloader::start() {
  for (const auto& [id, node] : nodes_) {
    if (source_.was_refused)
      node->post([runtime = node.get()] { runtime->count_refused_reload(); });
  }
  key_timer_.start_after(key_poll_interval);
}

std::string Reloader::keys_stamp() const {
  std::string stamp;
  for (const auto& [id, node] : nodes_in(*tables_))
    stamp += other_epochs_stamp(tables_->deployment, id);
  return stamp;
}

void Reloader::on_key_timer() {
  if (stopped_) return;
  key_timer_.start_after(key_poll_interval);
  if (source_.revisions != nullptr) source_.revisions->poll_plugins();
  if (!requests_.empty()) return;
  for (const auto& [id, node] : nodes_in(*tables_)) node->renew_certificates(*tables_);
  if (keys_stamp() != keys_stamp_) reload({.keys_only = true}, [](const ReloadOutcome&) {});
}

ReloadOutcome Reloader::outcome(bool applied, std::string message) const {
  std::string names;
  for (const auto& [id, node] : nodes_in(*tables_)) {
    names += (names.empty() ? "" : " ") + tables_->deployment.principals[id.value].name;
  }
  return {.applied = applied, .nodes = std::move(names), .message = std::move(message)};
}

void Reloader::reload(const ReloadRequest& request, Done done) {
  if (stopped_) return done(outcome(false, "the node is stopping"));
  requests_.emplace_back(request, std::move(done));
  if (requests_.size() == 1) begin_next();
}

void Reloader::begin_next() {
  const ReloadRequest request = requests_.front().first;
  const Done done = [this](const ReloadOutcome& result) {
    requests_.front().second(result);
    requests_.pop_front();
    if (!requests_.empty()) begin_next();
  };
  Tasks tasks;
  for (const auto& [id, node] : nodes_in(*tables_)) {
    tasks[id] = [runtime = node] { runtime->refresh_proof_keys(); };
  }
  run_on_nodes(std::move(tasks), [this, request, done] {
    if (stopped_) return done(outcome(false, "the node is stopping"));
    if (request.compare_only) return done(compare_with_file());
    if (request.keys_only) return reload_keys(done);
    reload_file(request, done);
  });
}

ReloadOutcome Reloader::compare_with_file() const {
  const Result<RereadDeployment> read = source_.reread();
  if (!read) return outcome(false, read.error().message);
  return outcome(!read->has_edits, read->has_edits ? source_.file + " has changed" : "");
}

void Reloader::reload_keys(Done done) {
  keys_stamp_ = keys_stamp();
  Tasks tasks;
  for (const auto& [id, node] : nodes_in(*tables_)) {
    const Result<Reload> next = with_keys(tables_, id);
    if (!next) {
      const ReloadOutcome refused = outcome(false, next.error().message);
      log_error(refused.nodes, "the keys were not reloaded: " + refused.message);
      return done(refused);
    }
    tasks[id] = [runtime = node, reload = *next] { runtime->use_tables(reload); };
  }
  run_on_nodes(std::move(tasks), [this, done = std::move(done)] { done(outcome(true, "")); });
}

Result<Reloader::Prepared> Reloader::prepare(const ReloadRequest& request) const {
  Result<RereadDeployment> read = request.adoption ? request.adoption() : source_.reread();
  if (!read) return read.error();
  if (!request.expected_hash.empty() && request.expected_hash != read->digests.exact) {
    return Error{ErrorCode::Configuration,
                 "the node runs from " + source_.file +
                     ", whose content differs from the given file; put the changes there"};
  }
  const std::vector<std::string> kept =
      keep_outgoing_mechanisms(tables_->deployment, read->deployment);
  Catalogue catalogue = *read->catalogue;
  add_plugins(catalogue, *tables_->catalogue);
  const auto as_read = make_tables(read->deployment, catalogue, tables_->hash);
  if (!as_read) return as_read.error();
  const Tables& next = **as_read;
  const auto check = request.adoption ? check_adoption : check_reload;
  for (const auto& [id, node] : nodes_in(next)) {
    if (Status fits = check(*tables_, next, id); !fits) return fits.error();
    if (Status live = check_epoch_not_retired(next.deployment, id); !live) return live.error();
    const Status carried = check_program_upgrades(
        *tables_, next, id, std::bind_front(&Stores::read_log, &node->stores()));
    if (!carried) return carried.error();
  }
  const auto tables = tables_to_run(*tables_, next);
  if (!tables) return tables.error();
  if (source_.make_keys) {
    if (Status made = source_.make_keys(next); !made) return made.error();
  }
  const std::vector<std::string> changed = changed_tables(tables_->deployment, next.deployment);
  Prepared prepared{*tables, "configuration " + read->digests.shared + ", "};
  prepared.message += changed.empty()
                          ? "no setting changed; read the keys, certificates and password again"
                          : "changed " + comma_separated(changed);
  if (tables_->deployment.allow_founding != next.deployment.allow_founding)
    prepared.message += "; allow_founding takes effect at the next start";
  if (tables_->deployment.founding != next.deployment.founding)
    prepared.message += "; founding takes effect at the next start";
  if (!kept.empty()) {
    prepared.message += "; " + comma_separated(kept) +
                        " stays accepted until the next reload, for nodes that have not switched";
  }
  for (const auto& [id, node] : nodes_in(next)) {
    const Result<Reload> reload = with_keys(*tables, id);
    if (!reload) return reload.error();
    auto apply = node->prepare_reload(**tables, read->digests.shared);
    if (!apply) return apply.error();
    prepared.reloads[id] = *reload;
    prepared.appliers[id] = std::move(*apply);
  }
  return prepared;
}

/// Stores are opened and synced here, so that the nodes keep serving meanwhile.
Result<Reloader::Tasks> Reloader::open_stores(Prepared& prepared) const {
  Tasks tasks;
  for (auto& [id, next] : prepared.reloads) {
    auto logs = nodes_.at(id)->stores().add_instances(*tables_, prepared.tables);
    if (!logs) return logs.error();
    next.recovered = std::move(*logs);
    tasks[id] = [apply = prepared.appliers.at(id), input = std::move(next)] { apply(input); };
  }
  return tasks;
}

void Reloader::reload_file(const ReloadRequest& request, Done done) {
  Result<Prepared> prepared = prepare(request);
  if (prepared && request.check_only) return done(outcome(true, prepared->message));
  Result<Tasks> tasks = prepared ? open_stores(*prepared) : Result<Tasks>{prepared.error()};
  if (!tasks && (request.adoption || request.check_only))
    return done(outcome(false, tasks.error().message));
  if (!tasks) return refuse(tasks.error(), std::move(done));
  const ReloadOutcome applied = outcome(true, prepared->message);
  for (const ObjectEntry& object : prepared->tables->deployment.objects) {
    if (tables_->deployment.check.refinement && tables_->instance(object.instance) == nullptr)
      log_warning("check", "object " + object.name + " is not checked until the next start");
  }
  tables_ = prepared->tables;
  run_on_nodes(std::move(*tasks), [this, request, applied, answer = std::move(done)] {
    finish_reload(request, applied);
    answer(applied);
  });
}

void Reloader::finish_reload(const ReloadRequest& request, const ReloadOutcome& applied) {
  const Deployment& deployment = tables_->deployment;
  set_log_level(deployment.log_level);
  set_log_format(deployment.log_format);
  if (!request.adoption)
    log_info(applied.nodes, "reloaded " + source_.file + ": " + applied.message);
  if (source_.applied) source_.applied(tables_);
  for (const auto& [id, node] : nodes_) {
    if (deployment.principals[id.value].removed) {
      node->stop();
    } else if (const Status erased = node->stores().erase_deleted(); !erased) {
      log_error(deployment.principals[id.value].name,
                "deleted data was not erased: " + erased.error().message);
    }
  }
}

void Reloader::refuse(const Error& error, Done done) {
  const ReloadOutcome refused = outcome(false, error.message);
  // The reason can quote any line of the file.
  log_error_with_data(refused.nodes,
                      "refused to reload " + source_.file + " and kept the running configuration",
                      ": " + as_one_line(error.message));
  Tasks tasks;
  for (const auto& [id, node] : nodes_in(*tables_)) {
    tasks[id] = [runtime = node] { runtime->count_refused_reload(); };
  }
  run_on_nodes(std::move(tasks), [refused, done = std::move(done)] { done(refused); });
}

void Reloader::run_on_nodes(Tasks tasks, Task done) {
  if (tasks.empty()) return done();
  const auto count_down =
      std::make_shared<Task>([left = tasks.size(), done = std::move(done)]() mutable {
        if (--left == 0) done();
      });
  for (auto& entry : tasks) {
    nodes_.at(entry.first)->post([this, task = std::move(entry.second), count_down] {
      task();
      loop_.post([count_down] { (*count_down)(); });
    });
  }
}

}  // namespace parley
