// SPDX-License-Identifier: Apache-2.0
//
// One libFuzzer program per fuzzer: PARLEY_FUZZER names it.
#include "core/base/assert.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

/// The fuzzer of that name, canary included; null when there is none.
const Fuzzer* find(std::string_view name) {
  for (const std::span<const Fuzzer> table : {server_fuzzers(), language_fuzzers()}) {
    for (const Fuzzer& fuzzer : table) {
      if (name == fuzzer.name) return &fuzzer;
    }
  }
  return name == canary().name ? &canary() : nullptr;
}

}  // namespace
}  // namespace parley::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const parley::fuzz::Fuzzer* const fuzzer = parley::fuzz::find(PARLEY_FUZZER);
  PARLEY_ASSERT(fuzzer != nullptr);
  PARLEY_ASSERT(fuzzer->run({data, size}) <= 0);
  return 0;
}
