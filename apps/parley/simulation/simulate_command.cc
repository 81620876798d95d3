// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/simulate_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>
#include <variant>

#include "apps/assembly/plugin_uses.h"
#include "apps/checkers/trace/trace.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/apply/change_script.h"
#include "apps/parley/campaign/campaign.h"
#include "apps/parley/campaign/document_reader.h"
#include "apps/parley/campaign/plan_toml.h"
#include "apps/parley/campaign/trace_files.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/simulation/byzantine_options.h"
#include "apps/parley/simulation/merge_shards.h"
#include "apps/parley/simulation/run_diagram.h"
#include "apps/parley/simulation/simulate_report.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"
#include "parley_version.h"

namespace parley {
namespace {

std::optional<std::string> read_file(const std::string& path) {
  std::ifstream in{path, std::ios::binary};
  if (!in) return std::nullopt;
  return std::string{std::istreambuf_iterator<char>{in}, {}};
}

/// The plan in the file, or none if that is a deployment; or what to exit with, when all there is
/// to say was said.
std::variant<std::optional<Plan>, int> plan_of(const SimulateRequest& request) {
  const std::optional<std::string> text = read_file(request.file);
  if (!text) {
    return fail(exit_code::configuration, request.file + ": cannot be read", request.json);
  }
  if (!is_plan(*text)) return std::nullopt;
  PlanReading reading = read_plan({request.file, *text});
  if (reading.plan) return std::move(reading.plan);
  say_what_is_wrong(reading.diagnostics, reading.sources, request.json);
  return exit_code::configuration;
}

/// Effect: the plan has exactly the named faults, as it describes them where it does.
Status choose_faults(Plan& plan, std::string_view list) {
  std::vector<FaultPlan> chosen;
  while (!list.empty() && list != "none") {
    const std::string_view name = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), name.size() + 1));
    const std::optional<FaultClass> fault = fault_named(name);
    if (!fault) {
      std::string names;
      for (const std::string_view known : fault_names) names += ' ' + std::string{known};
      return Error{ErrorCode::Configuration, "--faults: expected one or more of" + names +
                                                 ", found '" + std::string{name} + "'"};
    }
    const std::size_t before = chosen.size();
    for (const FaultPlan& planned : plan.faults) {
      if (planned.fault == *fault) chosen.push_back(planned);
    }
    if (chosen.size() == before) chosen.push_back({.fault = *fault});
  }
  plan.faults = std::move(chosen);
  plan.swarm = false;
  return {};
}

Status apply(const SimulateRequest& request, Plan& plan) {
  plan.seeds = request.seed ? 1 : request.seeds.value_or(plan.seeds);
  plan.first_seed = request.seed ? *request.seed : request.first.value_or(plan.first_seed);
  plan.hurt_ticks = request.ticks.value_or(plan.hurt_ticks);
  for (WorkloadPlan& workload : plan.workloads) {
    workload.clients = request.clients.value_or(workload.clients);
  }
  if (!request.trace.empty() && !request.seed) {
    return Error{ErrorCode::Configuration,
                 "--trace: requires --seed, because it records a single run"};
  }
  if (Status chosen = apply_byzantine_options(request, plan.byzantine); !chosen) return chosen;
  return request.faults ? choose_faults(plan, *request.faults) : Status{};
}

/// A single run with its trace and what its processes were told, as a campaign of one.
Result<CampaignReport> run_traced(const Simulator& simulator, const Plan& plan,
                                  const SimulateRequest& request) {
  TraceFiles files{simulator.tables()};
  CampaignReport report;
  RunReport run = simulator.run(plan, plan.first_seed, &files,
                                interrupt_after(std::chrono::seconds{request.time_limit}));
  Result<std::vector<std::filesystem::path>> written = files.write(request.trace, run.histories);
  if (!run.is_interrupted) report.add(std::move(run));
  if (!written) return written.error();
  for (const std::filesystem::path& file : *written) fmt::print(stderr, "{}\n", file.string());
  return report;
}

Result<CampaignReport> run_all(const SimulateRequest& request, const Simulator& simulator,
                               const Plan& plan, std::optional<ShardRecord>& shard) {
  if (!request.trace.empty()) return run_traced(simulator, plan, request);
  const std::string seeds = count_text(plan.seeds, "seed");
  ProgressLine line{"0 of " + seeds};
  const auto show = [&](const CampaignReport& report) {
    if (!line.is_shown()) return;
    line.update(fmt::format("{} of {}, {}", report.runs, seeds,
                            count_text(report.violations.size(), "violation")));
  };
  return run_campaign(simulator, plan,
                      {.first_seed = plan.first_seed,
                       .seeds = plan.seeds,
                       .jobs = std::max(1u, request.jobs),
                       .time_limit = std::chrono::seconds{request.time_limit},
                       .run_digests = shard ? &shard->run_digests : nullptr},
                      show);
}

/// Options that make a plan out of the file's: what the replaying command needs.
std::string options_of(const SimulateRequest& request) {
  std::string options;
  if (request.faults) options += " --faults " + shell_word(*request.faults);
  if (request.clients) options += " --clients " + std::to_string(*request.clients);
  if (request.ticks) options += " --ticks " + std::to_string(*request.ticks);
  options += byzantine_options_of(request);
  for (const std::string& file : request.reloads) options += " --reload " + shell_word(file);
  for (const std::string& file : request.applies) options += " --apply " + shell_word(file);
  for (const std::string& name : request.deletes) options += " --delete " + shell_word(name);
  for (const std::string& name : request.renews) options += " --renew " + shell_word(name);
  if (request.ideal) options += " --ideal";
  if (!request.invariants) options += " --no-invariants";
  if (!request.refinement) options += " --no-refinement";
  if (!request.properties) options += " --no-properties";
  for (const std::string& directory : request.directories)
    options += " --directory " + shell_word(directory);
  return options;
}

std::string command_of_seed(const SimulateRequest& request, std::uint64_t seed) {
  return "parley simulate " + shell_word(request.file) + " --seed " + std::to_string(seed) +
         options_of(request);
}

/// The command for `smaller`, which shows the same violation as `plan`.
std::string shrunk_command(const SimulateRequest& request, const Plan& plan, const Plan& smaller,
                           std::uint64_t seed) {
  SimulateRequest again = request;
  std::string faults;
  for (const FaultPlan& fault : smaller.faults) {
    const std::string name{name_of(fault.fault)};
    faults += (faults.empty() ? "" : ",") + name;
  }
  again.faults = faults.empty() ? "none" : faults;
  if (smaller.workloads.size() == 1) again.clients = smaller.workloads.front().clients;
  if (plan.byzantine.is_active()) again.behaviours = behaviours_option(smaller.byzantine);
  again.ticks = smaller.hurt_ticks;
  return command_of_seed(again, seed);
}

int exit_code_of(const SimulateOutcome& outcome) {
  if (!outcome.report.violations.empty() || !outcome.notes_missed.empty()) {
    return exit_code::check_failed;
  }
  const bool is_open =
      std::any_of(outcome.report.checks.begin(), outcome.report.checks.end(),
                  [](const CheckTally& check) { return check.runs_undecided > 0; });
  return is_open || outcome.report.runs < outcome.plan.seeds ? exit_code::undecided : exit_code::ok;
}

/// Reads the files of --reload and --apply, and adds their plugins to `opened`. Returns those to
/// reload, or an exit code.
std::variant<std::vector<Deployment>, int> open_reloads(const SimulateRequest& request,
                                                        OpenedDeployment& opened) {
  std::vector<Deployment> versions;
  auto catalogue = std::make_unique<Catalogue>(*opened.catalogue);
  std::vector<std::string> files = request.reloads;
  files.insert(files.end(), request.applies.begin(), request.applies.end());
  for (const std::string& file : files) {
    const auto opening = open_deployment(
        file, {.directories = {request.directories.begin(), request.directories.end()},
               .exploration = true,
               .json = request.json});
    if (const int* exit = std::get_if<int>(&opening)) return *exit;
    const OpenedDeployment& next = std::get<OpenedDeployment>(opening);
    add_plugins(*catalogue, *next.catalogue);
    opened.backend_sources.insert(next.backend_sources.begin(), next.backend_sources.end());
    if (versions.size() < request.reloads.size()) versions.push_back(next.deployment);
  }
  opened.catalogue = std::move(catalogue);
  return versions;
}

std::shared_ptr<const changes::ChangeFiles> changes_of(const SimulateRequest& request,
                                                       const std::string& first) {
  if (request.applies.empty()) return nullptr;
  return std::make_shared<const changes::ChangeFiles>(changes::ChangeFiles{
      file_document_reader({request.directories.begin(), request.directories.end()}), first,
      request.applies, request.deletes, request.renews});
}

/// Covers what decides the runs of a campaign, except for paths and the code of plugins.
std::string campaign_fingerprint(SimulateRequest request, const OpenedDeployment& opened,
                                 const Tables& tables) {
  request.directories.clear();
  std::string facts =
      fmt::format("{} {} {}{}\n{}", PARLEY_VERSION, opened.digests.shared, request.digest,
                  options_of(request), read_file(request.file).value_or(""));
  for (const std::string& file : request.reloads) facts += read_file(file).value_or("");
  for (const std::string& file : request.applies) facts += read_file(file).value_or("");
  // The type of an ADO object is a digest of its code.
  for (const ObjectEntry& object : opened.deployment.objects) facts += object.object.name;
  for (const DAppEntry& dapp : opened.deployment.dapps)
    facts += read_file(dapp.source).value_or("");
  for (std::uint32_t node = 0; node < opened.deployment.principals.size(); ++node) {
    for (const auto& instance : trace_header(tables, PrincipalId{node}).instances) {
      if (facts.find(instance.source) == std::string::npos) facts += instance.source;
    }
  }
  const Digest digest = sha256(view_of(facts));
  return to_hex(ByteView{digest.bytes}.first(8));
}

/// Narrows the plan to the requested shard, if there is one.
Result<std::optional<ShardRecord>> choose_shard(const SimulateRequest& request, Plan& plan) {
  if (!request.shard) return std::optional<ShardRecord>{};
  const Result<Shard> shard = parse_shard(*request.shard);
  if (!shard) return shard.error();
  const SeedRange campaign{plan.first_seed, plan.seeds};
  plan.first_seed = shard->part_of(campaign).first;
  plan.seeds = shard->part_of(campaign).count;
  return std::optional{ShardRecord{.shard = *shard, .campaign = campaign}};
}

int print_outcome(const SimulateRequest& request, const SimulateOutcome& outcome) {
  fmt::print("{}", request.json ? json_text(outcome) : text(outcome, request.verbose));
  if (!request.report.empty()) {
    const Status written =
        replace_file(std::filesystem::absolute(request.report), view_of(json_text(outcome)));
    if (!written) return fail(written.error());
  }
  return exit_code_of(outcome);
}

/// Repeats one seed of the campaign with a story, which would slow down all the others.
Status draw_run(const SimulateRequest& request, const OpenedDeployment& opened,
                SimulateOptions options, const Plan& plan, const SimulateOutcome& outcome) {
  const std::vector<RunReport>& violations = outcome.report.violations;
  const std::uint64_t seed = violations.empty() ? plan.first_seed : violations.front().seed;
  options.keeps_story = true;
  const auto made = Simulator::make(opened.deployment, *opened.catalogue, &sha256, options);
  if (!made) return made.error();
  const RunReport run =
      (*made)->run(plan, seed, nullptr, interrupt_after(std::chrono::seconds{request.time_limit}));
  return write_diagrams(
      request.html,
      {diagram_of(run, outcome.shrunk.empty() ? command_of_seed(request, seed) : outcome.shrunk)});
}

/// Shrinks, prints and draws the outcome, as the request says. Returns the exit code.
int conclude_campaign(const SimulateRequest& request, const OpenedDeployment& opened,
                      const Simulator& simulator, SimulateOutcome outcome) {
  Plan drawn = outcome.plan;
  if (request.shrink && !outcome.report.violations.empty()) {
    const RunReport& run = outcome.report.violations.front();
    drawn = with_progress("shrinking the violation", [&] {
      return shrink(simulator, outcome.plan, run.seed, *run.violation);
    });
    outcome.shrunk = shrunk_command(request, outcome.plan, drawn, run.seed);
  }
  const int code = print_outcome(request, outcome);
  if (request.html.empty()) return code;
  const Status written = draw_run(request, opened, simulator.options(), drawn, outcome);
  return written ? code : fail(written.error());
}

/// A campaign may run for hours, so a report that could not be written is refused at the start.
Status prepare_report(const std::string& file) {
  if (file.empty()) return {};
  std::error_code ignored;
  const std::filesystem::path path = std::filesystem::absolute(file, ignored);
  const Status made = make_directory_durably(path.parent_path());
  const bool replaceable =
      !std::filesystem::exists(path, ignored) || std::filesystem::is_regular_file(path, ignored);
  if (made && replaceable && ::access(path.parent_path().c_str(), W_OK | X_OK) == 0) return {};
  return Error{ErrorCode::Io, "--report: cannot create a regular file at " + file};
}

int run_simulation(const SimulateRequest& request) {
  const auto planned = plan_of(request);
  if (const int* exit = std::get_if<int>(&planned)) return *exit;
  const auto& written = std::get<std::optional<Plan>>(planned);
  const std::string& file = written ? written->deployment : request.file;
  auto opening = open_deployment(
      file, {.directories = {request.directories.begin(), request.directories.end()},
             .exploration = true,
             .json = request.json});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  OpenedDeployment& opened = std::get<OpenedDeployment>(opening);
  const auto reloads = open_reloads(request, opened);
  if (const int* exit = std::get_if<int>(&reloads)) return *exit;
  const bool has_hierarchy = !opened.deployment.topologies.empty();
  Plan plan = written.value_or(has_hierarchy ? hierarchy_plan() : default_plan());
  if (!written && !request.applies.empty()) plan = changes::change_plan();
  plan.deployment = file;
  if (Status applied = apply(request, plan); !applied) {
    return fail(exit_code::usage, applied.error().message, request.json);
  }
  Result<std::optional<ShardRecord>> chosen = choose_shard(request, plan);
  if (!chosen) return fail(exit_code::usage, chosen.error().message, request.json);
  std::optional<ShardRecord> shard = std::move(*chosen);

  const Result<std::shared_ptr<const Simulator>> made =
      Simulator::make(opened.deployment, *opened.catalogue, &sha256,
                      {.ideal = request.ideal,
                       .invariants = request.invariants,
                       .refinement = request.refinement,
                       .digest = request.digest,
                       .backend_sources = opened.backend_sources,
                       .reloads = std::get<std::vector<Deployment>>(reloads),
                       .properties = request.properties,
                       .changes = changes_of(request, file),
                       .keeps_log = request.verbose && request.seed});
  if (!made) return fail(made.error(), request.json);
  const Simulator& simulator = **made;
  if (Status fits = simulator.check(plan); !fits) {
    return fail(exit_code::configuration, fits.error().message, request.json);
  }

  if (shard) shard->fingerprint = campaign_fingerprint(request, opened, simulator.tables());

  const auto began = std::chrono::steady_clock::now();
  Result<CampaignReport> report = run_all(request, simulator, plan, shard);
  if (!report) return fail(report.error(), request.json);
  SimulateOutcome outcome{.file = request.file,
                          .options = options_of(request),
                          .plan = plan,
                          .report = std::move(*report),
                          .elapsed = std::chrono::steady_clock::now() - began};
  outcome.has_programs = !opened.deployment.programs.empty();
  outcome.left_out = simulator.left_out(plan);
  outcome.never_reached = outcome.report.never_reached(simulator.declared_notes(plan));
  // Any shard may be the one that reaches an expected note, so only the merge can miss it.
  if (!shard) outcome.notes_missed = outcome.report.never_reached(plan.notes_expected);
  outcome.shard = std::move(shard);
  return conclude_campaign(request, opened, simulator, std::move(outcome));
}

}  // namespace

int simulate(const SimulateRequest& request) {
  if (request.file.empty() && request.merge.empty()) {
    return fail(exit_code::usage, "simulate: expected a deployment, a plan or --merge",
                request.json);
  }
  if (Status prepared = prepare_report(request.report); !prepared) {
    return fail(prepared.error(), request.json);
  }
  if (request.merge.empty()) return run_simulation(request);
  const Result<SimulateOutcome> merged = merge_shards(request.merge);
  return merged ? print_outcome(request, *merged) : fail(merged.error(), request.json);
}

}  // namespace parley
