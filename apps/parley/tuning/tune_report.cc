// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/tune_report.h"

#include <fmt/format.h>

#include <cmath>
#include <nlohmann/json.hpp>

#include "apps/parley/server/output_screen.h"
#include "apps/text/quantity.h"
#include "apps/text/text_table.h"
#include "core/text/text.h"

namespace parley::tune {
namespace {

using Json = nlohmann::ordered_json;

double in_ms(Duration time) {
  return std::chrono::duration<double, std::milli>{time}.count();
}

double in_us(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e3;
}

std::string limit_of(const Prediction& prediction) {
  const Utilization& busiest = prediction.busiest;
  const long percent = std::lround(100 * busiest.share);
  if (busiest.share >= 0.75) {
    return fmt::format("The limit is {}, which is {}% busy.", busiest.resource, percent);
  }
  if (busiest.resource.empty()) return "No resource is in use.";
  return fmt::format("No resource is saturated; the busiest is {}, at {}%.", busiest.resource,
                     percent);
}

std::string figures_of(const Prediction& prediction) {
  return fmt::format(
      "#   {:.0f} operations/s; latency {:.2f} ms (p99 {:.2f} ms); per operation {:.0f} bytes and "
      "{:.0f} us of CPU\n#   {}\n",
      prediction.throughput, in_ms(prediction.latency_mean), in_ms(prediction.latency_p99),
      prediction.bytes, in_us(prediction.cpu.count()), limit_of(prediction));
}

Json json_of(const Prediction& prediction) {
  return {{"throughput", prediction.throughput},
          {"latency_ms", in_ms(prediction.latency_mean)},
          {"latency_p99_ms", in_ms(prediction.latency_p99)},
          {"bytes", prediction.bytes},
          {"cpu_us", in_us(prediction.cpu.count())},
          {"busiest", prediction.busiest.resource},
          {"busiest_share", prediction.busiest.share}};
}

std::string dumped(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + '\n';
}

std::string proposal_text(const TuneReport& report, std::size_t position) {
  const Proposal& proposal = report.proposals[position];
  std::string text = fmt::format("\n# Choice {}", position + 1);
  if (report.as_written) {
    text += fmt::format(": {} the file as written",
                        comparison(report.goal, proposal.prediction, *report.as_written));
  }
  text += '\n' + figures_of(proposal.prediction);
  if (proposal.overloaded) {
    text += fmt::format("#   With {} clients: {:.0f} operations/s; latency {:.2f} ms\n",
                        report.overload_clients, proposal.overloaded->throughput,
                        in_ms(proposal.overloaded->latency_mean));
  }
  for (const std::string& reason : proposal.reasons) text += fmt::format("#   {}\n", reason);
  text += '\n' + proposal.toml;
  text.pop_back();
  return text;
}

}  // namespace

double cost_for(std::string_view goal, const Prediction& prediction) {
  if (goal == "latency") return in_ms(prediction.latency_mean);
  return goal == "bytes" ? prediction.bytes : 1 / prediction.throughput;
}

std::string comparison(std::string_view goal, const Prediction& one, const Prediction& other) {
  const double own = cost_for(goal, one);
  const double theirs = cost_for(goal, other);
  const double ratio = own == theirs ? 1 : goal == "throughput" ? theirs / own : own / theirs;
  return fmt::format("{:.2f} times the {} of", ratio, goal);
}

std::string report_text(const TuneReport& report) {
  std::string text = fmt::format("# Predictions for '{}' in {}\n# Workload: {}\n", report.instance,
                                 printable(report.file), printable(report.workload));
  text += "\n# The file as written\n";
  text += report.as_written ? figures_of(*report.as_written)
                            : fmt::format("#   {}\n", report.as_written.error().message);
  if (report.proposals.empty()) return text;
  text += fmt::format(
      "\n# Goal: {}. Of {} choices, {} were simulated ({} stalled) and {} were refused as "
      "illegal.\n",
      report.goal, report.choices, report.simulated, report.stalled, report.refused);
  for (const std::string& one : report.left_out)
    text += fmt::format("# Left out: {}\n", printable(one));
  if (report.fragile > 0) {
    text += fmt::format("# Left out: {} that did not hold up with {} clients.\n",
                        quantity(report.fragile, "choice"), report.overload_clients);
  }
  if (report.keeps_file)
    return text + "# No choice is better than the file as written, so keep its rules.\n";
  if (report.as_written && cost_for(report.goal, *report.as_written) <=
                               1.01 * cost_for(report.goal, report.proposals.front().prediction)) {
    text += "# No choice is more than 1% better than the file as written.\n";
  }
  text += "# Paste the rules of one choice ";
  text += report.line == 0
              ? "at the end of the file.\n"
              : fmt::format("above line {}, and keep the rules that are there.\n", report.line);
  for (std::size_t i = 0; i < report.proposals.size(); ++i) text += proposal_text(report, i);
  return text;
}

std::string report_json(const TuneReport& report) {
  Json json{{"instance", report.instance},
            {"goal", report.goal},
            {"workload", report.workload},
            {"as_written", report.as_written ? json_of(*report.as_written) : Json{}}};
  if (report.proposals.empty()) return dumped(json);
  json.update({{"choices", report.choices},
               {"simulated", report.simulated},
               {"stalled", report.stalled},
               {"refused", report.refused},
               {"fragile", report.fragile},
               {"overload_clients", report.overload_clients},
               {"left_out", report.left_out},
               {"paste_above_line", report.line == 0 ? Json{} : Json(report.line)}});
  for (const Proposal& proposal : report.proposals) {
    Json& one = json["best"].emplace_back(json_of(proposal.prediction));
    one["overloaded"] = proposal.overloaded ? json_of(*proposal.overloaded) : Json{};
    one["options"] = Json::object();
    for (const auto& [dimension, option] : proposal.options) one["options"][dimension] = option;
    one["reasons"] = proposal.reasons;
    one["toml"] = proposal.toml;
  }
  return dumped(json);
}

std::string mechanisms_text(const Costs& costs) {
  TextTable table{.columns = {{"mechanism", 16},
                              {"seal us", 9, true},
                              {"check us", 9, true},
                              {"bytes", 7, true},
                              {"batch us", 9, true},
                              {"next check us", 14, true},
                              {"serve us", 9, true}},
                  .gap = 1};
  const auto time = [](std::int64_t nanoseconds) {
    return nanoseconds == 0 ? "-" : fmt::format("{:.1f}", in_us(nanoseconds));
  };
  for (const auto& [name, one] : costs.mechanisms) {
    const std::string more = one.bytes_verifier == 0 ? "" : fmt::format("+{}", one.bytes_verifier);
    table.rows.push_back(
        {{name, time(one.seal), time(one.check), fmt::format("{}{}", one.bytes, more),
          time(one.batch), time(one.check_batched), time(one.serve)}});
  }
  return table_text(table, output_screen());
}

std::string mechanisms_json(const Costs& costs) {
  Json json = Json::object();
  for (const auto& [name, one] : costs.mechanisms) {
    json[name] = {{"seal_ns", one.seal},
                  {"seal_verifier_ns", one.seal_verifier},
                  {"check_ns", one.check},
                  {"kib_ns", one.kib},
                  {"bytes", one.bytes},
                  {"verifier_bytes", one.bytes_verifier},
                  {"batch_ns", one.batch},
                  {"serve_ns", one.serve},
                  {"check_batched_ns", one.check_batched}};
  }
  return dumped(json);
}

}  // namespace parley::tune
