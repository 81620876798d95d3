// SPDX-License-Identifier: Apache-2.0
//
// The Byzantine behaviour `steer`: a search for a schedule that breaks the safety of one program.
// An adversary plays rounds on the program's role machines, without kernel, disk or clock. States
// that show something new are kept, and the search continues from those that it has explored least.
// It knows the program's types and nothing about its protocol, and it depends only on its seed.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/lab/byzantine/targets.h"
#include "apps/lab/check/story_step.h"
#include "apps/lab/program/checked_program.h"
#include "apps/lab/world/invented_inputs.h"

namespace parley::steering {

struct Setting {
  const Tables& tables;  ///< Their roles do not record events.
  const TargetProgram& target;
  const CheckedProgram& checked;
  PrincipalSet faulty;
  PrincipalSet crashable;
  std::vector<ProgramInput> inputs;  ///< A schedule gives each at most once to each node.
  std::uint64_t seed = 0;
  std::uint32_t steps = 0;  ///< As ByzantinePlan::steer_steps.
  const std::function<bool()>& interrupt;
  bool keeps_story = false;  ///< For Outcome::story. It does not change the search.
};

struct Outcome {
  std::uint64_t rounds = 0;
  std::uint64_t machine_steps = 0;
  std::uint64_t inputs_offered = 0;               ///< From Setting::inputs.
  std::optional<Violation> violation{};           ///< Its message ends with the schedule.
  std::vector<mommie::check::StoryStep> story{};  ///< The steps that lead to the violation.
  bool is_interrupted = false;
};

/// Plays no round for the backend of an object that tolerates only crashes.
Outcome search(const Setting& setting);

}  // namespace parley::steering
