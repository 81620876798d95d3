// SPDX-License-Identifier: Apache-2.0
//
// The outcome of a simulation, for people and for programs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lab/simulate.h"
#include "apps/parley/simulation/shard.h"

namespace parley {

struct SimulateOutcome {
  std::string file;
  std::string options;  ///< Of the command, as far as they change what a seed does.
  Plan plan;
  CampaignReport report;
  Duration elapsed{};
  bool has_programs = false;
  std::vector<std::string> left_out{};
  std::vector<std::string> never_reached{};
  std::vector<std::string> notes_missed{};      ///< Expected by the plan, not reached.
  std::string shrunk{};                         ///< Command; empty: not asked for.
  std::optional<ShardRecord> shard{};           ///< Set if `plan` is one shard of a campaign.
  std::vector<std::uint64_t> missing_shards{};  ///< Of a merged report.
};

std::string text(const SimulateOutcome& outcome, bool verbose);
std::string json_text(const SimulateOutcome& outcome);

}  // namespace parley
