// SPDX-License-Identifier: Apache-2.0
//
// The fuzzers, as two tables. An entry function takes any bytes, crashes on none,
// and says whether they were accepted, refused, or broke a property. The same
// entry runs under libFuzzer (PARLEY_FUZZ) and, in every ordinary build, under a
// deterministic mutation of its seeds.
#pragma once

#include <span>
#include <vector>

#include "core/base/bytes.h"

namespace parley::fuzz {

inline constexpr int accepted = 0;
inline constexpr int refused = -1;  ///< Anything above 0 numbers a broken property.

struct Fuzzer {
  const char* name;
  int (*run)(ByteView bytes);
  /// Accepted examples to start from.
  std::vector<Bytes> (*seeds)();
  std::uint64_t mutants;  ///< How many an ordinary test tries.
};

/// The decoders that every node runs. The others are in tests/fuzz/languages. All must hold.
std::span<const Fuzzer> server_fuzzers();
std::span<const Fuzzer> language_fuzzers();

/// Has a planted bug. If it is not found, the harness finds nothing.
const Fuzzer& canary();

int fuzz_frame(ByteView bytes);
std::vector<Bytes> frame_seeds();

int fuzz_trace(ByteView bytes);
std::vector<Bytes> trace_seeds();

int fuzz_trace_check(ByteView bytes);
std::vector<Bytes> trace_check_seeds();

int fuzz_input(ByteView bytes);
std::vector<Bytes> input_seeds();

int fuzz_elf_note(ByteView bytes);
std::vector<Bytes> elf_note_seeds();

int fuzz_deployment(ByteView bytes);
std::vector<Bytes> deployment_seeds();

int fuzz_http(ByteView bytes);
std::vector<Bytes> http_seeds();

int fuzz_resp(ByteView bytes);
std::vector<Bytes> resp_seeds();

int fuzz_resp_session(ByteView bytes);
std::vector<Bytes> resp_session_seeds();

int fuzz_rdb(ByteView bytes);
std::vector<Bytes> rdb_seeds();

int fuzz_mommie(ByteView bytes);
std::vector<Bytes> mommie_seeds();

int fuzz_properties(ByteView bytes);
std::vector<Bytes> properties_seeds();

int fuzz_language_server(ByteView bytes);
std::vector<Bytes> language_server_seeds();

int fuzz_integer_set(ByteView bytes);
std::vector<Bytes> integer_set_seeds();

int fuzz_set_record(ByteView bytes);
std::vector<Bytes> set_record_seeds();

int fuzz_set_record_writer(ByteView bytes);
std::vector<Bytes> set_record_writer_seeds();

int fuzz_delta(ByteView bytes);
std::vector<Bytes> delta_seeds();

int fuzz_registry(ByteView bytes);
std::vector<Bytes> registry_seeds();

int fuzz_mvcc(ByteView bytes);
std::vector<Bytes> mvcc_seeds();

int fuzz_etcd(ByteView bytes);
std::vector<Bytes> etcd_seeds();

int fuzz_canary(ByteView bytes);
std::vector<Bytes> canary_seeds();

}  // namespace parley::fuzz
