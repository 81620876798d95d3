// SPDX-License-Identifier: Apache-2.0
//
// A counterexample as a short text, and whether a program still has it. Steps are found
// again by what they say, not by numbers, so a program may change around them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lab/check/search.h"
#include "core/base/result.h"

namespace parley::mommie::check {

struct Recording {
  std::string program{};  ///< Its file, as seen from the recording's.
  std::string test{};
  std::string violates{};  ///< A property; empty: the last step has no value.
  std::vector<std::string> faulty{};
  std::vector<std::string> stopped{};
  std::vector<std::string> steps{};  ///< As StoryStep::line.
};

Recording recording_of(const Instance& instance, const Violation& violation, std::string program);
std::string as_text(const Recording& recording);
Result<Recording> read_recording(std::string_view text);

struct Replayed {
  std::size_t steps = 0;  ///< How many of them are possible.
  bool violated = false;  ///< All are, and lead to what they led to.
};
/// Precondition: `recording` is of this instance's program and test.
Replayed replay(const Instance& instance, const Recording& recording);

}  // namespace parley::mommie::check
