// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/merge_shards.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>

#include "apps/parley/simulation/read_shard_reports.h"

namespace parley {
namespace {

struct NamedShard {
  std::string file;
  ShardRecord record;
  SimulateOutcome outcome;
};
using ShardsByIndex = std::map<std::uint64_t, NamedShard>;

Result<std::vector<SimulateOutcome>> reports_in(const std::string& file) {
  if (file == "-") return read_shard_reports(std::cin, "standard input");
  std::ifstream in{file, std::ios::binary};
  if (!in) return Error{ErrorCode::Io, "cannot read " + file + ": " + std::strerror(errno)};
  return read_shard_reports(in, file);
}

Status add_shard(ShardsByIndex& shards, NamedShard added) {
  const ShardRecord& record = added.record;
  if (!shards.empty()) {
    const NamedShard& first = shards.begin()->second;
    if (first.record.fingerprint != record.fingerprint ||
        first.record.campaign != record.campaign ||
        first.record.shard.count != record.shard.count) {
      return Error{ErrorCode::BadSource,
                   fmt::format("shard {}/{} in {} and shard {}/{} in {} are from different "
                               "campaigns: their release, files, options or seeds differ",
                               first.record.shard.index, first.record.shard.count, first.file,
                               record.shard.index, record.shard.count, added.file)};
    }
  }
  const auto [kept, is_new] = shards.try_emplace(record.shard.index, added);
  if (is_new) return {};
  // A scheduler may repeat a shard. Runs are deterministic, so the longer report has the other's.
  const std::vector<std::uint64_t>& earlier = kept->second.record.run_digests;
  const auto [left, right] = std::ranges::mismatch(earlier, record.run_digests);
  if (left != earlier.end() && right != record.run_digests.end()) {
    return Error{
        ErrorCode::BadSource,
        fmt::format("{} and {} report different runs for shard {}/{}; check that every "
                    "machine has the same plugins",
                    kept->second.file, added.file, record.shard.index, record.shard.count)};
  }
  if (right != record.run_digests.end()) kept->second = std::move(added);
  return {};
}

void add_counts(CampaignReport& sum, const NamedShard& shard) {
  const CampaignReport& part = shard.outcome.report;
  for (const std::uint64_t digest : shard.record.run_digests) {
    RunReport run;
    run.digest = digest;
    sum.add(std::move(run));
  }
  sum.events += part.events;
  sum.node_steps += part.node_steps;
  sum.machine_steps += part.machine_steps;
  sum.callers += part.callers;
  sum.callers_done += part.callers_done;
  sum.virtual_time += part.virtual_time;
  sum.inputs_offered += part.inputs_offered;
  for (const auto& [fault, verdict] : part.classes) {
    sum.classes[fault].runs += verdict.runs;
    sum.classes[fault].violations += verdict.violations;
  }
  for (const auto& [behaviour, verdict] : part.behaviours) {
    CampaignReport::BehaviourVerdict& total = sum.behaviours[behaviour];
    total.runs += verdict.runs;
    total.runs_acted += verdict.runs_acted;
    total.actions += verdict.actions;
    total.violations += verdict.violations;
  }
  for (const auto& [name, outcomes] : part.calls) sum.calls[name] += outcomes;
  for (const auto& [name, count] : part.notes) sum.notes[name] += count;
  sum.violations.insert(sum.violations.end(), part.violations.begin(), part.violations.end());
}

/// The report of a check that a shard never evaluated has no unit, so the others come first.
void add_checks(CampaignReport& sum, const ShardsByIndex& shards) {
  for (const bool evaluated : {true, false}) {
    for (const auto& [index, shard] : shards) {
      for (const CheckTally& check : shard.outcome.report.checks) {
        if ((check.evaluations > 0) == evaluated) add_tally(sum.checks, check);
      }
    }
  }
}

std::vector<std::uint64_t> missing_shards(const ShardsByIndex& shards, std::uint64_t count) {
  std::vector<std::uint64_t> missing;
  for (std::uint64_t index = 0; index < count; ++index) {
    if (!shards.contains(index)) missing.push_back(index);
  }
  return missing;
}

SimulateOutcome combined(const ShardsByIndex& shards) {
  const NamedShard& first = shards.begin()->second;
  SimulateOutcome whole = first.outcome;
  whole.shard.reset();
  whole.report = {};
  whole.elapsed = {};
  whole.plan.first_seed = first.record.campaign.first;
  whole.plan.seeds = first.record.campaign.count;
  for (const auto& [index, shard] : shards) {
    add_counts(whole.report, shard);
    whole.elapsed += shard.outcome.elapsed;
    if (whole.shrunk.empty()) whole.shrunk = shard.outcome.shrunk;
  }
  add_checks(whole.report, shards);
  whole.never_reached = whole.report.never_reached(first.outcome.never_reached);
  whole.missing_shards = missing_shards(shards, first.record.shard.count);
  // A shard that is missing may be the one that reaches an expected note.
  if (whole.missing_shards.empty()) {
    whole.notes_missed = whole.report.never_reached(whole.plan.notes_expected);
  }
  return whole;
}

}  // namespace

Result<SimulateOutcome> merge_shards(const std::vector<std::string>& files) {
  ShardsByIndex shards;
  for (const std::string& file : files) {
    Result<std::vector<SimulateOutcome>> reports = reports_in(file);
    if (!reports) return reports.error();
    for (SimulateOutcome& outcome : *reports) {
      ShardRecord record = std::move(outcome.shard).value_or(ShardRecord{});
      const Status added = add_shard(shards, {file, std::move(record), std::move(outcome)});
      if (!added) return added.error();
    }
  }
  if (shards.empty()) return Error{ErrorCode::Configuration, "--merge: expected at least one file"};
  return combined(shards);
}

}  // namespace parley
