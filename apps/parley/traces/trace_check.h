// SPDX-License-Identifier: Apache-2.0
//
// Traces of any nodes of one deployment, held against what the nodes should have done:
//
//   programs   every firing, in its order, is one that the program allows, and did what its body
//              does; the log of each life is the one that was written in the life before; what
//              a node heard is what its issuer said, where the issuer's traces are there too
//   objects    what backends note in the words of the ADO model is a behaviour of it
//
// On request it also checks INVARIANTs and AUDITs (traced_invariants.h).
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "apps/parley/traces/traced_node.h"

namespace parley {

struct TraceFile {
  std::string name{};
  std::string bytes{};
};

/// For commands that check invariants unasked: their cost can grow with the square of a trace.
inline constexpr std::chrono::seconds default_invariants_time_limit{10};

struct TraceCheckOptions : TraceOptions {
  bool invariants = false;
  std::optional<std::chrono::seconds> invariants_time_limit{};  ///< For each program.
  unsigned threads = 1;
};

struct TraceReport {
  std::uint64_t events = 0;
  std::uint64_t firings = 0;
  std::uint64_t object_events = 0;
  std::size_t invariants = 0;            ///< That were looked at after every step.
  std::vector<std::string> programs{};   ///< Held against their sources.
  std::vector<std::string> objects{};    ///< Held against the model.
  std::vector<TraceFinding> findings{};  ///< The first of each node.
  /// What the traces do not say enough to check, and why.
  std::vector<std::string> unchecked{};
  std::vector<std::string> invariants_unchecked{};  ///< The same for invariants.
  std::string violated{};  ///< The invariant of the last finding; empty if none was violated.
  std::vector<std::string> torn{};  ///< Files that end in the middle of an event.
};

/// `files` outlive nothing: the report is by itself. The error: a file is malformed, or they do
/// not belong together.
Result<TraceReport> check_traces(const std::vector<TraceFile>& files,
                                 const TraceCheckOptions& options);

}  // namespace parley
