// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/fuzzer.h"

#include <array>

namespace parley::fuzz {
namespace {

constexpr std::array table = {
    Fuzzer{"frame", fuzz_frame, frame_seeds, 500'000},
    Fuzzer{"trace", fuzz_trace, trace_seeds, 500'000},
    Fuzzer{"input", fuzz_input, input_seeds, 500'000},
    Fuzzer{"elf_note", fuzz_elf_note, elf_note_seeds, 500'000},
    Fuzzer{"integer_set", fuzz_integer_set, integer_set_seeds, 500'000},
    Fuzzer{"set_record", fuzz_set_record, set_record_seeds, 300'000},
    Fuzzer{"set_record_writer", fuzz_set_record_writer, set_record_writer_seeds, 300'000},
    Fuzzer{"registry", fuzz_registry, registry_seeds, 30'000},
    Fuzzer{"delta", fuzz_delta, delta_seeds, 300'000},
    Fuzzer{"http", fuzz_http, http_seeds, 50'000},
    Fuzzer{"mvcc", fuzz_mvcc, mvcc_seeds, 40'000},
    Fuzzer{"etcd", fuzz_etcd, etcd_seeds, 20'000},
    Fuzzer{"resp", fuzz_resp, resp_seeds, 300'000},
    Fuzzer{"resp_session", fuzz_resp_session, resp_session_seeds, 20'000},
    Fuzzer{"rdb", fuzz_rdb, rdb_seeds, 50'000},
    Fuzzer{"deployment", fuzz_deployment, deployment_seeds, 50'000},
};
constexpr Fuzzer planted{"canary", fuzz_canary, canary_seeds, 500'000};

}  // namespace

std::span<const Fuzzer> server_fuzzers() {
  return table;
}

const Fuzzer& canary() {
  return planted;
}

}  // namespace parley::fuzz
