// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/latency_monitor.h"

#include "apps/kv/command_words.h"
#include "apps/kv/own_commands.h"

namespace parley::resp {
namespace {

constexpr Subcommand latency_commands[] = {
    {"doctor", 2}, {"histogram", -2}, {"history", 3}, {"latest", 2}, {"reset", -2}};
constexpr std::size_t latency_samples_max = 160;

CommandReply histogram_reply(const CommandStatistics::Totals& totals) {
  CommandReply::Map buckets;
  std::uint64_t calls = 0;
  for (std::size_t i = 0; i < totals.histogram.size(); ++i) {
    calls += totals.histogram[i];
    if (totals.histogram[i] > 0)
      buckets.emplace_back(number_reply(std::uint64_t{1} << i), number_reply(calls));
  }
  return {CommandReply::Map{{bulk_reply("calls"), number_reply(calls)},
                            {bulk_reply("histogram_usec"), CommandReply{std::move(buckets)}}}};
}

CommandReply histograms_reply(std::span<const std::string> wanted, const DataCommands& commands,
                              const CommandStatistics& statistics) {
  std::map<std::string, CommandStatistics::Totals> all = statistics.subcommands;
  for (const bool own : {false, true}) {
    for (std::size_t i = 0; i < statistics.totals(own).size(); ++i) {
      if (statistics.totals(own)[i].calls == 0 || (own && has_subcommands(own_commands()[i].id)))
        continue;
      all.emplace(own ? own_commands()[i].name : std::string_view{commands.names()[i]},
                  statistics.totals(own)[i]);
    }
  }
  CommandReply::Map found;
  for (const auto& entry : all) {
    const std::string_view name = entry.first;
    const auto names_it = [&](const std::string& word) {
      return equal_words(word, name) || equal_words(word, name.substr(0, name.find('|')));
    };
    if (wanted.empty() || std::ranges::any_of(wanted, names_it))
      found.emplace_back(bulk_reply(entry.first), histogram_reply(entry.second));
  }
  return {std::move(found)};
}

}  // namespace

void LatencyMonitor::add(std::uint64_t unix_seconds, Duration took) {
  if (samples_.empty() || samples_.back().unix_seconds != unix_seconds)
    samples_.push_back({unix_seconds, 0});
  samples_.back().took_ms = std::max<std::int64_t>(samples_.back().took_ms, took / 1ms);
  worst_ms_ = std::max(worst_ms_, samples_.back().took_ms);
  if (samples_.size() > latency_samples_max) samples_.pop_front();
}

std::string LatencyMonitor::summary() const {
  if (!samples_.empty()) {
    return "The slowest command took " + std::to_string(worst_ms_) +
           " ms, including replication. SLOWLOG GET names the slow commands.\n";
  }
  return threshold_ms > 0 ? "No command has reached latency-monitor-threshold on this node.\n"
                          : "Latency monitoring is off. Enable it with CONFIG SET "
                            "latency-monitor-threshold MILLISECONDS.\n";
}

CommandReply LatencyMonitor::answer(const Words& words, const DataCommands& commands,
                                    const CommandStatistics& statistics) {
  if (auto refusal = check_subcommand(words, latency_commands)) return *std::move(refusal);
  const std::string name = lower_case(words[1]);
  const auto events = std::span{words}.subspan(2);
  if (name == "histogram") return histograms_reply(events, commands, statistics);
  if (name == "doctor") return {"txt:" + summary(), CommandReply::Shape::Verbatim};
  const bool has_event =
      !samples_.empty() &&
      (events.empty() || std::ranges::contains(events, std::string_view{"command"}));
  if (!has_event) return name == "reset" ? number_reply(0) : CommandReply{CommandReply::Array{}};
  if (name == "reset") {
    samples_.clear();
    worst_ms_ = 0;
    return number_reply(1);
  }
  CommandReply::Array rows;
  if (name == "latest") {
    rows.push_back({CommandReply::Array{bulk_reply("command"),
                                        number_reply(samples_.back().unix_seconds),
                                        {samples_.back().took_ms},
                                        {worst_ms_}}});
    return {std::move(rows)};
  }
  for (const Sample& sample : samples_)
    rows.push_back({CommandReply::Array{number_reply(sample.unix_seconds), {sample.took_ms}}});
  return {std::move(rows)};
}

}  // namespace parley::resp
