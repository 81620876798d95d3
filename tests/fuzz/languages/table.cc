// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {

std::span<const Fuzzer> language_fuzzers() {
  static constexpr std::array table = {
      Fuzzer{"trace_check", fuzz_trace_check, trace_check_seeds, 20'000},
      Fuzzer{"mommie", fuzz_mommie, mommie_seeds, 10'000},
      Fuzzer{"properties", fuzz_properties, properties_seeds, 10'000},
      Fuzzer{"language_server", fuzz_language_server, language_server_seeds, 20'000},
  };
  return table;
}

}  // namespace parley::fuzz
