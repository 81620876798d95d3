// SPDX-License-Identifier: Apache-2.0
//
// `[check] programs`: while a node runs, the source of each program that it plays runs beside
// it. The first thing that the node does otherwise is logged and counted; from then on that
// program is left alone. The node goes on: it may be right, and its source not.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "apps/host/languages/program_check.h"
#include "core/kernel/tables.h"

namespace parley {

class ProgramGuard {
 public:
  /// `tables` outlives it.
  ProgramGuard(const Tables& tables, PrincipalId self);

  /// To be called after every step, with what the node took in and noted.
  void on_step(const Node& node, const NodeInput& input,
               const std::vector<NodeOutput::Noted>& noted);

  /// By program that is or was watched: how often it did something else, 0 or 1.
  const std::map<InstanceId, std::uint64_t>& violations() const { return violations_; }

 private:
  std::optional<ProgramFinding> look(ProgramCheck& watch, const Node& node, const NodeInput& input);
  /// Returns the programs that it begins to watch.
  std::set<InstanceId> add_programs(PrincipalId self);
  void drop_unknowable(const Boot& boot);

  const Tables& tables_;
  const std::string name_;
  std::map<InstanceId, std::unique_ptr<ProgramCheck>> watched_;
  std::map<InstanceId, std::uint64_t> violations_;
  std::vector<NamedNote> notes_;
  std::set<InstanceId> known_;
};

}  // namespace parley
