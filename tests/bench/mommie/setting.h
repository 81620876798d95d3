// SPDX-License-Identifier: Apache-2.0
//
// What the user asked for, and the parts of the benchmark.
#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>

#include "tests/bench/propose/proposer.h"

namespace parley::bench {

struct MommieSetting {
  std::set<std::string> only{};  ///< Parts; empty: all.
  std::string store = "journal";
  Seconds warm_up{0.5};
  Seconds duration{2};
  int rounds = 5;
  bool quick = false;            ///< Compile one program, and use small models and a short trace.
  std::filesystem::path data{};  ///< Made by the program, removed at its end.
};

/// Each part prints its rows, and answers them for the JSON file.
nlohmann::json measure_price(const MommieSetting& setting);
nlohmann::json measure_costs(const MommieSetting& setting);
nlohmann::json measure_pool(const MommieSetting& setting);
nlohmann::json measure_compiling(const MommieSetting& setting);
nlohmann::json measure_checking(const MommieSetting& setting);
nlohmann::json measure_traces(const MommieSetting& setting);

}  // namespace parley::bench
