# SPDX-License-Identifier: Apache-2.0
#
# The functions that declare tests. Every test has two labels, its kind and its tier, and a target
# of its own name that builds what it needs. The target tests_LABEL does so for a whole label.
foreach(label quick ci release tidy unit conformance sim explore fuzz e2e torture templates)
  add_custom_target(tests_${label})
endforeach()

# A sanitizer build compiles only the tests that it runs.
set(PARLEY_TEST_AREAS ".*" CACHE STRING "A regular expression for the folders of tests/ to compile")
add_custom_target(test_areas)

# parley_add_command_test(NAME LABEL TIMEOUT COMMAND ... [NEEDS TARGET...])
#
# `./dev test` runs two tests per core, because those with real processes mostly wait. Tests that
# only compute run at a lower priority, so that they do not delay the timers of the others.
function(parley_add_command_test name label timeout)
  cmake_parse_arguments(PARSE_ARGV 3 test "" "" "COMMAND;NEEDS")
  if(label MATCHES "^(tidy|sim|explore|fuzz|templates)$")
    list(PREPEND test_COMMAND nice -n 5)
    math(EXPR timeout "2 * ${timeout}")  # They may get less than half a core.
  endif()
  if(PARLEY_SANITIZE_FULL)
    math(EXPR timeout "10 * ${timeout}")
  endif()
  add_test(NAME ${name} COMMAND ${test_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout})
  if(label MATCHES "^(conformance|sim|explore|fuzz)$")  # A heap on huge pages saves them a tenth.
    set_tests_properties(${name} PROPERTIES ENVIRONMENT MALLOC_CONF=thp:always)
  endif()
  add_custom_target(${name})
  add_dependencies(tests_${label} ${name})
  if(test_NEEDS)
    add_dependencies(${name} ${test_NEEDS})
  endif()
endfunction()

# GoogleTest's header is precompiled once for each level of optimization.
foreach(level UNOPTIMIZED LESS_OPTIMIZED)
  string(TOLOWER parley_precompiled_${level} target)
  add_executable(${target} EXCLUDE_FROM_ALL precompiled.cc)
  target_link_libraries(${target} PRIVATE parley_flags GTest::gmock)
  target_compile_options(${target} PRIVATE ${PARLEY_${level}})
  parley_precompile_headers(${target}
    <gtest/gtest.h> <filesystem> <fstream> <thread> ${PARLEY_STANDARD_HEADERS})
endforeach()

add_library(parley_test_main STATIC test_main.cc)
target_link_libraries(parley_test_main PUBLIC parley_directories GTest::gmock)
parley_set_optimization(parley_test_main ${PARLEY_UNOPTIMIZED})

# parley_begin_test_program(NAME [OPTIMIZED] [JEMALLOC]): the areas that follow become bin/NAME.
#
# Test code is not optimized, unless it does so much work of its own that OPTIMIZED (-O1) pays off.
# JEMALLOC is the allocator of the parley command, with which simulations and searches are faster.
macro(parley_begin_test_program name)
  set(test_program ${name})
  cmake_parse_arguments(test_program "OPTIMIZED;JEMALLOC" "" "" ${ARGN})
endmacro()

function(parley_create_test_program)
  set(level UNOPTIMIZED)
  if(test_program_OPTIMIZED)
    set(level LESS_OPTIMIZED)
  endif()
  add_executable(${test_program})
  target_link_libraries(${test_program} PRIVATE parley_test_main)
  if(test_program_JEMALLOC AND NOT PARLEY_SANITIZE)
    target_link_libraries(${test_program} PRIVATE PkgConfig::jemalloc)
  endif()
  string(TOLOWER parley_precompiled_${level} precompiled)
  target_precompile_headers(${test_program} REUSE_FROM ${precompiled})
  cmake_language(EVAL CODE
    "cmake_language(DEFER CALL parley_set_optimization ${test_program} ${PARLEY_${level}})")
endfunction()

# parley_add_test(LABEL/AREA [LIBRARY...] [PLUGINS TARGET...] [SOURCES FILE...] [NEEDS TARGET...])
#
# Adds LABEL/AREA/*_test.cc to the current program, as the test LABEL_AREA_test. The code of PLUGINS
# is linked into the program, while NEEDS are loaded or started by it.
function(parley_add_test area)
  cmake_parse_arguments(PARSE_ARGV 1 test "" "" "PLUGINS;SOURCES;NEEDS")
  parley_glob(sources RECURSE ${area}/*_test.cc)
  set_property(DIRECTORY APPEND PROPERTY PARLEY_TEST_SOURCES ${sources})
  if(NOT area MATCHES "^(${PARLEY_TEST_AREAS})$")
    return()
  endif()
  if(NOT TARGET ${test_program})
    parley_create_test_program()
  endif()
  target_sources(${test_program} PRIVATE ${sources} ${test_SOURCES})
  target_link_libraries(${test_program} PRIVATE ${test_UNPARSED_ARGUMENTS})
  parley_link_plugins(${test_program} ${test_PLUGINS})
  string(REPLACE "/" "_" name ${area}_test)
  string(REGEX MATCH "^[^/]+" label ${area})
  # With `env`, CTest lists the command for `./dev check` even if the program is not built.
  parley_add_command_test(${name} ${label} 1800
    COMMAND env $<TARGET_FILE:${test_program}> --area=${area} NEEDS ${test_program} ${test_NEEDS})
  add_dependencies(test_areas ${name})
endfunction()

# Links the code of plugins as archives, to which parley_prefer_optimized_code applies.
function(parley_link_plugins target)
  foreach(plugin ${ARGN})
    if(NOT TARGET parley_${plugin})
      add_library(parley_${plugin} STATIC)
      target_link_libraries(parley_${plugin} PUBLIC ${plugin}_objects)
      set_target_properties(parley_${plugin} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
    endif()
    target_link_libraries(${target} PUBLIC parley_${plugin})
  endforeach()
endfunction()

# Fails if a test file belongs to no area, because it would never run.
function(parley_require_all_areas)
  parley_glob(sources RECURSE *_test.cc)
  get_property(declared DIRECTORY PROPERTY PARLEY_TEST_SOURCES)
  list(REMOVE_ITEM sources ${declared})
  if(sources)
    message(FATAL_ERROR "no parley_add_test in tests/test_programs.cmake covers ${sources}")
  endif()
endfunction()

# Gives each test its tier from durations.txt, and its time, so that CTest starts the longest first.
# The test tidy_tiers reports what is missing from that file or wrong in it.
function(parley_read_test_durations)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS durations.txt)
  file(STRINGS durations.txt lines REGEX "^[a-z0-9_]+ +(quick|ci|release) +[0-9]+")
  foreach(line ${lines})
    separate_arguments(line UNIX_COMMAND "${line}")
    list(POP_FRONT line test tier seconds)
    if(TEST ${test})
      set_tests_properties(${test} PROPERTIES COST ${seconds})
      set_property(TEST ${test} APPEND PROPERTY LABELS ${tier})
      add_dependencies(tests_${tier} ${test})
    endif()
  endforeach()
endfunction()
