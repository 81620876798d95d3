// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <set>

#include "apps/control/health/condition.h"
#include "apps/host/deployment/setting_warnings.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/keys/set_key_epoch.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/startup/pinned_builds.h"
#include "apps/parley/server/change_client.h"
#include "apps/parley/server/found_cluster.h"
#include "apps/parley/server/status_query.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "apps/text/units.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct ApplyOptions {
  std::string deployment;
  std::vector<std::string> directories;
  std::string node;
  revision::ChangeRequest change;
  std::string timeout = "0s";
  bool applies = false;
  bool cancels = false;
  bool founds = false;
  bool no_wait = false;
  bool json = false;
  bool is_confirmed = false;
  std::optional<std::uint64_t> base;
  std::optional<std::uint64_t> earlier_revision;
  bool has_base_comment = false;
};

bool changes_nothing(const revision::ChangeView& plan) {
  return !plan.is_new && (plan.steps_done == plan.steps.size() || !plan.failure.empty());
}

void print_change_plan(const revision::ChangeView& plan) {
  if (!changes_nothing(plan)) {
    fmt::print("Revision {}{}:\n", plan.number, plan.is_new ? "" : " is being applied");
    for (std::size_t i = 0; i < plan.steps.size(); ++i) {
      fmt::print("  {}. {}{}\n", i + 1, plan.steps[i], i < plan.steps_done ? " (done)" : "");
    }
  }
  if (plan.details && !plan.details->edits.empty()) {
    fmt::print("Changes:\n");
    for (const std::string& edit : plan.details->edits) fmt::print("  {}\n", printable(edit));
  }
  std::string memory;
  for (const auto& [node, bytes] : plan.memory_bytes) {
    memory += fmt::format("{} {} MiB on {}", memory.empty() ? "" : ",", (bytes >> 20) + 1, node);
  }
  if (!memory.empty()) fmt::print("Additional memory during the change:{}\n", memory);
  for (const std::string& warning : plan.warnings) fmt::print("Warning: {}\n", warning);
  static_cast<void>(std::fflush(stdout));
}

void print_change_json(const revision::ChangeView& plan, const revision::ChangeView& last,
                       std::string_view state) {
  JsonWriter out;
  out.begin_object().key("revision").number(plan.number).key("state").text(state);
  out.key("steps").begin_array();
  for (std::size_t i = 0; !changes_nothing(plan) && i < plan.steps.size(); ++i) {
    out.begin_object().key("text").text(plan.steps[i]);
    out.key("done").boolean(i < last.steps_done).end_object();
  }
  out.end_array().key("memory_bytes").begin_object();
  for (const auto& [node, bytes] : plan.memory_bytes) out.key(node).number(bytes);
  out.end_object().key("warnings").texts(plan.warnings).key("failure").text(last.failure);
  if (plan.details)
    out.key("edits").texts(plan.details->edits).key("losses").texts(plan.details->losses);
  if (last.details) out.key("differences").texts(last.details->differences);
  fmt::print("{}", out.end_object().take());
}

struct ApplyEnding {
  const char* state;
  std::string sentence{};
  int code = exit_code::ok;
};

ApplyEnding ending_of_apply(const ApplyOptions& options, const revision::ChangeView& plan,
                            const revision::ChangeView& last) {
  const std::string name = "Revision " + std::to_string(plan.number);
  const bool has_waited = options.applies && !options.no_wait;
  if (last.successor > 0) {
    return {
        "applying",
        fmt::format("{} was followed or superseded by revision {}; see `parley config history`.",
                    name, last.successor),
        exit_code::undecided};
  }
  if (has_waited && !last.is_settled) {
    return {"applying", name + " was not seen to finish. Repeat the command to follow it.",
            exit_code::undecided};
  }
  if (changes_nothing(plan)) {
    return {"unchanged", options.cancels ? "No change is in progress."
                                         : "Nothing to do: the cluster runs this file."};
  }
  if (!options.applies) return {plan.is_new ? "planned" : "applying"};
  if (!has_waited) return {"applying", name + " continues; `parley status` shows its progress."};
  if (last.failure.empty()) {
    return {"applied",
            name + (options.cancels ? " finished before the cancellation." : " is applied.")};
  }
  return {"abandoned",
          fmt::format("{} was abandoned at step {}: {}\nThe earlier steps stay in effect. Apply a "
                      "corrected or the previous file.",
                      name, last.steps_done + 1, last.failure),
          options.cancels ? exit_code::ok : exit_code::check_failed};
}

/// Each node tries its new addresses before a change begins, but another node or process may take
/// one before the node binds it. Empty if no node reports that.
std::string listen_failures(const std::string& file) {
  const auto status = query_local_status(configured_directories(file));
  if (!status) return {};
  std::string lines;
  for (const dashboard::NodeStatus& node : status->nodes) {
    if (!node.answers() || !node.report) continue;
    for (const dashboard::ConditionView& each : node.report->conditions) {
      if (each.name == rule_of(ConditionKind::RevisionRefused).name)
        lines += printable(each.detail) + '\n';
    }
  }
  return lines;
}

/// Checks the file, and packs it with its sources.
DeploymentReading read_applied_file(ApplyOptions& options) {
  const std::filesystem::path file = options.deployment;
  std::vector<std::filesystem::path> folders{options.directories.begin(),
                                             options.directories.end()};
  if (folders.empty()) folders = configured_plugin_directories(file);
  PluginScan scan = scan_plugins(plugin_directories(folders));
  if (const auto take_running = options.cancels ? running_builds(file) : nullptr)
    take_running(scan);
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  if (!text) return read_deployment(file, schemas_of(scan));
  revision::DocumentFiles files{*text};
  DeploymentReading reading =
      read_deployment(SourceText{options.deployment, files.text}, schemas_of(scan),
                      {.check_secrets = false, .read_source = files.recorder(file)});
  options.change.content = content_of(files);
  return reading;
}

/// Moves the file's base comment into the options, and undoes what else fetching it has changed.
Status take_base(ApplyOptions& options) {
  revision::DocumentFiles files = revision::files_of(options.change.content);
  const auto base = revision::base_of(files.text);
  if (!base) return Error{base.error().code, options.deployment + ": " + base.error().message};
  options.has_base_comment = base->has_value() && !options.cancels;
  if (!options.base) options.base = *base;
  files.text = revision::original_of_copy(revision::without_base(std::move(files.text)));
  options.change.content = content_of(files);
  return {};
}

/// The keys and sources in which `other` differs from `file`, apart from each host's own paths.
std::set<std::string> parts_differing(const revision::DocumentFiles& file,
                                      const revision::DocumentFiles& other) {
  const Result<std::string> adapted = revision::with_local_paths(other.text, file.text);
  std::set<std::string> parts;
  for (const std::string& line :
       revision::differences_between(revision::tree_of_file(file.text),
                                     revision::tree_of_file(adapted ? *adapted : other.text)))
    parts.insert(line.substr(0, line.find(": ")));
  for (const auto& [name, source] : other.sources) {
    const auto own = file.sources.find(name);
    if (own != file.sources.end() && own->second != source) parts.insert('/' + name);
  }
  return parts;
}

/// Whether the file lacks a change that was made since revision `base`. If the node has not kept
/// that revision, any difference may be such a change.
bool undoes_later_change(const revision::DocumentFiles& file, std::uint64_t base,
                         const std::vector<revision::PastRevision>& history) {
  const revision::DocumentFiles current = revision::files_of(history.back().content);
  const std::set<std::string> edited = parts_differing(file, current);
  const auto earlier = std::ranges::find(history, base, &revision::PastRevision::number);
  if (earlier == history.end()) return !edited.empty();
  // The file does not show whether this host has the build that a later revision has brought.
  const revision::PluginPins builds = history.back().plugins.value_or(revision::PluginPins{});
  for (const auto& [plugin, build] : earlier->plugins.value_or(revision::PluginPins{})) {
    if (builds.contains(plugin) && builds.at(plugin) != build) return true;
  }
  return std::ranges::any_of(parts_differing(revision::files_of(earlier->content), current),
                             [&](const std::string& part) { return edited.contains(part); });
}

/// The base comment only protects the changes of others, so a file that has them all is current.
void advance_base(ChangeClient& client, ApplyOptions& options) {
  const auto history = client.history();
  if (history && options.base &&
      !undoes_later_change(revision::files_of(options.change.content), *options.base, *history))
    options.base = history->back().number;
}

void refresh_base(const std::string& file, std::uint64_t number) {
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  const Status written =
      text ? rewrite_file(file, revision::with_base(*text, number)) : text.error();
  if (written) return;
  fmt::print(stderr, "parley: warning: change the base comment of {} to revision {} yourself: {}\n",
             file, number, written.error().message);
}

/// Packs an earlier revision's file. It keeps the current key epoch, because older keys may have
/// been retired for a reason.
Status read_earlier_revision(ChangeClient& client, ApplyOptions& options) {
  const auto history = client.history();
  if (!history) return history.error();
  const auto earlier = find_revision(*history, *options.earlier_revision);
  if (!earlier) return earlier.error();
  revision::DocumentFiles files = revision::files_of(earlier->content);
  const std::uint64_t epoch = key_epoch_in(revision::files_of(history->back().content).text);
  if (key_epoch_in(files.text) != epoch) {
    std::optional<std::string> text = with_key_epoch(files.text, epoch);
    if (!text) {
      return Error{ErrorCode::Configuration,
                   "that revision has another [keys] epoch; get its file with `parley config get`, "
                   "set the current epoch in it, and apply it"};
    }
    files.text = std::move(*text);
  }
  options.change.content = content_of(files);
  if (!options.base) options.base = history->back().number;
  return {};
}

std::string change_query(const ApplyOptions& options) {
  const char* const login = std::getenv("SUDO_USER");
  const passwd* const entry = ::getpwuid(::geteuid());
  std::string user = entry == nullptr ? std::to_string(::geteuid()) : entry->pw_name;
  if (login != nullptr && *login != '\0') user = std::string{login}.substr(0, 64);
  std::erase_if(user, [](unsigned char each) {
    return std::isalnum(each) == 0 && each != '.' && each != '-' && each != '_';
  });
  return "?details&user=" + user +
         (options.earlier_revision ? "&rollback=" + std::to_string(*options.earlier_revision)
                                   : "") +
         (options.base ? "&base=" + std::to_string(*options.base) : "");
}

/// Shows a destructive plan, and asks. It limits the apply to that plan's base.
Status confirm_change(ChangeClient& client, ApplyOptions& options, std::string_view request,
                      bool& has_shown) {
  const Result<revision::ChangeView> base = client.current();
  if (!base) return base.error();
  const Result<revision::ChangeView> plan = client.request("plan" + change_query(options), request);
  if (!plan) return plan.error();
  // A node of 0.3.0 names no losses.
  const auto removes_node = [](const std::string& step) { return step.starts_with("remove node"); };
  has_shown = plan->details ? !plan->details->losses.empty()
                            : plan->is_new && (!plan->warnings.empty() ||
                                               std::ranges::any_of(plan->steps, removes_node));
  if (has_shown) {
    print_change_plan(*plan);
    const revision::PlanDetails details = plan->details.value_or(revision::PlanDetails{});
    for (const std::string& loss : details.losses) fmt::print("Destructive: {}\n", loss);
    fmt::print("Type yes to apply it: ");
    static_cast<void>(std::fflush(stdout));
    if (std::string answer; !std::getline(std::cin, answer) || answer != "yes")
      return Error{ErrorCode::Configuration, "nothing was changed"};
  }
  if (!options.base) options.base = base->number;
  return {};
}

/// Packs the file or the earlier revision. The number is the exit code.
std::variant<ChangeClient, int> prepare_change(ApplyOptions& options) {
  if (options.earlier_revision) {
    Result<ChangeClient> client = change_client_for(options.deployment, options.node);
    const Status read = client ? read_earlier_revision(*client, options) : client.error();
    if (!read) return fail(explain_waiting_nodes(options.deployment, read.error()), options.json);
    return std::move(*client);
  }
  const DeploymentReading reading = read_applied_file(options);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.json && !reading.ok());
  if (!reading.ok()) return exit_code_of(reading);
  say_what_is_wrong(port_warnings(reading), reading.sources, false);
  if (!options.node.empty()) {
    const auto known = chosen_nodes(*reading.deployment, {options.node});
    if (!known) return fail(exit_code::usage, known.error().message, options.json);
  }
  const bool has_explicit_base = options.base.has_value();
  if (const Status based = take_base(options); !based) return fail(based.error(), options.json);
  ChangeClient client{*reading.deployment, options.node};
  if (!options.base || options.cancels) return client;
  if (!has_explicit_base) advance_base(client, options);
  // A node of 0.3.0 would ignore the base.
  if (const auto view = client.current(); view && !view->details && view->number != *options.base) {
    return fail(exit_code::configuration,
                fmt::format("nothing was changed, because the cluster runs revision {}, not {}",
                            view->number, *options.base),
                options.json);
  }
  return client;
}

int plan_or_apply(ApplyOptions& options) {
  const std::optional<Duration> timeout = parse_duration(options.timeout);
  if (!timeout) {
    return fail(exit_code::usage,
                "--timeout: expected a duration such as 10m, found '" + options.timeout + "'",
                options.json);
  }
  if (options.founds)
    return found_cluster({options.deployment, options.directories, *timeout, options.json});
  std::variant<ChangeClient, int> prepared = prepare_change(options);
  if (const int* const code = std::get_if<int>(&prepared)) return *code;
  auto& client = std::get<ChangeClient>(prepared);
  const std::string request{text_of(revision::encode_fields(options.change))};
  const bool asks = options.applies && !options.cancels && !options.json && !options.is_confirmed &&
                    ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  bool has_shown = false;
  const Status confirmed = asks ? confirm_change(client, options, request, has_shown) : Status{};
  if (!confirmed) return fail(explain_waiting_nodes(options.deployment, confirmed.error()));
  const std::string action = (options.applies ? "apply" : "plan") + change_query(options);
  const Result<revision::ChangeView> plan =
      client.request(options.cancels ? "cancel" : action, request);
  if (!plan) return fail(explain_waiting_nodes(options.deployment, plan.error()), options.json);
  if (options.applies && options.has_base_comment) refresh_base(options.deployment, plan->number);
  if (!options.json && !options.cancels && !has_shown) print_change_plan(*plan);
  const auto last = options.applies && !options.no_wait ? client.follow(*plan, *timeout) : plan;
  if (!last) return fail(last.error(), options.json);
  ApplyEnding ending = ending_of_apply(options, *plan, *last);
  const bool has_applied = std::string_view{ending.state} == "applied" && !options.cancels;
  if (const std::string failures = has_applied ? listen_failures(options.deployment) : "";
      !failures.empty()) {
    ending.sentence = fmt::format(
        "Revision {} is in effect, but a port is not open.\n{}Apply another address, or free that "
        "one and restart the node.",
        plan->number, failures);
    ending.code = exit_code::check_failed;
    if (options.json) fmt::print(stderr, "{}\n", ending.sentence);
  }
  if (options.json) {
    print_change_json(*plan, *last, ending.state);
  } else if (!ending.sentence.empty()) {
    fmt::print("{}\n", ending.sentence);
    if (last->details && !changes_nothing(*plan)) {
      for (const std::string& line : last->details->differences)
        fmt::print("Note: {}\n", printable(line));
    }
  }
  return ending.code;
}

std::shared_ptr<ApplyOptions> add_change_options(CLI::App& verb, Action& action) {
  auto options = std::make_shared<ApplyOptions>();
  verb.add_option("deployment", options->deployment, "Edited deployment file (TOML)")->required();
  verb.add_option("--delete", options->change.deletes,
                  "Object, program or DApp whose data may be deleted (repeatable)")
      ->allow_extra_args(false);
  verb.add_option("--renew", options->change.renews,
                  "Object to hand over even if unchanged, which repairs its members (repeatable)")
      ->allow_extra_args(false);
  verb.add_option("--without", options->change.without,
                  "Node that is down, and that the change does not wait for (repeatable)")
      ->allow_extra_args(false);
  verb.add_option("--revision", options->earlier_revision,
                  "Use this revision of `parley config history` in place of the file's content");
  verb.add_option(
      "--if-revision", options->base,
      "Refuse unless the cluster runs this revision (default: the file's base comment)");
  verb.add_option("-n,--node", options->node, "Node to ask (default: any on this machine)");
  verb.add_flag("--json", options->json, "Print the result as JSON");
  add_directories(verb, options->directories);
  verb.callback([&action, options] { action = [options] { return plan_or_apply(*options); }; });
  return options;
}

}  // namespace

void add_plan(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("plan", "Show how a running cluster would change to an edited file");
  verb->footer(
      "Example:\n  parley plan configs/kv.toml\n\n"
      "Exit status: 0 planned, 69 no node answered, 78 refused.");
  add_change_options(*verb, action);
}

void add_apply(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("apply", "Change the nodes, objects and settings of a running cluster");
  verb->footer(
      "Examples:\n  parley apply configs/kv.toml\n  parley apply configs/kv.toml --found\n\n"
      "The cluster performs the change, so the command may be interrupted and repeated.\n"
      "Exit status: 0 applied, 1 a step failed, 3 not finished, 69 no node or no quorum,\n"
      "78 refused.");
  const std::shared_ptr<ApplyOptions> options = add_change_options(*verb, action);
  options->applies = true;
  verb->add_flag("--cancel", options->cancels, "Abandon the remaining steps of the current change");
  verb->add_flag("-y,--yes", options->is_confirmed,
                 "Do not ask at a terminal before a destructive change");
  verb->add_flag("--no-wait", options->no_wait, "Return once the cluster has accepted the change");
  verb->add_option("--timeout", options->timeout, "Stop following after this time, such as 10m");
  CLI::Option* const found = verb->add_flag(
      "--found", options->founds, "Found a new, empty cluster if every node answers and is empty");
  for (const char* const other : {"--delete", "--renew", "--without", "--revision", "--if-revision",
                                  "--node", "--cancel", "--no-wait"})
    found->excludes(other);
}

}  // namespace parley::verbs
