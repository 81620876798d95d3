# SPDX-License-Identifier: Apache-2.0
#
# The libFuzzer programs (clang, PARLEY_FUZZ): `ninja fuzzers`, then bin/fuzz_NAME.
add_custom_target(fuzzers)
foreach(name frame trace trace_check input elf_note deployment mommie properties language_server
        http rdb resp resp_session integer_set set_record set_record_writer delta registry
        mvcc etcd canary)
  add_executable(fuzz_${name} EXCLUDE_FROM_ALL libfuzzer_main.cc)
  target_compile_definitions(fuzz_${name} PRIVATE PARLEY_FUZZER="${name}")
  target_link_libraries(fuzz_${name} PRIVATE parley_language_fuzz)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzzers fuzz_${name})
endforeach()
