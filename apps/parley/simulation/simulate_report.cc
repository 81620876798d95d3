// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/simulate_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/parley/campaign/checks_report.h"
#include "apps/parley/server/output_screen.h"
#include "apps/text/comma_separated.h"
#include "apps/text/json_writer.h"
#include "apps/text/text_table.h"
#include "core/text/text.h"

namespace parley {
namespace {

double seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

std::uint64_t per_second(std::uint64_t count, Duration elapsed) {
  return elapsed.count() <= 0
             ? 0
             : static_cast<std::uint64_t>(static_cast<double>(count) / seconds(elapsed));
}

std::string replay_command(const SimulateOutcome& outcome, const RunReport& run) {
  return fmt::format("parley simulate {} --seed {} --shrink{}", shell_word(outcome.file), run.seed,
                     outcome.options);
}

std::string joined(const std::vector<FaultClass>& faults) {
  std::vector<std::string> names;
  for (const FaultClass fault : faults) names.emplace_back(name_of(fault));
  return names.empty() ? "none" : comma_separated(names);
}

std::vector<std::string> behaviours_of(const RunReport& run) {
  std::vector<std::string> names;
  names.reserve(run.behaviours.size());
  for (const auto& [behaviour, actions] : run.behaviours) names.emplace_back(name_of(behaviour));
  return names;
}

/// A table of runs and their violations, with a last column for a remark.
TextTable verdicts_table() {
  return {.columns = {{.width = 20}, {"", 8, true}, {.width = 5}, {"", 4, true}, {.width = 11}, {}},
          .indent = 2,
          .gap = 1};
}

TableRow verdict_row(std::string_view name, std::uint64_t runs, std::uint64_t violations) {
  return {{std::string{name}, std::to_string(runs), runs == 1 ? "run" : "runs",
           std::to_string(violations), violations == 1 ? "violation" : "violations"}};
}

std::string behaviours_text(const CampaignReport& report) {
  if (report.behaviours.empty()) return {};
  TextTable table = verdicts_table();
  for (const auto& [behaviour, verdict] : report.behaviours) {
    table.rows.push_back(verdict_row(name_of(behaviour), verdict.runs, verdict.violations));
    table.rows.back().cells.push_back(verdict.actions == 0
                                          ? "never acted"
                                          : count_text(verdict.actions, "action") + " in " +
                                                count_text(verdict.runs_acted, "run"));
  }
  return "Byzantine behaviours:\n" + table_text(table, output_screen());
}

void write_behaviours(JsonWriter& json, const CampaignReport& report) {
  if (report.behaviours.empty()) return;
  json.key("behaviours").begin_array();
  for (const auto& [behaviour, verdict] : report.behaviours) {
    json.begin_object().key("name").text(name_of(behaviour));
    json.key("runs").number(verdict.runs).key("runs_acted").number(verdict.runs_acted);
    json.key("actions").number(verdict.actions);
    json.key("violations").number(verdict.violations).end_object();
  }
  json.end_array();
}

std::string calls_text(const CampaignReport& report) {
  std::string out = report.calls.empty() ? "" : "calls:\n";
  for (const auto& [name, calls] : report.calls) {
    out += fmt::format("  {}: {} succeeded, {} refused, {} not applied, {} unknown\n", name,
                       calls.ok, calls.refused, calls.not_applied, calls.unknown);
  }
  return out;
}

void write_calls(JsonWriter& json, const CampaignReport& report) {
  if (report.calls.empty()) return;
  json.key("calls").begin_object();
  for (const auto& [name, calls] : report.calls) {
    json.key(name).begin_object().key("ok").number(calls.ok).key("refused").number(calls.refused);
    json.key("not_applied").number(calls.not_applied);
    json.key("unknown").number(calls.unknown).end_object();
  }
  json.end_object();
}

std::string violation_text(const SimulateOutcome& outcome, const RunReport& run) {
  std::string out =
      fmt::format("\nseed {}: {}: {}\n  faults: {}\n", run.seed, run.violation->invariant,
                  run.violation->message, joined(run.faults));
  if (!run.byzantine.empty()) {
    out +=
        fmt::format("  Byzantine: {} ({})\n", comma_separated(run.byzantine),
                    run.behaviours.empty() ? "no behaviour" : comma_separated(behaviours_of(run)));
  }
  for (const std::string& line : run.log) out += fmt::format("    {}\n", line);
  return out + fmt::format("  again:  {}\n", replay_command(outcome, run));
}

/// The verdict, and everything that makes it weaker than it looks.
std::string summary(const SimulateOutcome& outcome) {
  const CampaignReport& report = outcome.report;
  std::string out = count_text(report.violations.size(), "violation");
  if (report.violations.empty() &&
      std::none_of(report.checks.begin(), report.checks.end(),
                   [](const CheckTally& check) { return check.evaluations > 0; })) {
    out += ", but nothing was checked";
  }
  const auto has_acted = [](const auto& entry) { return entry.second.actions > 0; };
  if ((outcome.plan.byzantine.is_active() || !report.behaviours.empty()) &&
      std::ranges::none_of(report.behaviours, has_acted)) {
    out += "; no Byzantine node ever misbehaved";
  }
  if (report.runs < outcome.plan.seeds) {
    out += fmt::format("; only {} of {} ran", report.runs, count_text(outcome.plan.seeds, "seed"));
  }
  if (report.callers > 0) {
    out += fmt::format("; {} of {} finished", report.callers_done,
                       count_text(report.callers, "caller"));
  }
  for (const auto& [name, calls] : report.calls) {
    if (calls.ok == 0) out += fmt::format("; no call of {} succeeded", name);
  }
  if (report.inputs_offered > 0) {
    out += fmt::format("; {} offered", count_text(report.inputs_offered, "input"));
  } else if (outcome.has_programs) {
    out += "; no input was ever offered to a program";
  } else if (report.callers == 0) {
    out += "; no caller ever made a request";
  }
  for (const CheckTally& check : report.checks) {
    if (check.runs_undecided > 0) out += fmt::format("; {} is undecided", title_of(check));
    if (check.name != "progress_after_heal" || check.remarks.empty()) continue;
    std::uint64_t excused = 0;
    for (const auto& [reason, runs] : check.remarks) excused += runs;
    out += fmt::format("; {} stopped with an excuse", count_text(excused, "run"));
  }
  if (!outcome.notes_missed.empty()) {
    out += "; notes expected and not reached: " + comma_separated(outcome.notes_missed);
  }
  return out + '\n';
}

void write_violation(JsonWriter& json, const SimulateOutcome& outcome, const RunReport& run) {
  json.begin_object();
  json.key("seed").number(run.seed);
  json.key("invariant").text(run.violation->invariant);
  json.key("message").text(run.violation->message);
  json.key("digest").text(fmt::format("{:016x}", run.digest));
  json.key("faults").begin_array();
  for (const FaultClass fault : run.faults) json.text(name_of(fault));
  json.end_array();
  if (!run.byzantine.empty()) {
    json.key("byzantine").texts(run.byzantine).key("behaviours").texts(behaviours_of(run));
  }
  json.key("command").text(replay_command(outcome, run));
  json.end_object();
}

std::string shards_text(const SimulateOutcome& outcome) {
  if (const auto& record = outcome.shard) {
    return fmt::format("  shard {}/{} of a campaign of {}\n", record->shard.index,
                       record->shard.count, count_text(record->campaign.count, "seed"));
  }
  constexpr std::size_t listed_max = 20;
  const std::vector<std::uint64_t>& missing = outcome.missing_shards;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < std::min(missing.size(), listed_max); ++i) {
    names.push_back(std::to_string(missing[i]));
  }
  if (missing.size() > listed_max)
    names.push_back(fmt::format("{} more", missing.size() - listed_max));
  return names.empty() ? "" : "  missing shards: " + comma_separated(names) + '\n';
}

void write_shard(JsonWriter& json, const SimulateOutcome& outcome, const ShardRecord& record) {
  json.key("shard").begin_object();
  json.key("index").number(record.shard.index).key("count").number(record.shard.count);
  json.key("first_seed").number(record.campaign.first).key("seeds").number(record.campaign.count);
  json.key("fingerprint").text(record.fingerprint).key("options").text(outcome.options);
  json.key("swarm").boolean(outcome.plan.swarm).key("has_programs").boolean(outcome.has_programs);
  json.key("notes_expected").texts(outcome.plan.notes_expected);
  json.key("run_digests").begin_array();
  for (const std::uint64_t digest : record.run_digests) json.text(fmt::format("{:016x}", digest));
  json.end_array().end_object();
}

std::string statistics_text(const SimulateOutcome& outcome) {
  const CampaignReport& report = outcome.report;
  TextTable classes = verdicts_table();
  for (const auto& [fault, verdict] : report.classes)
    classes.rows.push_back(verdict_row(name_of(fault), verdict.runs, verdict.violations));
  std::string out = report.classes.empty() ? "" : "fault classes:\n";
  out += table_text(classes, output_screen());
  out +=
      fmt::format("{} in {:.2f} s: {} per second; {:.0f} s of virtual time\n",
                  count_text(report.machine_steps, "machine step"), seconds(outcome.elapsed),
                  per_second(report.machine_steps, outcome.elapsed), seconds(report.virtual_time));
  if (!outcome.never_reached.empty()) {
    out += fmt::format("notes never reached: {}\n", comma_separated(outcome.never_reached));
  }
  return out;
}

}  // namespace

std::string text(const SimulateOutcome& outcome, bool verbose) {
  const CampaignReport& report = outcome.report;
  std::string out = summary(outcome);
  for (const RunReport& run : report.violations) out += violation_text(outcome, run);
  if (!outcome.shrunk.empty()) out += fmt::format("\nsmaller: {}\n", outcome.shrunk);
  out += fmt::format("\n{}: {} from {}, {}{}\n", outcome.file, count_text(report.runs, "seed"),
                     outcome.plan.first_seed, count_text(report.classes.size(), "fault class"),
                     outcome.plan.swarm ? " as a swarm" : "");
  out += shards_text(outcome);
  for (const std::string& reason : outcome.left_out) out += fmt::format("  {}\n", reason);
  out += behaviours_text(report) + calls_text(report) + checks_text(report.checks);
  if (verbose) out += statistics_text(outcome);
  return out + fmt::format("digest {:016x}\n", report.digest);
}

std::string json_text(const SimulateOutcome& outcome) {
  const CampaignReport& report = outcome.report;
  JsonWriter json;
  json.begin_object();
  json.key("file").text(outcome.file);
  json.key("first_seed").number(outcome.plan.first_seed);
  json.key("seeds").number(outcome.plan.seeds);
  json.key("runs").number(report.runs);
  json.key("digest").text(fmt::format("{:016x}", report.digest));
  json.key("machine_steps").number(report.machine_steps);
  json.key("node_steps").number(report.node_steps);
  json.key("events").number(report.events);
  json.key("machine_steps_per_second").number(per_second(report.machine_steps, outcome.elapsed));
  json.key("elapsed_ms").number(outcome.elapsed.count() / 1'000'000);
  json.key("virtual_time_ms").number(report.virtual_time.count() / 1'000'000);
  json.key("callers").number(report.callers);
  json.key("callers_done").number(report.callers_done);
  json.key("inputs_offered").number(report.inputs_offered);
  write_checks(json, report.checks);
  json.key("classes").begin_array();
  for (const auto& [fault, verdict] : report.classes) {
    json.begin_object().key("name").text(name_of(fault));
    json.key("runs").number(verdict.runs);
    json.key("violations").number(verdict.violations).end_object();
  }
  json.end_array();
  write_behaviours(json, report);
  write_calls(json, report);
  json.key("notes").begin_object();
  for (const auto& [name, times] : report.notes) json.key(name).number(times);
  json.end_object();
  json.key("notes_never_reached").texts(outcome.never_reached);
  json.key("notes_missed").texts(outcome.notes_missed);
  json.key("left_out").texts(outcome.left_out);
  json.key("violations").begin_array();
  for (const RunReport& run : report.violations) write_violation(json, outcome, run);
  json.end_array();
  if (!outcome.shrunk.empty()) json.key("smaller").text(outcome.shrunk);
  if (outcome.shard) write_shard(json, outcome, *outcome.shard);
  if (!outcome.missing_shards.empty()) {
    json.key("missing_shards").begin_array();
    for (const std::uint64_t index : outcome.missing_shards) json.number(index);
    json.end_array();
  }
  json.end_object();
  return json.take();
}

}  // namespace parley
