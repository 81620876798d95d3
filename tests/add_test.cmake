# SPDX-License-Identifier: Apache-2.0
#
# The functions that declare tests. Every test has one label, and the target tests_LABEL builds
# everything that the tests of that label need.
foreach(label tidy unit conformance sim explore fuzz e2e torture templates)
  add_custom_target(tests_${label})
endforeach()

# parley_add_command_test(NAME LABEL TIMEOUT COMMAND ... [NEEDS TARGET...])
#
# `./dev test` runs two tests per core, because those with real processes mostly wait. Tests that
# only compute run at a lower priority, so that they do not delay the timers of the others.
function(parley_add_command_test name label timeout)
  cmake_parse_arguments(PARSE_ARGV 3 test "" "" "COMMAND;NEEDS")
  if(label MATCHES "^(tidy|sim|explore|fuzz|templates)$")
    list(PREPEND test_COMMAND nice -n 5)
  endif()
  add_test(NAME ${name} COMMAND ${test_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout})
  if(test_NEEDS)
    add_dependencies(tests_${label} ${test_NEEDS})
  endif()
endfunction()

# GoogleTest's header is precompiled once for each level of optimization.
foreach(level UNOPTIMIZED LESS_OPTIMIZED)
  string(TOLOWER parley_precompiled_${level} target)
  add_executable(${target} EXCLUDE_FROM_ALL precompiled.cc)
  target_link_libraries(${target} PRIVATE parley_flags GTest::gtest_main GTest::gmock)
  target_compile_options(${target} PRIVATE ${PARLEY_${level}})
  target_precompile_headers(${target} PRIVATE
    <gtest/gtest.h> <filesystem> <fstream> <thread> ${PARLEY_STANDARD_HEADERS})
endforeach()

# parley_add_test(LABEL AREA [OPTIMIZED] LIBRARY...)
#
# Makes LABEL/AREA/*_test.cc the program LABEL_AREA_test, so adding a test is adding a file. Test
# code is not optimized, unless it does so much work of its own that OPTIMIZED (-O1) pays off.
function(parley_add_test label area)
  cmake_parse_arguments(PARSE_ARGV 2 test "OPTIMIZED" "" "")
  set(level UNOPTIMIZED)
  if(test_OPTIMIZED)
    set(level LESS_OPTIMIZED)
  endif()
  parley_glob(sources RECURSE ${label}/${area}/*_test.cc)
  string(REPLACE "/" "_" target ${label}_${area}_test)
  add_executable(${target} ${sources})
  target_link_libraries(${target} PRIVATE ${test_UNPARSED_ARGUMENTS} parley_directories
    GTest::gtest GTest::gtest_main GTest::gmock)
  # The allocator of the parley command, with which simulations and searches are faster.
  if(label MATCHES "^(sim|explore)$" AND NOT PARLEY_SANITIZE)
    target_link_libraries(${target} PRIVATE PkgConfig::jemalloc)
  endif()
  parley_set_optimization(${target} ${PARLEY_${level}})
  string(TOLOWER parley_precompiled_${level} precompiled)
  target_precompile_headers(${target} REUSE_FROM ${precompiled})
  parley_add_command_test(${target} ${label} 900 COMMAND $<TARGET_FILE:${target}> NEEDS ${target})
endfunction()
