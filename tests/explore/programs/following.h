// SPDX-License-Identifier: Apache-2.0
//
// Shared by the tests that follow real runs in the models of `parley check`. Every run must be a
// behaviour of its model, or "holds" could be wrong.
//
// PARLEY_COVERAGE_PROGRAMS sets the number of random programs of each kind, and
// PARLEY_COVERAGE_FIRST the first seed.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <numeric>
#include <set>

#include "core/loader/loader.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lang/mommie/ebnf.h"

namespace parley::testing {

enum class Followed : std::uint8_t { Allowed, Impossible, TooManyStates };

inline std::vector<std::uint64_t> program_seeds(std::uint64_t count) {
  const auto setting = [](const char* name, std::uint64_t otherwise) -> std::uint64_t {
    const char* text = std::getenv(name);
    return text == nullptr ? otherwise : std::stoull(text);
  };
  std::vector<std::uint64_t> seeds(setting("PARLEY_COVERAGE_PROGRAMS", count));
  std::iota(seeds.begin(), seeds.end(), setting("PARLEY_COVERAGE_FIRST", 1));
  return seeds;
}

/// What a test has exercised.
using Counts = std::map<std::string, std::uint64_t>;

inline void print_counts(const Counts& counts) {
  for (const auto& [what, count] : counts) std::cout << "  " << what << ": " << count << '\n';
}

inline std::string documented_grammar(const std::string& page) {
  return mommie::documented("protocols/" + page, "ebnf").at(0);
}

inline void expect_all_used(const std::set<std::string>& unused) {
  for (const std::string& construct : unused) ADD_FAILURE() << "never generated: " << construct;
}

struct BuiltPlugins {
  PluginScan scan = scan_plugins(std::vector<std::filesystem::path>{build_root() + "/plugins"});
  Catalogue catalogue = load_plugins(scan).catalogue;
};

inline const BuiltPlugins& built_plugins() {
  static const BuiltPlugins plugins;
  return plugins;
}

/// A state of a model that explains a part of a run.
struct Explanation {
  std::size_t events = 0;  ///< How many events of the run it explains.
  std::uint32_t state = 0;
  std::vector<std::uint32_t> positions{};  ///< In a run that has several sequences of events.
  friend auto operator<=>(const Explanation&, const Explanation&) = default;
};

struct ExplainedRun {
  Followed verdict = Followed::Impossible;
  Explanation furthest{};
};

/// Searches depth first for an explanation of all events. `next` lists the likeliest one first.
inline ExplainedRun explain(
    std::vector<Explanation> open, std::size_t events, std::size_t visits_max,
    const std::function<std::vector<Explanation>(const Explanation&)>& next) {
  ExplainedRun result;
  std::set<Explanation> visited;
  while (!open.empty()) {
    const Explanation current = std::move(open.back());
    open.pop_back();
    if (current.events == events) return {Followed::Allowed, current};
    if (!visited.insert(current).second) continue;
    if (current.events >= result.furthest.events) result.furthest = current;
    if (visited.size() > visits_max) return {Followed::TooManyStates, result.furthest};
    const std::vector<Explanation> successors = next(current);
    open.insert(open.end(), successors.rbegin(), successors.rend());
  }
  return result;
}

}  // namespace parley::testing
