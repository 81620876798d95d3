# SPDX-License-Identifier: Apache-2.0
#
# One test binary per label and area; each globs its folder, so adding a test is
# adding a file.
# GoogleTest's header is precompiled once, with the flags that all of them have.
function(parley_test_flags target)
  target_link_libraries(${target} PRIVATE GTest::gtest GTest::gtest_main GTest::gmock)
  target_compile_definitions(${target} PRIVATE
    PARLEY_SOURCE_DIR="${PROJECT_SOURCE_DIR}" PARLEY_BUILD_DIR="${CMAKE_BINARY_DIR}")
endfunction()
add_executable(parley_precompiled precompiled.cc)
target_link_libraries(parley_precompiled PRIVATE parley_flags)
parley_test_flags(parley_precompiled)
target_precompile_headers(parley_precompiled PRIVATE <gtest/gtest.h>)

function(parley_add_test label area)
  parley_glob(sources RECURSE ${label}/${area}/*_test.cc)
  string(REPLACE "/" "_" suffix ${area})
  set(target ${label}_${suffix}_test)
  add_executable(${target} ${sources})
  target_link_libraries(${target} PRIVATE ${ARGN})
  parley_test_flags(${target})
  target_precompile_headers(${target} REUSE_FROM parley_precompiled)
  add_test(NAME ${target} COMMAND ${target})
  set_tests_properties(${target} PROPERTIES LABELS ${label} TIMEOUT 900)
endfunction()

parley_add_library(parley_models models PURE LIBRARIES parley_lab)
parley_add_library(parley_experiments experiments PURE LIBRARIES parley_lab)
parley_add_library(parley_storms storms PURE LIBRARIES parley_lab)

add_subdirectory(fixtures/plugins)
add_subdirectory(fixtures/authenticator_interactive)
add_subdirectory(fixtures/component_obliging)
add_subdirectory(fixtures/by_hand)

parley_add_test(unit base parley_base)
parley_add_test(unit api parley_lab)
parley_add_test(unit kernel parley_lab)
parley_add_test(unit objects parley_lab)
parley_add_test(unit pool parley_lab)
parley_add_test(unit text parley_text nlohmann_json::nlohmann_json)
parley_add_test(unit loader parley_host parley_lab)
parley_add_test(unit assembly parley_lab)
parley_add_test(unit checkers parley_lab)
parley_add_test(unit plugins/kit parley_lab)
parley_add_test(unit lang parley_lang nlohmann_json::nlohmann_json)
parley_add_test(unit host parley_host parley_lab parley_language)
parley_add_test(unit health parley_host)
parley_add_test(unit lab parley_lab parley_host)
parley_add_test(unit parley/language parley_language)
parley_add_test(unit parley/traces parley_traces)
parley_add_test(unit kv parley_resp_port object_kv_objects OpenSSL::SSL)
# GCC 12 takes a variant that is moved for one that was never made.
target_compile_options(unit_kv_test PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
parley_add_test(unit plugins/authenticator parley_lab authenticator_plain_objects
  authenticator_ideal_objects authenticator_hmac_sha256_objects authenticator_ed25519_objects
  authenticator_interactive_objects)
parley_add_test(unit plugins/backend parley_host parley_lab backend_single_paxos_objects
  backend_multi_paxos_objects backend_caspaxos_objects object_register_objects object_kv_objects
  backend_chain_objects backend_vertical_paxos_objects object_oracle_objects)
parley_add_test(unit plugins/disseminator parley_kernel disseminator_optimistic_quorum_objects)
parley_add_test(unit plugins/object parley_kernel parley_objects object_register_objects object_kv_objects
  object_queue_objects object_lock_objects)
parley_add_test(unit oracle parley_lab object_oracle_objects topology_token_ring_objects
  topology_tree_objects topology_sst_objects topology_gossip_objects)
parley_add_test(unit plugins/topology parley_lab topology_token_ring_objects
  topology_tree_objects topology_sst_objects topology_gossip_objects)
parley_add_test(unit plugins/store parley_lab store_memory_objects store_rocksdb_objects
  store_journal_objects store_faulty_objects)
get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
if(TARGET unit_host_test)
  add_dependencies(unit_host_test plugin_fixtures ${plugins})
  add_dependencies(unit_loader_test plugin_fixtures ${plugins})
endif()

# Every built plugin against the suite of its kind.
parley_add_test(conformance plugins parley_host parley_lab)
if(TARGET conformance_plugins_test)
  add_dependencies(conformance_plugins_test plugin_fixtures ${plugins})
endif()

# The command on real files and fixtures, and as real processes that are killed.
add_library(parley_processes STATIC e2e/process.cc)
target_link_libraries(parley_processes PUBLIC parley_flags)
target_compile_definitions(parley_processes PRIVATE PARLEY_BUILD_DIR="${CMAKE_BINARY_DIR}")
parley_add_test(e2e plugins parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_plugins_test parley plugin_fixtures ${plugins})
parley_add_test(e2e config parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_config_test parley ${plugins})
parley_add_test(e2e programs parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_programs_test parley)
parley_add_test(e2e compile parley_processes)
add_dependencies(e2e_compile_test parley ${plugins})
parley_add_test(e2e run parley_processes)
add_dependencies(e2e_run_test parley component_obliging ${plugins})
parley_add_test(e2e health parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_health_test parley ${plugins})
parley_add_test(e2e oracle parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_oracle_test parley component_obliging ${plugins})
find_library(hiredis_library hiredis)
parley_add_test(e2e kv parley_processes parley_resp object_kv_objects OpenSSL::SSL
  $<$<BOOL:${hiredis_library}>:hiredis>)
add_dependencies(e2e_kv_test parley ${plugins})
parley_add_test(e2e verify parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_verify_test parley ${plugins})
parley_add_test(e2e mommie parley_processes parley_lang nlohmann_json::nlohmann_json)
add_dependencies(e2e_mommie_test parley)

# Objects of the shipped deployments, under the load of a fault campaign.
parley_add_test(e2e objects parley_processes parley_torture_campaign nlohmann_json::nlohmann_json)
add_dependencies(e2e_objects_test parley ${plugins} backend_multi_paxos_SmallerQuorum)

# Data that 0.1.0 wrote, and the commands that read the files of a stopped node.
parley_add_test(e2e stores parley_processes parley_torture_campaign nlohmann_json::nlohmann_json)
if(TARGET e2e_stores_test)
  add_dependencies(e2e_stores_test parley ${plugins})
endif()

# A short fault campaign with each store; `./dev torture` is the long one.
parley_add_test(e2e torture parley_processes parley_torture_campaign)
add_dependencies(e2e_torture_test parley parley_torture ${plugins})
foreach(store journal rocksdb faulty)
  add_test(NAME torture_${store} COMMAND parley_torture --seconds 12 --seed 1 --store ${store}
    --faults kill,crash_all,pause$<$<STREQUAL:${store},faulty>:,disk>)
  set_tests_properties(torture_${store} PROPERTIES LABELS torture TIMEOUT 300)
endforeach()
add_test(NAME torture_links COMMAND parley_torture --rounds 8 --seed 1 --clients 3
  --faults partition,one_way,black_hole,bandwidth)
set_tests_properties(torture_links PROPERTIES LABELS torture TIMEOUT 600
  SKIP_REGULAR_EXPRESSION "SKIPPED partition")
foreach(store journal rocksdb)
  add_test(NAME torture_storage_${store} COMMAND parley_torture --rounds 8 --seed 1 --clients 3
    --store ${store} --faults bit_rot,lost_file,rollback,wipe)
  set_tests_properties(torture_storage_${store} PROPERTIES LABELS torture TIMEOUT 600)
endforeach()
add_test(NAME torture_storage_caspaxos COMMAND parley_torture --rounds 4 --seed 1 --clients 3
  --backend caspaxos --faults bit_rot,lost_file,rollback,wipe)
set_tests_properties(torture_storage_caspaxos PROPERTIES LABELS torture TIMEOUT 600)
foreach(backend multi_paxos caspaxos chain primary_backup vertical_paxos)
  add_test(NAME torture_all_killed_${backend} COMMAND parley_torture --rounds 8 --seed 1
    --backend ${backend} --faults crash_all)
  set_tests_properties(torture_all_killed_${backend} PROPERTIES LABELS torture TIMEOUT 300)
endforeach()

# A stranger's plugin, from its template to a plugin directory. One kind always,
# all of them with `ctest -L templates`. Their names mean something to C++ or to Parley.
set(out_of_tree ${CMAKE_CURRENT_SOURCE_DIR}/e2e/out_of_tree_plugin.sh ${CMAKE_BINARY_DIR}
    ${CMAKE_CXX_COMPILER})
add_test(NAME e2e_out_of_tree_plugin COMMAND ${out_of_tree} object:factory)
set_tests_properties(e2e_out_of_tree_plugin PROPERTIES LABELS e2e TIMEOUT 300)
add_test(NAME templates_out_of_tree_plugins
         COMMAND ${out_of_tree} authenticator:equal disseminator:class topology:std
                 backend:commit store:log program:parley object:object component:own_component)
set_tests_properties(templates_out_of_tree_plugins PROPERTIES LABELS templates TIMEOUT 900)

# Plugin sources written against release 0.1.0 still compile against an installed prefix.
add_test(NAME templates_source_compatibility
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/source_compatibility.sh ${CMAKE_BINARY_DIR}
                 ${CMAKE_CXX_COMPILER} ${CMAKE_CURRENT_SOURCE_DIR}/fixtures/release_0_1_0)
set_tests_properties(templates_source_compatibility PROPERTIES LABELS templates TIMEOUT 300)

# Modules out of a backend's own sources, each with one known mistake of its mutation.h
# for the checkers to find: tests/mutations/NAME/BACKEND.so, the list of names in
# tests/mutations/BACKEND.txt, and the target mutated_BACKEND that stands for all of them.
# The sources are compiled once, and the descriptor is that of the plugin; modules differ
# in the one line that says which mistake is made. FOLDER: where the sources are.
function(parley_add_mutations folder)
  set(header plugins/backend/${folder}/mutation.h)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${header})
  file(READ ${PROJECT_SOURCE_DIR}/${header} text)
  string(REGEX MATCHALL "\n  [A-Z][A-Za-z0-9]+," names "${text}")
  list(TRANSFORM names REPLACE "[^A-Za-z0-9]" "")
  list(REMOVE_ITEM names None)
  get_target_property(sources backend_${folder}_objects SOURCES)
  list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/plugins/)
  set(mistaken backend_${folder}_mistaken)
  add_library(${mistaken} OBJECT ${sources})
  target_link_libraries(${mistaken} PUBLIC parley::api)
  target_compile_definitions(${mistaken} PUBLIC PARLEY_MUTATIONS)
  target_compile_options(${mistaken} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
  set(mutations ${CMAKE_BINARY_DIR}/tests/mutations)
  foreach(backend ${ARGN})
    list(JOIN names "\n" lines)
    file(CONFIGURE OUTPUT ${mutations}/${backend}.txt CONTENT "${lines}\n")
    add_custom_target(mutated_${backend})
    foreach(name ${names})
      set(module backend_${backend}_${name})
      file(CONFIGURE OUTPUT ${mutations}/${name}/${folder}_plugin.cc CONTENT
"#include \"${header}\"
const parley::${folder}::Mutation parley::${folder}::made = Mutation::${name};
")
      set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${mutations}/${name})
      parley_add_plugin(backend ${backend}_${name} ${mutations}/${name}/${folder}_plugin.cc
        LIBRARIES ${mistaken})
      target_sources(${module} PRIVATE $<TARGET_OBJECTS:backend_${backend}>)
      set_target_properties(${module} PROPERTIES OUTPUT_NAME ${backend})
      add_dependencies(mutated_${backend} ${module})
    endforeach()
  endforeach()
endfunction()
parley_add_mutations(single_paxos single_paxos)
parley_add_mutations(caspaxos caspaxos)
parley_add_mutations(multi_paxos multi_paxos)
parley_add_mutations(vertical_paxos vertical_paxos)
parley_add_mutations(chain chain primary_backup)

# A fixed slice of seeds through the plugins as built; more with `parley simulate`.
parley_add_test(sim smoke parley_simulation parley_traces)
parley_add_test(unit parley/simulation parley_simulation)
if(TARGET sim_smoke_test)
  add_dependencies(sim_smoke_test backend_single_paxos_SmallerQuorum authenticator_interactive
    component_obliging ${plugins})
endif()

# The evaluation of the Properties Framework in short, and the limits of a token's size.
parley_add_test(sim experiments parley_experiments topology_token_ring_objects topology_sst_objects
  topology_tree_objects)

# Protocols over properties in a world of components alone.
parley_add_test(sim hierarchies parley_storms topology_token_ring_objects topology_tree_objects
  topology_sst_objects topology_gossip_objects component_certifier_objects)

# What the checkers find of every known mistake of every backend.
parley_add_test(sim mutations parley_host parley_lab backend_multi_paxos_objects
  backend_chain_objects backend_vertical_paxos_objects object_oracle_objects)
if(TARGET sim_mutations_test)
  add_dependencies(sim_mutations_test mutated_single_paxos mutated_caspaxos mutated_multi_paxos
    mutated_vertical_paxos mutated_chain mutated_primary_backup authenticator_interactive
    ${plugins})
endif()

# Every behaviour of a backend within bounds, through the plugin as built.
parley_add_test(explore backends parley_simulation)
if(TARGET explore_backends_test)
  add_dependencies(explore_backends_test backend_single_paxos_SmallerQuorum
    backend_single_paxos_ForgetsPromise ${plugins})
endif()
# What the Oracle makes of everything that can be said to it.
parley_add_test(explore oracle parley_kernel object_oracle_objects)
# The ADO model itself, within bounds.
parley_add_test(explore models parley_models)
# The programs of apps/examples, and known mistakes in them.
parley_add_test(explore programs parley_lab)
parley_add_test(explore command)
if(TARGET explore_command_test)
  add_dependencies(explore_command_test parley backend_single_paxos_SmallerQuorum ${plugins})
endif()

# The rules of the tree and of the binaries that come out of it.
file(GLOB tidy_sources CONFIGURE_DEPENDS tidy/*.cc)
add_library(parley_tidy STATIC ${tidy_sources})
target_link_libraries(parley_tidy PUBLIC parley_flags)
parley_add_test(tidy tree parley_tidy)
parley_add_test(tidy binaries parley_tidy)

# Lists what tidy_binaries_test looks at, as "KIND path" lines.
function(parley_list_binaries)
  get_property(pure GLOBAL PROPERTY PARLEY_PURE_LIBRARIES)
  set(lines "")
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
    add_dependencies(tidy_binaries_test ${plugin})
  endforeach()
  add_dependencies(tidy_binaries_test ${pure})
  set(list ${CMAKE_BINARY_DIR}/generated/tidy_binaries.txt)
  file(GENERATE OUTPUT ${list} CONTENT "${lines}")
  target_compile_definitions(tidy_binaries_test PRIVATE PARLEY_TIDY_BINARIES="${list}")
endfunction()
parley_list_binaries()

# What `./dev demo` shows, on free ports.
if(TARGET kv_load)
  add_test(NAME e2e_demo COMMAND ${PROJECT_SOURCE_DIR}/apps/demo/kv.sh ${CMAKE_BINARY_DIR})
  set_tests_properties(e2e_demo PROPERTIES LABELS e2e TIMEOUT 120)
endif()

# The rules for Prometheus, and what a running node exports. Alone on its ports,
# as the documents below.
add_test(NAME e2e_monitoring COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/monitoring.sh
  ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR})
set_tests_properties(e2e_monitoring PROPERTIES LABELS e2e TIMEOUT 120 RESOURCE_LOCK configs_ports)

# Every sh block of every document, as a stranger would type it. Alone on its
# ports, which are those of configs/.
parley_glob(documents ${PROJECT_SOURCE_DIR}/*.md ${PROJECT_SOURCE_DIR}/docs/*.md
  ${PROJECT_SOURCE_DIR}/docs/*/*.md ${PROJECT_SOURCE_DIR}/oracle/*.md
  ${PARLEY_EXAMPLES}/*/README.md)
list(FILTER documents EXCLUDE REGEX "/docs/codes/")
string(REPLACE ${PROJECT_SOURCE_DIR}/ "" documents "${documents}")
list(SORT documents)
add_test(NAME e2e_documents COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/run_documents.sh
  ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${documents})
set_tests_properties(e2e_documents PROPERTIES LABELS e2e TIMEOUT 600 RESOURCE_LOCK configs_ports)

# Interpreted and compiled programs, step by step: a fixed slice of random ones, and all that
# are in apps/examples. `./dev campaign programs` has more of them.
set(PARLEY_RANDOM_PROGRAMS 12 CACHE STRING "How many random programs are compiled into a test")
set(PARLEY_RANDOM_SEED 1 CACHE STRING "The first one's seed")
parley_glob(programs ${PARLEY_EXAMPLES}/*/*.mommie fixtures/programs/*.mommie)
add_executable(write_programs fuzz/programs/write_programs.cc fuzz/programs/random_program.cc
  fuzz/programs/random_protocol.cc)
target_link_libraries(write_programs PRIVATE parley_lang)
function(parley_write_programs output language)
  add_custom_command(OUTPUT ${output} VERBATIM
    COMMAND write_programs ${output} ${language} ${PARLEY_RANDOM_SEED} ${PARLEY_RANDOM_PROGRAMS}
            ${ARGN}
    DEPENDS write_programs ${ARGN} COMMENT "Compiling random ${language} programs")
endfunction()
set(compiled_programs ${CMAKE_BINARY_DIR}/generated/compiled_programs.cc)
parley_write_programs(${compiled_programs} mommie ${programs})
parley_add_test(fuzz programs parley_host parley_lab)
target_sources(fuzz_programs_test PRIVATE ${compiled_programs})
# GCC 12 takes a comparison of shared bytes inside a sorted sequence for one beyond their end.
# Random programs compare things with themselves, and a backend is compiled without its use.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(misread -Wno-stringop-overread)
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
parley_add_test(fuzz protocols parley_lang)
target_sources(fuzz_protocols_test PRIVATE ${compiled_protocols})
set_source_files_properties(${compiled_protocols} PROPERTIES
  COMPILE_OPTIONS "-Wno-tautological-compare")

# Fuzzers: mutated seeds in every build, libFuzzer programs with PARLEY_FUZZ.
file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/*.cc)
list(FILTER fuzz_sources EXCLUDE REGEX "libfuzzer_main")
add_library(parley_fuzz STATIC ${fuzz_sources})
target_link_libraries(parley_fuzz PUBLIC parley_host parley_resp parley_language parley_traces
  object_kv_objects)
target_compile_definitions(parley_fuzz PRIVATE PARLEY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
parley_add_test(fuzz mutated parley_fuzz)
if(PARLEY_FUZZ)
  add_subdirectory(fuzz)
endif()
