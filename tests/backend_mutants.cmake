# SPDX-License-Identifier: Apache-2.0
#
# For each seeded bug in a backend's mutation.h, builds the module tests/mutations/BUG/BACKEND.so,
# and lists the bugs in tests/mutations/BACKEND.txt. The backends share much inline code, so they
# are compiled together, once. Modules differ only in their descriptor and the number of their bug.
add_custom_target(backend_mutants)
add_library(mutable_backends OBJECT)
target_link_libraries(mutable_backends PUBLIC parley::api)
target_compile_definitions(mutable_backends PUBLIC PARLEY_MUTATIONS)
# At -O1, GCC falsely reports empty optionals as uninitialized. The real backends keep the warning.
target_compile_options(mutable_backends PRIVATE ${PARLEY_LESS_OPTIMIZED} -ffunction-sections
  -fdata-sections "$<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique;-Wno-maybe-uninitialized>")

# parley_add_mutations(FOLDER BACKEND...)
function(parley_add_mutations folder)
  set(header plugins/backend/${folder}/mutation.h)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${header})
  file(READ ${PROJECT_SOURCE_DIR}/${header} text)
  string(REGEX MATCHALL "\n  [A-Z][A-Za-z0-9]+," names "${text}")
  list(TRANSFORM names REPLACE "[^A-Za-z0-9]" "")
  list(REMOVE_ITEM names None)
  get_target_property(sources backend_${folder}_objects SOURCES)
  list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/plugins/)
  target_sources(mutable_backends PRIVATE ${sources})
  set(mutations ${CMAKE_BINARY_DIR}/tests/mutations)
  foreach(backend ${ARGN})
    list(JOIN names "\n" lines)
    file(CONFIGURE OUTPUT ${mutations}/${backend}.txt CONTENT "${lines}\n")
    foreach(name ${names})
      set(module backend_${backend}_${name})
      file(CONFIGURE OUTPUT ${mutations}/${name}/${folder}_plugin.cc CONTENT
"#include \"${header}\"
const int parley::active_mutation = static_cast<int>(parley::${folder}::Mutation::${name});
")
      set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${mutations}/${name})
      parley_add_plugin(backend ${backend}_${name} ${mutations}/${name}/${folder}_plugin.cc
        LIBRARIES mutable_backends)
      target_sources(${module} PRIVATE $<TARGET_OBJECTS:backend_${backend}>)
      set_target_properties(${module} PROPERTIES OUTPUT_NAME ${backend}
        DISABLE_PRECOMPILE_HEADERS ON)
      add_dependencies(backend_mutants ${module})
    endforeach()
  endforeach()
endfunction()
parley_add_mutations(single_paxos single_paxos)
parley_add_mutations(caspaxos caspaxos)
parley_add_mutations(multi_paxos multi_paxos)
parley_add_mutations(vertical_paxos vertical_paxos)
parley_add_mutations(chain chain primary_backup)

# `raft` is the example to read, so its bugs are planted by replacing text.
set(raft_mutants)
function(parley_add_raft_mutant name right wrong)
  set(source ${PROJECT_SOURCE_DIR}/plugins/backend/raft/raft.cc)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  file(READ ${source} text)
  string(REPLACE "${right}" "${wrong}" mutated "${text}")
  if(mutated STREQUAL text)
    message(FATAL_ERROR "${name}: ${source} no longer contains: ${right}")
  endif()
  set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/mutations/${name})
  set(copy ${CMAKE_LIBRARY_OUTPUT_DIRECTORY}/raft_plugin.cc)
  file(CONFIGURE OUTPUT ${copy} CONTENT "@mutated@" @ONLY)
  parley_add_plugin(backend raft_${name} ${copy})
  target_sources(backend_raft_${name} PRIVATE $<TARGET_OBJECTS:backend_raft>)
  target_compile_options(backend_raft_${name} PRIVATE ${PARLEY_LESS_OPTIMIZED})
  set_target_properties(backend_raft_${name} PROPERTIES OUTPUT_NAME raft)
  set(raft_mutants ${raft_mutants} backend_raft_${name} PARENT_SCOPE)
endfunction()
parley_add_raft_mutant(CountsEarlierTerm " || log.term(index) != term_" "")
parley_add_raft_mutant(VotesForOutdatedLog "is_recent && is_free" "(is_recent || true) && is_free")
parley_add_raft_mutant(SkipsConsistencyCheck " || log.term(index) != append.previous_term" "")
parley_add_raft_mutant(VotesTwice "voted_for_.empty() || voted_for_.contains(from)" "true")
