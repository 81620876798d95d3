// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/read_shard_reports.h"

#include <charconv>
#include <nlohmann/json.hpp>

namespace parley {
namespace {

/// Converts one report. nlohmann's exceptions report missing keys and wrong types, and
/// `consistent` reports wrong values.
class ShardReportReader {
 public:
  explicit ShardReportReader(const nlohmann::json& json) {
    read_totals(json);
    read_shard(json.at("shard"));
    for (const auto& check : json.at("checked")) read_check(check, true);
    for (const auto& check : json.at("not_checked")) read_check(check, false);
    for (const auto& verdict : json.at("classes")) {
      outcome_.report.classes[fault(verdict.at("name"))] = {count(verdict.at("runs")),
                                                            count(verdict.at("violations"))};
    }
    for (const auto& verdict : json.value("behaviours", nlohmann::json::array())) {
      outcome_.report.behaviours[behaviour(verdict.at("name"))] = {
          count(verdict.at("runs")), count(verdict.at("runs_acted")), count(verdict.at("actions")),
          count(verdict.at("violations"))};
    }
    for (const auto& violation : json.at("violations")) read_violation(violation);
  }

  bool consistent() const { return consistent_; }
  SimulateOutcome take() { return std::move(outcome_); }

 private:
  std::uint64_t count(const nlohmann::json& value) {
    consistent_ = consistent_ && value.is_number_unsigned();
    return value.get<std::uint64_t>();
  }

  Duration milliseconds(const nlohmann::json& value) {
    constexpr std::uint64_t milliseconds_max = INT64_MAX / 1'000'000;
    const std::uint64_t number = std::min(count(value), milliseconds_max);
    return std::chrono::milliseconds{static_cast<std::int64_t>(number)};
  }

  std::uint64_t digest(const nlohmann::json& value) {
    const auto text = value.get<std::string>();
    std::uint64_t number = 0;
    const auto [end, status] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
    consistent_ = consistent_ && status == std::errc{} && end == text.data() + text.size();
    return number;
  }

  FaultClass fault(const nlohmann::json& value) {
    const std::optional<FaultClass> found = fault_named(value.get<std::string>());
    consistent_ = consistent_ && found.has_value();
    return found.value_or(FaultClass::CrashRestart);
  }

  Behaviour behaviour(const nlohmann::json& value) {
    const std::optional<Behaviour> found = behaviour_named(value.get<std::string>());
    consistent_ = consistent_ && found.has_value();
    return found.value_or(Behaviour::Equivocate);
  }

  void read_totals(const nlohmann::json& json) {
    CampaignReport& report = outcome_.report;
    json.at("file").get_to(outcome_.file);
    outcome_.plan.first_seed = count(json.at("first_seed"));
    outcome_.plan.seeds = count(json.at("seeds"));
    outcome_.elapsed = milliseconds(json.at("elapsed_ms"));
    json.at("left_out").get_to(outcome_.left_out);
    json.at("notes_never_reached").get_to(outcome_.never_reached);
    outcome_.shrunk = json.value("smaller", "");
    report.runs = count(json.at("runs"));
    report.machine_steps = count(json.at("machine_steps"));
    report.node_steps = count(json.at("node_steps"));
    report.events = count(json.at("events"));
    report.virtual_time = milliseconds(json.at("virtual_time_ms"));
    report.callers = count(json.at("callers"));
    report.callers_done = count(json.at("callers_done"));
    report.inputs_offered = count(json.at("inputs_offered"));
    for (const auto& note : json.at("notes").items())
      report.notes[note.key()] = count(note.value());
    if (!json.contains("calls")) return;
    for (const auto& entry : json.at("calls").items()) {
      const nlohmann::json& calls = entry.value();
      report.calls[entry.key()] = {count(calls.at("ok")), count(calls.at("refused")),
                                   count(calls.at("not_applied")), count(calls.at("unknown"))};
    }
  }

  void read_shard(const nlohmann::json& json) {
    ShardRecord record{.shard = {count(json.at("index")), count(json.at("count"))},
                       .campaign = {count(json.at("first_seed")), count(json.at("seeds"))},
                       .fingerprint = json.at("fingerprint").get<std::string>(),
                       .run_digests = {}};
    for (const auto& each : json.at("run_digests")) record.run_digests.push_back(digest(each));
    json.at("options").get_to(outcome_.options);
    json.at("swarm").get_to(outcome_.plan.swarm);
    json.at("has_programs").get_to(outcome_.has_programs);
    json.at("notes_expected").get_to(outcome_.plan.notes_expected);
    const SeedRange own{outcome_.plan.first_seed, outcome_.plan.seeds};
    consistent_ =
        consistent_ && record.shard.index < record.shard.count &&
        record.shard.count <= shards_count_max && record.shard.part_of(record.campaign) == own &&
        record.run_digests.size() == outcome_.report.runs && outcome_.report.runs <= own.count;
    outcome_.shard = std::move(record);
  }

  CheckKind kind(const nlohmann::json& value) {
    for (const CheckKind each : {CheckKind::BuiltIn, CheckKind::Invariant, CheckKind::Audit,
                                 CheckKind::Sometimes, CheckKind::LeadsTo}) {
      if (value.get<std::string>() == name_of(each)) return each;
    }
    consistent_ = false;
    return CheckKind::BuiltIn;
  }

  void read_check(const nlohmann::json& json, bool evaluated) {
    CheckTally check{.kind = kind(json.at("kind")),
                     .instance = json.at("instance").get<std::string>(),
                     .name = json.at("name").get<std::string>()};
    if (evaluated) {
      check.evaluations = count(json.at("evaluations"));
      json.at("unit").get_to(check.unit);
      json.at("remarks").get_to(check.remarks);
      if (json.contains("runs_reached")) check.runs_reached = count(json.at("runs_reached"));
      if (json.contains("excused")) check.excused = count(json.at("excused"));
    } else {
      json.at("reason").get_to(check.why_not);
      if (json.contains("remarks")) json.at("remarks").get_to(check.remarks);
    }
    check.runs_undecided = count(json.at("runs_undecided"));
    outcome_.report.checks.push_back(std::move(check));
  }

  void read_violation(const nlohmann::json& json) {
    RunReport run;
    run.seed = count(json.at("seed"));
    run.digest = digest(json.at("digest"));
    run.violation = Violation{.invariant = json.at("invariant").get<std::string>(),
                              .message = json.at("message").get<std::string>()};
    for (const auto& name : json.at("faults")) run.faults.push_back(fault(name));
    if (json.contains("byzantine")) {
      json.at("byzantine").get_to(run.byzantine);
      for (const auto& name : json.at("behaviours")) run.behaviours[behaviour(name)] = 0;
    }
    outcome_.report.violations.push_back(std::move(run));
  }

  SimulateOutcome outcome_;
  bool consistent_ = true;
};

}  // namespace

Result<std::vector<SimulateOutcome>> read_shard_reports(std::istream& in, const std::string& name) {
  const auto refuse = [&](const std::string& found) {
    return Error{
        ErrorCode::BadSource,
        name + ": expected reports of `parley simulate --shard I/N --json`, found " + found};
  };
  std::vector<SimulateOutcome> reports;
  try {
    while (!(in >> std::ws).eof()) {
      nlohmann::json json;
      in >> json;
      if (json.is_array()) return refuse("a list, as a shard prints when it cannot start");
      if (!json.contains("shard")) return refuse("JSON without the key 'shard'");
      ShardReportReader reader{json};
      if (!reader.consistent()) return refuse("a report with inconsistent values");
      reports.push_back(reader.take());
    }
  } catch (const std::exception& error) {
    return refuse(std::string{"a damaged or incomplete one: "} + error.what());
  }
  if (reports.empty()) return refuse("nothing");
  return reports;
}

}  // namespace parley
