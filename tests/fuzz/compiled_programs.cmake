# SPDX-License-Identifier: Apache-2.0
#
# Interpreted and compiled programs, step by step: a fixed slice of random ones, and all that
# are in apps/examples. `./dev campaign programs` has more of them.
set(PARLEY_RANDOM_PROGRAMS 6 CACHE STRING "How many random programs are compiled into a test")
set(PARLEY_RANDOM_SEED 1 CACHE STRING "The first one's seed")
option(PARLEY_OPTIMIZE_PROGRAMS "Compile the random programs at -O2, as `parley compile` does" OFF)
parley_glob(programs ${PARLEY_EXAMPLES}/*/*.mommie fixtures/programs/*.mommie)
list(FILTER programs EXCLUDE REGEX "/examples/(pbft|hotstuff)/")  # They are built as plugins.
add_executable(write_programs fuzz/programs/write_programs.cc)
target_link_libraries(write_programs PRIVATE parley_random_sources parley_emitters)
parley_set_optimization(write_programs ${PARLEY_UNOPTIMIZED})
function(parley_write_programs output language)
  add_custom_command(OUTPUT ${output} VERBATIM
    COMMAND write_programs ${output} ${language} ${PARLEY_RANDOM_SEED} ${PARLEY_RANDOM_PROGRAMS}
            ${ARGN}
    DEPENDS write_programs ${ARGN} COMMENT "Compiling random ${language} programs")
endfunction()
set(compiled_programs ${CMAKE_BINARY_DIR}/generated/compiled_programs.cc)
parley_write_programs(${compiled_programs} mommie ${programs})
# GCC takes a comparison of shared bytes inside a sorted sequence for one beyond their end, and the
# destruction of a braced list in a conditional operand for the use of a dangling pointer.
# Random programs compare things with themselves, and a backend is compiled without its use.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(misread -Wno-stringop-overread -Wno-dangling-pointer)
else()
  set(misread -Wno-tautological-compare -Wno-unused-const-variable)
endif()
set_source_files_properties(${compiled_programs} PROPERTIES COMPILE_OPTIONS "${misread}")

# The same for protocols over properties, the paper's among them. Figure 5 inherits from figure 1.
set(figures ${CMAKE_CURRENT_SOURCE_DIR}/golden/properties/figure_)
set(forwarding ${CMAKE_BINARY_DIR}/generated/forwarding.pf)
file(READ ${figures}1.pf cleanup)
file(READ ${figures}5.pf heir)
file(CONFIGURE OUTPUT ${forwarding} CONTENT "${cleanup}\n${heir}" @ONLY)
parley_glob(protocols ${PARLEY_EXAMPLES}/*/*.pf fixtures/properties/*.pf)
set(compiled_protocols ${CMAKE_BINARY_DIR}/generated/compiled_protocols.cc)
parley_write_programs(${compiled_protocols} pf
  ${protocols} ${figures}1.pf ${forwarding} ${figures}6.pf ${figures}7.pf)
set_source_files_properties(${compiled_protocols} PROPERTIES
  COMPILE_OPTIONS "-Wno-tautological-compare")
if(PARLEY_OPTIMIZE_PROGRAMS)
  set(compiled ${compiled_programs} ${compiled_protocols})
  set_property(SOURCE ${compiled} APPEND PROPERTY COMPILE_OPTIONS -O2)
  set_property(SOURCE ${compiled} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
endif()
