// SPDX-License-Identifier: Apache-2.0
//
// The plots of the parts that have one.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "tests/bench/chart.h"
#include "tests/bench/kv/setting.h"

namespace parley::bench {
namespace {

using nlohmann::json;

ChartPanel panel_of(const json& rows, const char* title, const char* unit, const char* operation,
                    const char* figure) {
  ChartPanel panel{.title = title, .unit = unit, .below = "clients"};
  for (const json& row : rows) {
    if (row.at("operation") != operation || row.at("clients_at") != "leader") continue;
    if (row.at("pipeline") != 1) continue;
    const json& value = row.at(figure);
    panel.lines[row.at("system")].push_back(
        {row.at("clients"), value.at("median"), value.at("min"), value.at("max")});
  }
  return panel;
}

std::string hardware_text(const json& machine) {
  return fmt::format("{}, {} threads, {}", machine.at("processor").get<std::string>(),
                     machine.at("threads").get<int>(),
                     machine.at("file_system").get<std::string>());
}

}  // namespace

/// One bar for each workload and peer, on a logarithmic axis around the ratio 1.
std::string plot_applications(const json& applications, const json& machine) {
  constexpr int row_height = 20;
  const auto x_of = [](double ratio) { return 480 + 75 * std::clamp(std::log2(ratio), -3.0, 3.0); };
  std::string body;
  int y = 0;
  const auto add_line = [&](const std::string& text, const char* weight) {
    y += row_height;
    body += fmt::format("<text x='10' y='{}' font-weight='{}'>{}</text>\n", y + 4, weight, text);
  };
  for (const json& peer : applications.at("ratios")) {
    add_line("Operations per second: Parley divided by " + peer.at("peer").get<std::string>(),
             "bold");
    for (const json& row : peer.at("rows")) {
      const json& value = row.at("per_second");
      const double ratio = value.at("median");
      add_line(row.at("workload"), "normal");
      body += fmt::format(
          "<path d='M{1:.1f} {0}H{2:.1f}' stroke='{3}' stroke-width='14'/>"
          "<path d='M{4:.1f} {0}H{5:.1f}M{1:.1f} {0}m0 -10v20' stroke='black'/>"
          "<text x='720' y='{0}' dy='4'>{6:.2f}</text>\n",
          y, x_of(1), x_of(ratio), ratio < 1 ? "#e69f00" : "#56b4e9", x_of(value.at("min")),
          x_of(value.at("max")), ratio);
    }
    y += row_height;
  }
  add_line(hardware_text(machine) + ". Logarithmic scale; whiskers span the rounds.", "normal");
  return fmt::format(
      "<svg xmlns='http://www.w3.org/2000/svg' width='770' height='{}' font-family='sans-serif' "
      "font-size='12'>\n"
      "<rect width='100%' height='100%' fill='white'/>\n{}</svg>\n",
      y + row_height, body);
}

std::string plot_latency(const json& latency, const json& machine) {
  const auto panel_for = [&](const char* title, const char* figure) {
    ChartPanel panel{
        .title = title, .unit = "ms", .below = "thousand writes per second", .is_linear = true};
    for (const json& row : latency.at("rows")) {
      const json& value = row.at(figure);
      panel.lines[row.at("system")].push_back(
          {row.at("per_second").at("median").get<double>() / 1'000, value.at("median"),
           value.at("min"), value.at("max")});
    }
    return panel;
  };
  return draw_chart("Durable writes at fixed rates. Latency counts from the intended send time.",
                    {panel_for("median latency", "p50_ms"), panel_for("p99 latency", "p99_ms")},
                    hardware_text(machine) + ". Whiskers span the rounds.");
}

std::string plot_timeline(const json& timeline, const json& machine) {
  ChartPanel panel{.title = "writes",
                   .unit = "per second",
                   .below = "seconds",
                   .is_linear = true,
                   .is_timeline = true};
  for (const json& row : timeline) {
    if (!row.contains("samples")) continue;
    panel.events["the leader is killed"] = row.at("killed_at");
    panel.events["it restarts"] = row.at("restarted_at");
    for (const json& sample : row.at("samples")) {
      const double rate = sample.at("per_second");
      panel.lines[row.at("system")].push_back({sample.at("seconds"), rate, rate, rate});
    }
  }
  return draw_chart("A failover, as 16 clients of the other two nodes see it", {panel},
                    hardware_text(machine));
}

std::string plot_throughput(const json& throughput, const json& machine) {
  const json& rows = throughput.at("rows");
  const std::string caption = fmt::format("{}; clients at the leader, {}-byte values, fsync on",
                                          hardware_text(machine), value_size);
  return draw_chart(caption,
                    {panel_of(rows, "durable puts", "per second", "put", "per_second"),
                     panel_of(rows, "linearizable gets", "per second", "get", "per_second"),
                     panel_of(rows, "puts, p99", "microseconds", "put", "p99_us")});
}

}  // namespace parley::bench
