// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/tune_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/tune/mechanism_timing.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/tuning/candidates.h"
#include "apps/parley/tuning/costs_file.h"
#include "apps/parley/tuning/host_timing.h"
#include "apps/parley/tuning/network_file.h"
#include "apps/parley/tuning/overload.h"
#include "apps/parley/tuning/tune_report.h"
#include "apps/parley/tuning/workload_options.h"
#include "core/loader/sha256.h"

namespace parley::tune {
namespace {

/// The costs under which the protocol's steps are timed. They only affect the size of batches.
constexpr ProtocolCosts assumed_protocol_costs{{2'000, 500, 3'000, 2'000, 1'000, 1'000}};

/// Loads `wanted`, and the plugins that a choice may name. One of those may be refused.
LoadedPlugins load_with_options(const PluginScan& scan, std::vector<PluginKey> wanted) {
  LoadedPlugins loaded = load_isolated(scan, wanted);
  const PluginSchemas schemas = schemas_of(scan);
  std::vector<PluginKey> options{{PARLEY_KIND_TOPOLOGY, "star"}};
  for (const parley_kind kind : {PARLEY_KIND_AUTHENTICATOR, PARLEY_KIND_DISSEMINATOR}) {
    for (const PluginSchema* plugin : schemas.of_kind(kind)) {
      if (!plugin->has(PARLEY_GUARANTEE_EXPLORATION_ONLY)) options.emplace_back(kind, plugin->name);
    }
  }
  const LoadedPlugins more = load_isolated(scan, options);
  for (const auto& [kind, name] : options) {
    if (const Plugin* plugin = more.catalogue.find(kind, name)) loaded.catalogue.add(*plugin);
  }
  return loaded;
}

/// Reads the costs that were given, and measures those of the host and the mechanisms otherwise.
Result<Costs> basic_costs(const TuneRequest& request, const Catalogue& catalogue,
                          ProgressLine& progress) {
  Costs costs;
  if (request.costs.empty()) {
    const Result<HostCosts> host = time_host();
    if (!host) return host.error();
    costs.host = *host;
  } else {
    Result<Costs> given = read_costs(request.costs);
    if (!given) return given.error();
    costs = std::move(*given);
  }
  for (const Plugin* plugin : catalogue.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
    const std::string name = plugin->descriptor->name;
    if (costs.mechanisms.contains(name)) continue;
    progress.update("measuring " + name);
    costs.mechanisms[name] = time_mechanism(*plugin, &real_time);
  }
  return costs;
}

Status save_costs(const TuneRequest& request, const Costs& costs) {
  if (request.save_costs.empty()) return {};
  return write_output_file(request.save_costs, costs_toml(costs));
}

Result<std::string> list_mechanisms(const TuneRequest& request) {
  ProgressLine progress{"measuring"};
  const std::vector<std::filesystem::path> directories{request.directories.begin(),
                                                       request.directories.end()};
  const LoadedPlugins plugins =
      load_with_options(scan_plugins(plugin_directories(directories)), {});
  const Result<Costs> costs = basic_costs(request, plugins.catalogue, progress);
  if (!costs) return costs.error();
  if (Status saved = save_costs(request, *costs); !saved) return saved.error();
  return request.json ? mechanisms_json(*costs) : mechanisms_text(*costs);
}

Allowed allowed_by(const TuneRequest& request) {
  Allowed allowed;
  for (const std::string& word : request.allow) {
    const std::size_t mark = word.find('=');
    allowed[word.substr(0, mark)] = mark == std::string::npos ? "" : word.substr(mark + 1);
  }
  return allowed;
}

/// One run of the command, once its inputs have been read.
class Tuning {
 public:
  struct Inputs {
    const TuneRequest& request;
    const Tables& tables;
    const PluginSchemas& schemas;
    const Environment& environment;
    const Workload& workload;
  };

  Tuning(const Inputs& inputs, SourceText file, RuleSpace space)
      : request_(inputs.request),
        tables_(inputs.tables),
        space_(std::move(space)),
        candidates_(std::move(file), inputs.schemas, space_),
        testbed_{*tables_.catalogue, &sha256, inputs.environment, inputs.workload.load, costs_},
        report_{.file = request_.file.string(),
                .instance = tables_.instance(testbed_.load.instance)->name,
                .goal = request_.goal,
                .workload = inputs.workload.description} {}

  Result<TuneReport> run() {
    if (const Result<Deployment> simplest = candidates_.deployment(Choice(space_.sizes().size()));
        !simplest && !request_.predict) {
      return Error{ErrorCode::Configuration,
                   "cannot add rules to " + report_.file + ": " + simplest.error().message};
    }
    if (Status measured = measure(); !measured) return measured.error();
    report_.as_written = predict(tables_.deployment, testbed_);
    if (request_.predict && !report_.as_written) return report_.as_written.error();
    if (request_.predict) return report_;
    narrow();
    search();
    if (!report_.proposals.empty()) return report_;
    return Error{ErrorCode::Unavailable, "no choice completes the workload on this network"};
  }

 private:
  std::string protocol_name() const {
    const Deployment& deployment = tables_.deployment;
    const InstanceId id = testbed_.load.instance;
    const ObjectEntry* const object = deployment.object(id);
    const std::filesystem::path name =
        object != nullptr ? object->backend.name : deployment.program(id)->program.name;
    return name.filename().string();
  }

  Status measure() {
    Result<Costs> basic = basic_costs(request_, *tables_.catalogue, progress_);
    if (!basic) return basic.error();
    costs_ = std::move(*basic);
    const std::string name = protocol_name();
    if (!costs_.protocols.contains(name)) {
      progress_.update("measuring " + name);
      const Result<ProtocolCosts> fitted = time_protocol();
      if (!fitted) return fitted.error();
      costs_.protocols[name] = *fitted;
    }
    testbed_.protocol = costs_.protocols.at(name);
    return save_costs(request_, costs_);
  }

  /// Times the simplest choice with and without batches, which separates frames from statements.
  /// It uses the default network, because the user's may be too slow for that choice.
  Result<ProtocolCosts> time_protocol() const {
    const Result<Environment> fast = read_environment({}, tables_.deployment);
    const Testbed timed{testbed_.catalogue, testbed_.hash, *fast,
                        testbed_.load,      costs_,        assumed_protocol_costs};
    std::vector<StepSample> samples;
    Choice choice(space_.dimensions.size());
    const auto batch = std::ranges::find(space_.dimensions, Aspect::Batch, &Dimension::aspect);
    for (const std::size_t option : {0U, 1U}) {
      choice[static_cast<std::size_t>(batch - space_.dimensions.begin())] = option;
      const Result<Deployment> legal = candidates_.deployment(choice);
      const auto steps = time_steps(legal ? *legal : tables_.deployment, timed, &real_time);
      if (!steps) return steps.error();
      samples.insert(samples.end(), steps->begin(), steps->end());
    }
    return fit_protocol_costs(samples);
  }

  /// Removes the options that the user does not vary, and those that are illegal in this file.
  void narrow() {
    for (std::size_t i = 0; i < space_.dimensions.size(); ++i) {
      Dimension& dimension = space_.dimensions[i];
      const std::string aspect = aspect_names[static_cast<std::size_t>(dimension.aspect)];
      if (!request_.vary.empty() && !std::ranges::contains(request_.vary, aspect)) {
        dimension.options.resize(1);
      }
      Choice choice(space_.dimensions.size());
      for (choice[i] = 1; choice[i] < dimension.options.size();) {
        const Result<Deployment> legal = candidates_.deployment(choice);
        if (legal) {
          ++choice[i];
          continue;
        }
        const auto option = dimension.options.begin() + static_cast<std::ptrdiff_t>(choice[i]);
        report_.left_out.push_back(fmt::format("{} ({})", option->name, legal.error().message));
        dimension.options.erase(option);
      }
    }
  }

  std::vector<Score> evaluate(const std::vector<Choice>& choices) {
    const std::size_t jobs =
        request_.jobs != 0 ? request_.jobs : std::thread::hardware_concurrency();
    const auto results = candidates_.predict_all(choices, testbed_, jobs, [this] {
      progress_.update(fmt::format("simulated {} of {} choices", ++finished_, report_.choices));
    });
    std::vector<Score> scores(choices.size());
    for (std::size_t i = 0; i < choices.size(); ++i) {
      const bool is_illegal = !results[i] && results[i].error().code == ErrorCode::Configuration;
      ++(is_illegal ? report_.refused : report_.simulated);
      if (!results[i] && !is_illegal) ++report_.stalled;
      if (!results[i]) continue;
      predictions_.emplace(choices[i], *results[i]);
      scores[i] = cost_for(request_.goal, *results[i]);
    }
    return scores;
  }

  void search() {
    Search among{space_.sizes(), [this](const auto& choices) { return evaluate(choices); }};
    report_.line = candidates_.line();
    report_.choices = among.space_size();
    if (request_.exhaustive) {
      among.exhaust();
    } else {
      among.climb();
    }
    const OverloadTest overload{request_.goal, testbed_, tables_.deployment, report_.as_written};
    report_.overload_clients = overload.clients();
    std::map<Choice, Prediction> overloaded;
    const auto holds_up = [&](const Choice& choice) {
      if (overload.is_worse_than_file(predictions_.at(choice))) return false;
      progress_.update("simulating a choice under more load");
      const Result<Prediction> loaded = overload.predict(*candidates_.deployment(choice));
      if (loaded) overloaded.emplace(choice, *loaded);
      if (overload.holds_up(predictions_.at(choice), loaded)) return true;
      fragile_.insert(choice);
      return false;
    };
    for (const Choice& choice : among.best(request_.top, holds_up)) {
      Proposal& proposal = report_.proposals.emplace_back(explain(choice));
      if (overloaded.contains(choice)) proposal.overloaded = overloaded.at(choice);
    }
    report_.fragile = fragile_.size();
    report_.keeps_file = report_.proposals.empty() && report_.as_written;
    if (report_.keeps_file)
      report_.proposals.push_back({*report_.as_written, {}, {"Keep the rules of the file."}});
  }

  /// The search has evaluated the choice without each one of its options.
  Proposal explain(const Choice& choice) const {
    Proposal proposal{.prediction = predictions_.at(choice), .toml = space_.toml(choice)};
    for (std::size_t i = 0; i < choice.size(); ++i) {
      const Dimension& dimension = space_.dimensions[i];
      const std::string& option = dimension.options[choice[i]].name;
      proposal.options.emplace_back(dimension.name, option);
      if (choice[i] == 0) continue;
      Choice simpler = choice;
      simpler[i] = 0;
      const auto without = predictions_.find(simpler);
      const std::string effect =
          fragile_.contains(simpler) ? "holds up under more load, unlike"
          : without == predictions_.end()
              ? "is legal and completes the workload, unlike"
              : "gives " + comparison(request_.goal, proposal.prediction, without->second);
      proposal.reasons.push_back(fmt::format("{}: '{}' {} '{}'.", dimension.name, option, effect,
                                             dimension.options.front().name));
    }
    if (proposal.reasons.empty()) proposal.reasons.emplace_back("These are the simplest rules.");
    return proposal;
  }

  const TuneRequest& request_;
  const Tables& tables_;
  RuleSpace space_;
  Candidates candidates_;
  Costs costs_;
  Testbed testbed_;
  TuneReport report_;
  std::map<Choice, Prediction> predictions_;
  std::set<Choice> fragile_;  ///< They have failed the OverloadTest.
  std::atomic<std::size_t> finished_ = 0;
  ProgressLine progress_{"measuring"};
};

Result<std::string> tune_opened(const TuneRequest& request, const OpenedDeployment& opened,
                                const PluginSchemas& schemas) {
  const auto tables = opened.tables();
  if (!tables) return tables.error();
  const Result<Environment> environment = read_environment(request.network, opened.deployment);
  if (!environment) return environment.error();
  const Result<Workload> workload = make_workload(request, **tables);
  if (!workload) return workload.error();
  Result<RuleSpace> space = RuleSpace::make(**tables, *(*tables)->instance(workload->load.instance),
                                            *environment, allowed_by(request));
  if (!space) return space.error();
  const Result<std::string> text = read_text_file(request.file, limits::toml_size_max);
  if (!text) return text.error();
  const Result<TuneReport> report = Tuning{{request, **tables, schemas, *environment, *workload},
                                           {request.file.string(), *text},
                                           std::move(*space)}
                                        .run();
  if (!report) return report.error();
  return request.json ? report_json(*report) : report_text(*report);
}

int print_result(const Result<std::string>& result, bool json) {
  if (result) {
    fmt::print("{}", *result);
    return exit_code::ok;
  }
  const bool stalled = result.error().code == ErrorCode::Unavailable;
  return stalled ? fail(exit_code::undecided, result.error().message, json)
                 : fail(result.error(), json);
}

}  // namespace

int tune(const TuneRequest& request) {
  if (request.mechanisms) return print_result(list_mechanisms(request), request.json);
  if (request.file.empty()) {
    return fail(exit_code::usage, "expected a deployment file or --mechanisms", request.json);
  }
  PluginSchemas schemas;
  const auto load = [&](const PluginScan& scan, std::vector<PluginKey> wanted) {
    schemas = schemas_of(scan);
    return load_with_options(scan, std::move(wanted));
  };
  const auto opened = open_deployment(
      request.file, {.directories = {request.directories.begin(), request.directories.end()},
                     .json = request.json,
                     .load = load});
  if (const int* exit = std::get_if<int>(&opened)) return *exit;
  return print_result(tune_opened(request, std::get<OpenedDeployment>(opened), schemas),
                      request.json);
}

}  // namespace parley::tune
