# SPDX-License-Identifier: Apache-2.0
include(add_test.cmake)

parley_add_library(parley_models models PURE LIBRARIES parley_lab)
parley_add_library(parley_experiments experiments PURE LIBRARIES parley_lab)
parley_add_library(parley_storms storms PURE LIBRARIES parley_lab)

# Small random programs with properties and a TEST, for the model checkers.
add_library(parley_random_models STATIC fuzz/programs/random_model.cc
  fuzz/programs/random_program.cc)
target_link_libraries(parley_random_models PUBLIC parley_base)
parley_set_optimization(parley_random_models ${PARLEY_UNOPTIMIZED})
add_library(parley_random_sources STATIC fuzz/programs/random_protocol.cc
  fuzz/programs/random_text.cc)
target_link_libraries(parley_random_sources PUBLIC parley_random_models parley_directories)
parley_set_optimization(parley_random_sources ${PARLEY_UNOPTIMIZED})
# Reads the grammars in the documents.
add_library(parley_ebnf STATIC unit/lang/mommie/ebnf.cc)
target_link_libraries(parley_ebnf PUBLIC parley_base)
set_target_properties(parley_random_models parley_random_sources parley_ebnf
  PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)

add_subdirectory(fixtures/plugins)
add_subdirectory(fixtures/authenticator_interactive)
add_subdirectory(fixtures/component_obliging)
add_subdirectory(fixtures/frontend_memcached)
add_subdirectory(fixtures/object_table)
add_subdirectory(fixtures/by_hand)

parley_glob(fixture_sources fixtures/*.cc)
add_library(parley_fixtures STATIC ${fixture_sources})
target_link_libraries(parley_fixtures PUBLIC parley_host parley_lab parley_directories GTest::gtest)
parley_set_optimization(parley_fixtures ${PARLEY_UNOPTIMIZED})

add_library(parley_processes STATIC e2e/process.cc e2e/process_cluster.cc)
parley_set_optimization(parley_processes ${PARLEY_UNOPTIMIZED})
target_link_libraries(parley_processes PUBLIC parley_support parley_directories GTest::gtest
  nlohmann_json::nlohmann_json)

# parley_next is parley_node with the next cluster version.
add_executable(parley_next e2e/runbooks/next_release.cc)
target_link_libraries(parley_next PRIVATE parley_command)
add_dependencies(parley_next parley_language_module)
parley_set_optimization(parley_next ${PARLEY_UNOPTIMIZED})

add_executable(print_model_graph EXCLUDE_FROM_ALL proof/print_graph.cc)
target_link_libraries(print_model_graph PRIVATE parley_models)
set_target_properties(print_model_graph PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
add_executable(write_models fuzz/programs/write_models.cc)
target_link_libraries(write_models PRIVATE parley_random_models)
parley_set_optimization(write_models ${PARLEY_UNOPTIMIZED})

# The rules of the tree and of the binaries that come out of it.
file(GLOB tidy_sources CONFIGURE_DEPENDS tidy/*.cc)
add_library(parley_tidy STATIC ${tidy_sources})
target_link_libraries(parley_tidy PUBLIC parley_flags PRIVATE Boost::headers)

# Lists what tidy_binaries_test looks at, as "KIND path" lines.
function(parley_list_binaries)
  add_custom_target(tidy_binaries_list)
  get_property(pure GLOBAL PROPERTY PARLEY_PURE_LIBRARIES)
  set(lines "")
  string(APPEND lines "lock $<TARGET_FILE:parley_authenticator_crypto>\n")
  foreach(library ${pure})
    string(APPEND lines "pure $<TARGET_FILE:${library}>\n")
  endforeach()
  get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
  foreach(plugin ${plugins})
    get_target_property(folder ${plugin} SOURCE_DIR)
    string(FIND "${folder}" "${PROJECT_SOURCE_DIR}/plugins" place)
    if(NOT place EQUAL 0)
      continue()  # A fixture, bad on purpose.
    endif()
    set(kind pure)
    if(plugin MATCHES "^(store|component)_")
      set(kind exempt)
    elseif(plugin MATCHES "^authenticator_")
      set(kind lock)
    endif()
    string(APPEND lines "plugin $<TARGET_FILE:${plugin}>\n")
    foreach(objects ${plugin} ${plugin}_objects)
      if(TARGET ${objects})
        string(APPEND lines "${kind} $<JOIN:$<TARGET_OBJECTS:${objects}>,\n${kind} >\n")
      endif()
    endforeach()
    add_dependencies(tidy_binaries_list ${plugin})
  endforeach()
  add_dependencies(tidy_binaries_list ${pure})
  set(list ${CMAKE_BINARY_DIR}/generated/tidy_binaries.txt)
  file(GENERATE OUTPUT ${list} CONTENT "${lines}")
endfunction()
parley_list_binaries()

# Fuzzers: mutated seeds in every build, libFuzzer programs with PARLEY_FUZZ.
file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/*.cc)
list(FILTER fuzz_sources EXCLUDE REGEX "libfuzzer_main")
add_library(parley_fuzz STATIC ${fuzz_sources})
# It has a constant of the same name as one of frame_fuzzer.cc.
set_property(SOURCE fuzz/trace_fuzzer.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(parley_fuzz PUBLIC parley_driver parley_directories)
parley_link_plugins(parley_fuzz object_kv object_mvcc frontend_etcd)
# These are apart, so that CI can build the server's fuzzers with ASan and without the lab.
parley_glob(language_fuzz_sources fuzz/languages/*_fuzzer.cc fuzz/languages/table.cc)
add_library(parley_language_fuzz STATIC ${language_fuzz_sources})
target_link_libraries(parley_language_fuzz PUBLIC parley_fuzz parley_language parley_traces
  parley_fixtures)
foreach(library parley_fuzz parley_language_fuzz)
  parley_set_optimization(${library} ${PARLEY_LESS_OPTIMIZED})
  parley_sanitize_unoptimized(${library})
endforeach()
if(PARLEY_FUZZ)
  add_subdirectory(fuzz)
endif()

include(backend_mutants.cmake)
include(fuzz/compiled_programs.cmake)
include(test_programs.cmake)
include(command_tests.cmake)
parley_read_test_durations()
