// SPDX-License-Identifier: Apache-2.0
//
// The evaluation of the Properties Framework (K. Ostrowski, K. Birman, D. Dolev, "Declarative
// Reliable Multi-Party Protocols", 2007, section 6), to be run again: Figures 8 to 14, Tables 1 and
// 2, and the data centre of section 6.1. Each is a list of hierarchies that differ in one thing.
//
// The paper's plots are images. Where it gives no numbers, those of a simulation of its own rules
// stand beside ours: sets of 100 ranges with 8 bytes each, a token every 1/r.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/experiments/large_hierarchy.h"

namespace parley {

struct ExperimentSetting {
  std::uint32_t components = 10'000;
  std::uint32_t fanout = 10;
  std::uint32_t rounds = 10;        ///< A second: how often a leader sends a token.
  std::uint32_t latency_ms = 10;    ///< Of a token, to a neighbour.
  std::uint32_t transactions = 0;   ///< A second; 0: it runs CoordinatedPhases.
  double commits = 0.95;            ///< Their share.
  std::size_t token_bytes_max = 0;  ///< 0: no limit.
  std::uint32_t fail_s = 0;         ///< Mean time to a component's failure; 0: none.
  std::uint32_t instances = 1;
  std::string topology = "ring";
  bool compiled = false;      ///< From the program in apps, instead of written by hand.
  std::uint32_t seconds = 4;  ///< That are measured, after half as many.

  /// Of apps. Only the commit in three phases agrees with who has crashed since.
  const char* program() const {
    if (transactions == 0) return "coordinated_phases";
    return fail_s == 0 ? "two_phase_commit_tokens" : "three_phase_commit";
  }
};

struct ExperimentPoint {
  std::string line{};
  double x = 0;
  ExperimentSetting setting{};
};

struct ExperimentFigures {
  double seconds = 0;  ///< Of a phase, or from a transaction to its outcome: the mean,
  double median = 0;   ///< and of transactions also these.
  double p99 = 0;
  double longest = 0;
  double undecided = 0;  ///< Share of the transactions: the hierarchy does not keep up.
  double token_bytes = 0;
  double longest_token = 0;
  double token_us = 0;     ///< Of the processor, simulation included.
  double tokens = 0;       ///< That a component sends a second.
  double crashes = 0;      ///< And joins: as many.
  double recoveries = 0;   ///< Entities that had a round after their configuration changed,
  double lost_rounds = 0;  ///< and the periods that passed until then: the mean.
  double full = 0;  ///< Share of the components that are up, in the end: only these are waited for.
  double violations = 0;
};

/// How reports call them.
struct ExperimentFigure {
  const char* name = "";
  const char* title = "";
  const char* unit = "";
  double ExperimentFigures::*value = nullptr;
};
inline constexpr ExperimentFigure experiment_figures[] = {
    {"seconds", "mean", "seconds", &ExperimentFigures::seconds},
    {"median_seconds", "median", "seconds", &ExperimentFigures::median},
    {"p99_seconds", "99th percentile", "seconds", &ExperimentFigures::p99},
    {"longest_seconds", "longest", "seconds", &ExperimentFigures::longest},
    {"undecided", "undecided", "share of all", &ExperimentFigures::undecided},
    {"token_bytes", "a token", "bytes", &ExperimentFigures::token_bytes},
    {"longest_token_bytes", "longest token", "bytes", &ExperimentFigures::longest_token},
    {"token_us", "CPU time per token", "µs", &ExperimentFigures::token_us},
    {"tokens", "tokens per component", "per second", &ExperimentFigures::tokens},
    {"crashes", "crashes", "", &ExperimentFigures::crashes},
    {"recoveries", "recoveries", "", &ExperimentFigures::recoveries},
    {"lost_rounds", "lost per reconfiguration", "rounds", &ExperimentFigures::lost_rounds},
    {"full", "full members", "share of live components", &ExperimentFigures::full},
    {"violations", "violations", "", &ExperimentFigures::violations},
};

/// Where the paper, or its rules, were at some x of one of our lines: the figures that there are.
struct PaperPoint {
  std::string line{};
  double x = 0;
  std::map<std::string, double> figures{};
};

struct Experiment {
  const char* name = "";
  const char* title = "";
  const char* varies = "";
  const char* says = "";             ///< The paper, in its words or nearly so.
  bool is_linear = false;            ///< How it is best drawn.
  bool takes_apart = false;          ///< Where the time of a token goes is measured as well.
  std::vector<const char*> shows{};  ///< Figures, by their names.
  std::vector<PaperPoint> paper{};
  std::vector<ExperimentPoint> points{};
};

std::vector<Experiment> experiments();

/// What an experiment is made with.
struct ExperimentKit {
  /// CoordinatedPhases, or with transactions TwoPhaseCommit, whose contributions and announcements
  /// have `bytes_max` each at most.
  std::function<std::shared_ptr<const Protocol>(const ExperimentSetting&, std::size_t bytes_max)>
      protocol;
  /// By its name in ExperimentSetting.
  std::function<const TopologyFactory&(const std::string& name)> topology;
  /// Seconds of processor time so far, of all threads.
  std::function<double()> processor_seconds;
  Crew crew = work_alone;
};

ExperimentFigures run_experiment(const ExperimentSetting& setting, std::uint64_t seed,
                                 const ExperimentKit& kit);

}  // namespace parley
