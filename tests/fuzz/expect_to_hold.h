// SPDX-License-Identifier: Apache-2.0
//
// What the tests require of every fuzzer, without libFuzzer.
#pragma once

#include <gtest/gtest.h>

#include "core/base/digest.h"
#include "tests/fuzz/mutation.h"
#include "tests/support/repetitions.h"

namespace parley::fuzz {

inline constexpr std::uint64_t mutation_seed = 20'26;

inline void PrintTo(const Fuzzer& fuzzer, std::ostream* out) {
  *out << fuzzer.name;
}

inline void expect_to_hold(Fuzzer fuzzer) {
  // Mutants of a refused seed would never get past the decoder's first check.
  for (const Bytes& bytes : fuzzer.seeds()) EXPECT_EQ(fuzzer.run(bytes), accepted);
  EXPECT_EQ(fuzzer.run({}), refused);
  EXPECT_EQ(fuzzer.run(Bytes(1000, 0xFF)), refused);
  fuzzer.mutants = repetitions(campaign_seeds(fuzzer.mutants));
  if (const auto broken = run_mutated(fuzzer, mutation_seed)) {
    ADD_FAILURE() << "property " << broken->property << " at iteration " << broken->iteration
                  << ": " << to_hex(broken->input);
  }
}

}  // namespace parley::fuzz
