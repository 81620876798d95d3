// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/fixtures/properties/interpreted.h"

namespace parley {

/// The example on a hierarchy that goes on without its last full member, as after an eviction. The
/// commit protocols lose their stores too. Rules for that case are tested with this variant.
inline SourceText without_stalling(const std::string& example) {
  SourceText source = program_source(example);
  for (const auto& [from, to] :
       {std::pair<std::string_view, std::string_view>{"[durable(stall)] intset", "intset"},
        {"[durable] int Clean", "int Clean"},
        {"[durable(stall)]", "[durable]"},
        {"SUBSETEQ {v};", "SUBSETEQ {v} UNLESS LOSS;"},
        {"Anywhere.Commit;", "Anywhere.Commit UNLESS LOSS;"}}) {
    const std::size_t at = source.text.find(from);
    if (at != std::string::npos) source.text.replace(at, from.size(), to);
  }
  return source;
}

}  // namespace parley
