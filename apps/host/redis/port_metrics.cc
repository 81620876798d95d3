// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/port_metrics.h"

#include <map>
#include <numeric>

#include "apps/kv/own_commands.h"

namespace parley::resp {

PortMetrics::PortMetrics(const DataCommands& commands)
    : commands_(commands),
      own_commands_(own_commands().size()),
      data_commands_(commands.names().size() + 1) {}

std::uint64_t PortMetrics::errors_total() const {
  return std::accumulate(errors_.begin(), errors_.end(), std::uint64_t{0});
}

std::map<std::string, std::uint64_t> PortMetrics::commands_by_name() const {
  std::map<std::string, std::uint64_t> by_name;
  for (std::size_t i = 0; i < own_commands_.size(); ++i) {
    by_name[std::string{own_commands()[i].name}] += own_commands_[i];
  }
  for (std::size_t i = 0; i < commands_.names().size(); ++i) {
    by_name[commands_.names()[i]] += data_commands_[i];
  }
  by_name["unknown"] += data_commands_.back();
  return by_name;
}

std::map<std::string, std::uint64_t> PortMetrics::errors_by_code(
    const CommandStatistics& statistics) {
  std::map<std::string, std::uint64_t> by_code;
  for (const char* code : {"BADCALL", "BUSYGROUP", "BUSYKEY", "CLUSTERDOWN", "ERR", "EXECABORT",
                           "LOADING", "NOAUTH", "NOGROUP", "NOPERM", "NOSCRIPT", "NOSPACE", "OOM",
                           "REFUSED", "TRYAGAIN", "UNKNOWN", "WRONGPASS", "WRONGTYPE", "other"}) {
    by_code[code] = 0;
  }
  for (const auto& [code, count] : statistics.errors)
    by_code[by_code.contains(code) ? code : "other"] += count;
  return by_code;
}

void PortMetrics::add_to(MetricsText& out, std::size_t connections,
                         const CommandStatistics& statistics) const {
  out.gauge("parley_resp_connections", "Clients connected to the Redis port.", {},
            static_cast<double>(connections));
  out.counter("parley_resp_connections_total", "Clients that have connected.", {},
              static_cast<double>(clients_total_));
  for (const auto& [name, count] : commands_by_name()) {
    out.counter("parley_resp_commands_total", "Commands received.", {{"command", name}},
                static_cast<double>(count));
  }
  for (std::size_t i = 0; i < errors_.size(); ++i) {
    out.counter("parley_resp_errors_total", "Error replies sent to clients, by kind.",
                {{"kind", error_kind_words[i]}}, static_cast<double>(errors_[i]));
  }
  for (const auto& [code, count] : errors_by_code(statistics)) {
    out.counter("parley_resp_error_replies_total",
                "Error replies sent to clients, by their first word.", {{"code", code}},
                static_cast<double>(count));
  }
  for (const auto& [name, counts] : calls_) {
    for (std::size_t i = 0; i < counts.size(); ++i) {
      out.counter("parley_resp_calls_total", "Replies to PARLEY.CALL, by name and outcome.",
                  {{"name", name}, {"outcome", call_outcome_words[i]}},
                  static_cast<double>(counts[i]));
    }
  }
  out.counter("parley_kv_oom_total",
              "Writes from this node's clients that were refused by the memory quota.", {},
              static_cast<double>(out_of_memory_total_));
  out.histogram("parley_resp_command_seconds",
                "Time from the submission of a command or batch to its reply.", call_seconds_);
}

}  // namespace parley::resp
