// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/exploration/explore_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/example_methods.h"
#include "apps/lab/world/program_checks.h"
#include "apps/parley/exploration/explore_report.h"
#include "apps/parley/exploration/program_inputs.h"
#include "apps/parley/exploration/search_watch.h"
#include "apps/parley/limit_watchdog.h"
#include "apps/text/quantity.h"
#include "core/kernel/dapp_factory.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// Timers that are set again make the states of most backends infinite; a command that was
/// given no bound still ends, in about a minute.
constexpr std::uint64_t states_max_unasked = 10'000'000;

/// What is wrong with the command line, not with the file.
Error usage(std::string message) {
  return {ErrorCode::Configuration, std::move(message)};
}

/// Principals by name: a group's members, or one.
Result<PrincipalSet> named(const Deployment& deployment, const std::string& name) {
  if (const auto group = deployment.groups.find(name); group != deployment.groups.end()) {
    return group->second;
  }
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    if (deployment.principals[i].name == name) return PrincipalSet{PrincipalId{i}};
  }
  return usage("expected a principal or group of the deployment, found '" + name + "'");
}

/// Those that --clients names.
Result<std::vector<PrincipalId>> named_clients(const ExploreRequest& request,
                                               const Deployment& deployment) {
  std::vector<PrincipalId> chosen;
  for (const std::string& name : request.clients) {
    Result<PrincipalSet> members = named(deployment, name);
    if (!members) return members.error();
    for (const PrincipalId member : members->members()) chosen.push_back(member);
  }
  return chosen;
}

Result<std::vector<PrincipalId>> callers(const ExploreRequest& request,
                                         const Deployment& deployment, const ObjectEntry& object) {
  Result<std::vector<PrincipalId>> named = named_clients(request, deployment);
  if (!named || !named->empty()) return named;
  std::vector<PrincipalId> chosen;
  const std::size_t wanted = request.methods.empty() ? 2 : request.methods.size();
  const std::vector<PrincipalId> order =
      object.is_byzantine() ? object.clients.members() : object.membership.order;
  chosen.assign(order.begin(),
                order.begin() + static_cast<std::ptrdiff_t>(std::min(wanted, order.size())));
  return chosen;
}

/// One for each client: as asked for, or the object's own examples of what writes.
Result<std::vector<std::string>> methods(const ExploreRequest& request, const std::string& type,
                                         const Object& initial, std::size_t clients_count) {
  if (!request.methods.empty()) {
    if (request.methods.size() == clients_count) return request.methods;
    return usage("--methods: expected one for each of " + quantity(clients_count, "client") +
                 ", found " + std::to_string(request.methods.size()));
  }
  const std::vector<std::string> examples = examples_of(initial).writes;
  if (examples.empty()) {
    return usage("expected --methods, because object type '" + type +
                 "' provides no example methods");
  }
  std::vector<std::string> chosen;
  for (std::size_t i = 0; i < clients_count; ++i) {
    chosen.push_back(numbered(examples[i % examples.size()], i + 1));
  }
  return chosen;
}

Status choose_clients(const ExploreRequest& request, const Deployment& deployment,
                      const ObjectEntry& object, const Object& initial, ExploreOptions& options) {
  const Result<std::vector<PrincipalId>> chosen = callers(request, deployment, object);
  if (!chosen) return chosen.error();
  const Result<std::vector<std::string>> words =
      methods(request, object.object.name, initial, chosen->size());
  if (!words) return words.error();
  for (std::size_t i = 0; i < chosen->size(); ++i) {
    std::optional<Bytes> method = initial.parse_method((*words)[i]);
    if (!method) {
      return usage("--methods: expected methods of object type '" + object.object.name +
                   "', found '" + (*words)[i] + "'");
    }
    options.clients.push_back({(*chosen)[i], std::move(*method)});
  }
  return {};
}

/// Effect: of the named principals those that run no client are interchangeable.
Status choose_symmetric(const ExploreRequest& request, const Deployment& deployment,
                        const ObjectEntry& object, ExploreOptions& options) {
  for (const std::string& name : request.symmetric) {
    Result<PrincipalSet> members = named(deployment, name);
    if (!members) return members.error();
    options.symmetric |= *members;
  }
  options.symmetric &= object.membership.members | object.membership.learners;
  for (const ExploreOptions::Client& client : options.clients) options.symmetric.erase(client.at);
  return {};
}

/// The first instance that is not the Oracle of a hierarchy. Null if there is none.
const InstanceRoute* default_instance(const Tables& tables) {
  for (const InstanceRoute& route : tables.instances) {
    const auto is_served = [&](const ProgramEntry& program) {
      return !program.topology.empty() && !program.wires.empty() &&
             program.wires.front().to == route.id;
    };
    if (std::ranges::none_of(tables.deployment.programs, is_served)) return &route;
  }
  return nullptr;
}

/// The object or program to explore.
Result<const InstanceRoute*> instance_of(const ExploreRequest& request, const Tables& tables) {
  const InstanceRoute* found =
      request.instance.empty() ? default_instance(tables) : tables.instance(request.instance);
  if (found == nullptr) {
    return usage("--instance: expected an [[object]] or [[program]] of the deployment, found '" +
                 request.instance + "'");
  }
  if (const DAppEntry* dapp = dapp_of(tables.deployment, found->id)) {
    return usage("`parley explore` does not explore DApps such as '" + dapp->name +
                 "'; run `parley check " + shell_word(dapp->source) + '`');
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    if (program.name != found->name || program.topology.empty()) continue;
    const std::string& source = program.program.name;
    return usage("`parley explore` does not explore .pf protocols such as '" + program.name +
                 "'; add a TEST to its source and run `parley check " +
                 (source.ends_with(".pf") ? shell_word(source) : "FILE.pf") + '`');
  }
  return found;
}

Result<ExploreOptions> options_of(const ExploreRequest& request, const Tables& tables,
                                  const System& system, InstanceId instance) {
  const Deployment& deployment = tables.deployment;
  ExploreOptions options;
  options.object = instance;
  options.attempts = request.attempts;
  options.crashes = request.crashes;
  options.duplicates = request.duplicates;
  options.timers = request.timers.value_or(options.timers);
  options.refinement = request.refinement;
  options.depth_max = request.depth_max.value_or(options.depth_max);
  options.states_max = request.states_max.value_or(states_max_unasked);
  options.memory_max = request.memory_max;
  if (deployment.object(instance) == nullptr) {
    const Result<std::vector<PrincipalId>> clients = named_clients(request, deployment);
    if (!clients) return clients.error();
    Status given = choose_inputs(tables, system, *clients, request.methods, options);
    if (!given) return usage(given.error().message);
    return options;
  }
  const ObjectEntry& object = *deployment.object(instance);
  if (Status chosen =
          choose_clients(request, deployment, object, *tables.initial_state(instance), options);
      !chosen) {
    return chosen.error();
  }
  if (Status chosen = choose_symmetric(request, deployment, object, options); !chosen) {
    return chosen.error();
  }
  return options;
}

int deliver(const ExploreRequest& request, const ExploreReport& report) {
  const Exploration& found = report.found;
  if (!request.trace.empty() && found.counterexample) {
    const Status written = write_output_file(request.trace, story_as_json(*found.counterexample));
    if (!written) return fail(written.error(), request.json);
  }
  fmt::print("{}", request.json ? as_json(report) : as_text(report));
  if (found.counterexample) return exit_code::check_failed;
  return found.exhausted() ? exit_code::ok : exit_code::undecided;
}

/// Runs the search. `report` always describes what has been done, for the watchdog to print.
void search(const System& system, const ExploreOptions& options, LimitWatchdog& watchdog,
            SearchWatch& display, ExploreReport& report) {
  constexpr double seconds_between_displays = 0.2;
  double displayed_at = 0;
  std::string_view limit;
  Exploration found = explore(system, options, [&](const Exploration& so_far) {
    watchdog.update([&] {
      report.found = so_far;
      if (watchdog.seconds() < displayed_at + seconds_between_displays) return;
      displayed_at = watchdog.seconds();
      display(so_far);
    });
    limit = watchdog.limit_reached();
    return limit.empty();
  });
  if (limit == "memory") {
    // The explorer attributes every stop by the callback to the time limit.
    std::erase(found.bounds_hit, "time");
    std::erase(found.bounds_hit, "memory");
    found.bounds_hit.emplace_back("memory");
  }
  watchdog.update([&] { report.found = std::move(found); });
}

/// What the instance's source declares and the explorer never evaluates.
std::vector<std::string> unexplored_properties(const OpenedDeployment& opened,
                                               const std::string& instance, bool is_program) {
  std::vector<std::string> names;
  const CheckedPrograms all{opened.deployment, *opened.catalogue, opened.backend_sources, &sha256};
  for (const auto& program : all.programs) {
    if (program->instance() != instance) continue;
    for (const CheckedProperty& checked : program->properties()) {
      if (!is_program || checked.kind != CheckKind::Invariant)
        names.push_back(checked.property.name);
    }
  }
  return names;
}

/// Fills in `report`, or returns the exit code of an error that it has printed.
std::optional<int> open_and_search(const ExploreRequest& request, LimitWatchdog& watchdog,
                                   SearchWatch& display, ExploreReport& report) {
  const auto opening = open_deployment(
      request.file, {.directories = {request.directories.begin(), request.directories.end()},
                     .exploration = true,
                     .json = request.json});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const auto tables = std::get<OpenedDeployment>(opening).tables();
  if (!tables) return fail(tables.error(), request.json);

  const Result<const InstanceRoute*> chosen = instance_of(request, **tables);
  if (!chosen) return fail(exit_code::usage, chosen.error().message, request.json);
  const InstanceRoute& instance = **chosen;
  const System system = system_of(**tables, instance.id);
  const Result<ExploreOptions> options = options_of(request, **tables, system, instance.id);
  if (!options) return fail(exit_code::usage, options.error().message, request.json);
  if (const auto fault = options_fault(system, *options)) {
    return fail(exit_code::usage, "--" + *fault, request.json);
  }

  std::vector<std::string> unexplored = unexplored_properties(
      std::get<OpenedDeployment>(opening), instance.name, system.program != nullptr);
  watchdog.update([&] {
    report.instance = instance.name;
    report.properties_left_out = std::move(unexplored);
    if (system.program != nullptr) {
      report.backend = "program";
      report.left_out = system.program->left_out();
    } else {
      report.backend = (*tables)->deployment.object(instance.id)->backend.name;
    }
    report.clients = options->clients.size();
    for (const auto& [principal, inputs] : options->inputs) report.clients += inputs.size();
    report.symmetric = options->symmetric.size() > 1;
  });
  search(system, *options, watchdog, display, report);
  return std::nullopt;
}

}  // namespace

int explore_deployment(const ExploreRequest& request) {
  ExploreReport report;
  SearchWatch display;
  {
    const auto give_up = [&](std::string_view limit) {
      display.end();
      report.seconds = display.seconds();
      report.found.bounds_hit = {std::string{limit}};
      return deliver(request, report);
    };
    LimitWatchdog watchdog{{request.time_limit, request.memory_max}, give_up};
    if (const std::optional<int> exit = open_and_search(request, watchdog, display, report)) {
      return *exit;
    }
  }
  display.end();
  report.seconds = display.seconds();
  return deliver(request, report);
}

}  // namespace parley
