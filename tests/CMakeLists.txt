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
add_subdirectory(fixtures/by_hand)

parley_add_test(unit base parley_base)
parley_add_test(unit api parley_lab)
parley_add_test(unit kernel parley_lab)
parley_add_test(unit objects parley_lab)
parley_add_test(unit pool parley_lab)
parley_add_test(unit text parley_text nlohmann_json::nlohmann_json)
parley_add_test(unit loader parley_host)
parley_add_test(unit assembly parley_lab object_kv_objects)
parley_add_test(unit checkers parley_lab)
parley_add_test(unit plugins/kit parley_lab)
parley_add_test(unit lang parley_emitters parley_random_models parley_ebnf
  nlohmann_json::nlohmann_json)
parley_add_test(unit host parley_host parley_replay parley_language)
parley_add_test(unit health parley_driver)
parley_add_test(unit tls parley_driver OpenSSL::SSL)
parley_add_test(unit dashboard parley_host)
parley_add_test(unit lab parley_lab parley_host)
parley_add_test(unit parley/language parley_language)
parley_add_test(unit parley/traces parley_traces)
parley_add_test(unit kv parley_resp_port object_kv_objects OpenSSL::SSL)
# GCC 12 takes a variant that is moved for one that was never made.
target_compile_options(unit_kv_test PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
parley_add_test(unit plugins/authenticator parley_lab authenticator_plain_objects
  authenticator_ideal_objects authenticator_hmac_sha256_objects authenticator_ed25519_objects
  authenticator_interactive_objects authenticator_ecdsa_p256_objects authenticator_mac_vector_objects
  authenticator_batch_signature_objects authenticator_ttp_objects authenticator_matrix_objects
  authenticator_hmac_sha1_objects authenticator_rsa_pss_objects)
parley_add_test(unit plugins/backend OPTIMIZED
  parley_host parley_lab backend_single_paxos_objects
  backend_multi_paxos_objects backend_caspaxos_objects object_register_objects object_kv_objects
  backend_chain_objects backend_vertical_paxos_objects object_oracle_objects)
parley_add_test(unit plugins/disseminator parley_kernel disseminator_optimistic_quorum_objects)
parley_add_test(unit plugins/object parley_kernel parley_objects object_register_objects object_kv_objects
  object_queue_objects object_lock_objects)
# A program of its own, because it replaces operator new.
parley_add_test(unit budget parley_resp object_kv_objects)
parley_add_test(unit oracle OPTIMIZED parley_storms object_oracle_objects
  topology_token_ring_objects topology_tree_objects topology_sst_objects topology_gossip_objects)
parley_add_test(unit plugins/topology parley_lab topology_token_ring_objects
  topology_tree_objects topology_sst_objects topology_gossip_objects)
parley_add_test(unit plugins/store parley_lab store_memory_objects store_rocksdb_objects
  store_journal_objects store_faulty_objects)
get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
add_dependencies(unit_loader_test plugin_fixtures ${plugins})
parley_add_test(unit libraries parley::client parley::node parley_support Boost::headers OpenSSL::SSL)
add_dependencies(unit_libraries_test ${plugins})

# Every built plugin against the suite of its kind.
parley_add_test(conformance plugins parley_host parley_lab)
if(TARGET conformance_plugins_test)
  add_dependencies(conformance_plugins_test plugin_fixtures ${plugins})
endif()

# The command on real files and fixtures, and as real processes that are killed.
add_library(parley_processes STATIC e2e/process.cc e2e/process_cluster.cc)
parley_set_optimization(parley_processes ${PARLEY_UNOPTIMIZED})
target_link_libraries(parley_processes PUBLIC parley_support parley_directories GTest::gtest)
parley_add_test(e2e plugins parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_plugins_test parley plugin_fixtures ${plugins}
  backend_multi_paxos_ForgetsEntries backend_multi_paxos_RecoveryVotesAtOnce)
parley_add_test(e2e config parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_config_test parley authenticator_interactive ${plugins})
parley_add_test(e2e programs parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_programs_test parley)
parley_add_test(e2e compile parley_processes parley_host)
add_dependencies(e2e_compile_test parley ${plugins})
parley_add_test(e2e run parley_processes parley::node)
add_dependencies(e2e_run_test parley component_obliging ${plugins})
parley_add_test(e2e tls parley_processes)
add_dependencies(e2e_tls_test parley ${plugins})
parley_add_test(e2e health parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_health_test parley ${plugins})
parley_add_test(e2e monitor parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_monitor_test parley ${plugins})
parley_add_test(e2e oracle parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_oracle_test parley component_obliging ${plugins})
find_library(hiredis_library hiredis)
parley_add_test(e2e kv parley_processes parley_resp object_kv_objects OpenSSL::SSL
  nlohmann_json::nlohmann_json $<$<BOOL:${hiredis_library}>:hiredis>)
add_dependencies(e2e_kv_test parley ${plugins})
parley_add_command_test(e2e_redis_command_table e2e 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/commands.py
          --build ${CMAKE_BINARY_DIR} --check
  NEEDS parley every_plugin)
set_tests_properties(e2e_redis_command_table PROPERTIES SKIP_RETURN_CODE 3)
parley_add_command_test(e2e_redis_notifications e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/notifications.py
          --build ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(e2e_first_steps e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/first_steps.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(e2e_changes e2e 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/changes.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley parley_node parley_language_module every_plugin)
parley_add_command_test(e2e_redis_failover e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/failover.py
          --build ${CMAKE_BINARY_DIR} --faults kill
  NEEDS parley every_plugin)
set_tests_properties(e2e_redis_failover PROPERTIES SKIP_RETURN_CODE 3)
# Two of the libraries of `./dev redis applications`, with few jobs.
foreach(library redis-py bullmq)
  string(REPLACE "-" "_" name e2e_library_${library})
  parley_add_command_test(${name} e2e 600
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/applications.py
            --build ${CMAKE_BINARY_DIR} --jobs 600 ${library}
    NEEDS parley every_plugin)
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 3)
endforeach()
parley_add_test(e2e reload parley_processes)
add_dependencies(e2e_reload_test component_obliging ${plugins})
if(PARLEY_SANITIZE STREQUAL thread)  # See parley_for() in e2e/process.h.
  add_dependencies(e2e_reload_test parley_node parley_language_module)
else()
  add_dependencies(e2e_reload_test parley)
endif()
parley_add_test(e2e verify parley_processes nlohmann_json::nlohmann_json)
add_dependencies(e2e_verify_test parley ${plugins})
parley_add_test(e2e mommie parley_processes parley_lang nlohmann_json::nlohmann_json)
add_dependencies(e2e_mommie_test parley)

# Objects of the shipped deployments, under the load of a fault campaign.
parley_add_test(e2e objects parley_processes parley_torture_campaign nlohmann_json::nlohmann_json)
add_dependencies(e2e_objects_test parley ${plugins} backend_multi_paxos_SmallerQuorum
  component_obliging)

# The .ado case studies: the checker's verdicts, and their deployments under kills.
parley_add_test(e2e studies parley_processes parley_torture_campaign nlohmann_json::nlohmann_json)
add_dependencies(e2e_studies_test parley ${plugins})

# The runbooks under that load. parley_next is parley_node with the next cluster version.
add_executable(parley_next e2e/runbooks/next_release.cc)
target_link_libraries(parley_next PRIVATE parley_command)
add_dependencies(parley_next parley_language_module)
parley_set_optimization(parley_next ${PARLEY_UNOPTIMIZED})
parley_add_test(e2e runbooks parley_processes parley_torture_campaign nlohmann_json::nlohmann_json)
add_dependencies(e2e_runbooks_test parley parley_next ${plugins})

# Data that 0.1.0 wrote, and the commands that read the files of a stopped node.
parley_add_test(e2e stores parley_processes parley_torture_campaign nlohmann_json::nlohmann_json
  parley::node)
if(TARGET e2e_stores_test)
  add_dependencies(e2e_stores_test parley ${plugins})
endif()

# A short fault campaign with each store; `./dev torture` is the long one.
parley_add_test(e2e torture parley_processes parley_torture_campaign)
add_dependencies(e2e_torture_test parley parley_torture ${plugins})
function(parley_add_torture name timeout)
  parley_add_command_test(torture_${name} torture ${timeout} COMMAND parley_torture --seed 1 ${ARGN}
    NEEDS parley parley_torture every_plugin)
  # Its clients load the nodes as fast as they can.
  set_tests_properties(torture_${name} PROPERTIES PROCESSORS 2)
endfunction()
foreach(store journal rocksdb faulty)
  parley_add_torture(${store} 300 --seconds 12 --store ${store}
    --faults kill,crash_all,pause$<$<STREQUAL:${store},faulty>:,disk>)
endforeach()
parley_add_torture(handover 600 --handover chain,pbft,multi_paxos --keys 10000 --clients 2)
parley_add_torture(links 600 --rounds 8 --clients 3 --faults partition,one_way,black_hole,bandwidth)
set_tests_properties(torture_links PROPERTIES SKIP_REGULAR_EXPRESSION "SKIPPED partition")
set(storage_faults --clients 3 --faults bit_rot,lost_file,rollback,wipe)
foreach(store journal rocksdb)
  parley_add_torture(storage_${store} 600 --rounds 8 --store ${store} ${storage_faults})
endforeach()
parley_add_torture(storage_caspaxos 600 --rounds 4 --backend caspaxos ${storage_faults})
foreach(backend multi_paxos caspaxos chain primary_backup vertical_paxos)
  parley_add_torture(all_killed_${backend} 300 --rounds 8 --backend ${backend} --faults crash_all)
endforeach()

# A stranger's plugin, from its template to a plugin directory. One kind always,
# all of them with `ctest -L templates`. Their names mean something to C++ or to Parley.
set(out_of_tree ${CMAKE_CURRENT_SOURCE_DIR}/e2e/out_of_tree_plugin.sh ${CMAKE_BINARY_DIR}
    ${CMAKE_CXX_COMPILER})
set(installed parley parley_node every_plugin)
parley_add_command_test(e2e_out_of_tree_plugin e2e 300 COMMAND ${out_of_tree} object:factory
  NEEDS ${installed})
parley_add_command_test(templates_out_of_tree_plugins templates 900
  COMMAND ${out_of_tree} authenticator:equal disseminator:class topology:std backend:commit
          store:log program:parley object:object component:own_component
  NEEDS ${installed})

parley_add_command_test(e2e_c_plugins e2e 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/plugins/c_plugins.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(unit_api_digest unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/loader/api_digest.sh ${PROJECT_SOURCE_DIR})

parley_add_command_test(unit_scripts unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/scripts/dev_test.sh ${PROJECT_SOURCE_DIR})

# Applications of release 0.2.0. They use the ports of the tutorial that they come from.
parley_add_command_test(e2e_library_compatibility e2e 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/library_compatibility.sh ${CMAKE_BINARY_DIR}
          ${CMAKE_CXX_COMPILER} ${PROJECT_VERSION}
  NEEDS ${installed})
set_tests_properties(e2e_library_compatibility PROPERTIES RESOURCE_LOCK configs_ports)

# Plugin sources written against release 0.1.0 still compile against an installed prefix.
parley_add_command_test(templates_source_compatibility templates 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/source_compatibility.sh ${CMAKE_BINARY_DIR}
          ${CMAKE_CXX_COMPILER} ${CMAKE_CURRENT_SOURCE_DIR}/fixtures/release_0_1_0
  NEEDS ${installed})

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
const int parley::active_mutation = static_cast<int>(parley::${folder}::Mutation::${name});
")
      set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${mutations}/${name})
      parley_add_plugin(backend ${backend}_${name} ${mutations}/${name}/${folder}_plugin.cc
        LIBRARIES ${mistaken})
      target_sources(${module} PRIVATE $<TARGET_OBJECTS:backend_${backend}>)
      set_target_properties(${module} PROPERTIES OUTPUT_NAME ${backend}
        DISABLE_PRECOMPILE_HEADERS ON)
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
parley_add_test(sim reload parley_simulation)
add_dependencies(sim_reload_test ${plugins})
parley_add_test(sim broadcast OPTIMIZED parley_simulation)
add_dependencies(sim_broadcast_test ${plugins} backend_multi_paxos_SmallerQuorum
  backend_multi_paxos_ReadIgnoresIndex)
parley_add_test(sim smoke parley_simulation parley_traces)
parley_add_test(unit parley/simulation parley_simulation)
if(TARGET sim_smoke_test)
  add_dependencies(sim_smoke_test backend_single_paxos_SmallerQuorum authenticator_interactive
    component_obliging ${plugins})
endif()

# Redis clients on the real sessions, and the seeded bugs of the call path.
parley_add_test(sim operator parley_simulation)
add_dependencies(sim_operator_test ${plugins})
parley_add_test(sim redis parley_simulation)
add_dependencies(sim_redis_test ${plugins})

parley_add_command_test(sim_byzantine_mistakes sim 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sim/byzantine/mistakes.py
          ${CMAKE_BINARY_DIR}/bin/parley
  NEEDS parley every_plugin)
# The cluster scenarios on every backend, and a few seeds of every example deployment.
parley_add_command_test(sim_backends sim 1200
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/backends.py
          --build ${CMAKE_BINARY_DIR} --cluster simulated --jobs 1
  NEEDS parley every_plugin)
parley_add_command_test(sim_configs sim 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim/configs.sh $<TARGET_FILE:parley> 3
  NEEDS parley every_plugin)

# Multicast with payloads, on the shipped deployments.
parley_add_test(sim multicast parley_simulation program_carrier_objects)
add_dependencies(sim_multicast_test program_carrier authenticator_ideal topology_token_ring
  object_oracle backend_multi_paxos store_journal)

# The evaluation of the Properties Framework in short, and the limits of a token's size.
parley_add_test(sim experiments OPTIMIZED
  parley_experiments topology_token_ring_objects topology_sst_objects
  topology_tree_objects)

# Protocols over properties in a world of components alone.
parley_add_test(sim hierarchies OPTIMIZED
  parley_storms topology_token_ring_objects topology_tree_objects
  topology_sst_objects topology_gossip_objects component_certifier_objects)

# What the checkers find of every known mistake of every backend.
parley_add_test(sim mutations OPTIMIZED
  parley_host parley_lab backend_multi_paxos_objects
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
    backend_multi_paxos_ReadIgnoresIndex backend_multi_paxos_ReadSharesEarlierRequest
    backend_multi_paxos_CountsUnsyncedVote backend_single_paxos_ForgetsPromise ${plugins})
endif()
# What the Oracle makes of everything that can be said to it.
parley_add_test(explore oracle parley_kernel object_oracle_objects)
# The ADO model itself, within bounds.
parley_add_test(explore models OPTIMIZED parley_models)
add_executable(print_model_graph EXCLUDE_FROM_ALL proof/print_graph.cc)
target_link_libraries(print_model_graph PRIVATE parley_models)
set_target_properties(print_model_graph PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
add_executable(write_models fuzz/programs/write_models.cc)
target_link_libraries(write_models PRIVATE parley_random_models)
parley_set_optimization(write_models ${PARLEY_UNOPTIMIZED})
# The programs of apps/examples, and known mistakes in them.
parley_add_test(explore programs parley_host parley_lab parley_random_sources parley_ebnf)
add_dependencies(explore_programs_test authenticator_hmac_sha256 authenticator_ideal store_journal
  backend_multi_paxos backend_chain backend_vertical_paxos object_register
  topology_token_ring topology_tree topology_star topology_sst topology_gossip)
# `parley check` against TLC's recorded results, and the script that compares them.
parley_add_command_test(explore_tlc_table explore 900
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tlc/table.sh compare $<TARGET_FILE:parley> NEEDS parley)
parley_add_command_test(explore_tlc_script explore 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tlc/table_test.sh $<TARGET_FILE:parley> NEEDS parley)
parley_add_command_test(explore_mutants explore 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants/survivors.py
          $<TARGET_FILE:parley>
  NEEDS parley)
parley_add_test(explore command)
if(TARGET explore_command_test)
  add_dependencies(explore_command_test parley backend_single_paxos_SmallerQuorum ${plugins})
endif()

# The rules of the tree and of the binaries that come out of it.
file(GLOB tidy_sources CONFIGURE_DEPENDS tidy/*.cc)
add_library(parley_tidy STATIC ${tidy_sources})
target_link_libraries(parley_tidy PUBLIC parley_flags PRIVATE Boost::headers)
parley_add_test(tidy tree parley_tidy)
parley_add_test(tidy binaries parley_tidy)

# Lists what tidy_binaries_test looks at, as "KIND path" lines.
function(parley_list_binaries)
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
    add_dependencies(tidy_binaries_test ${plugin})
  endforeach()
  add_dependencies(tidy_binaries_test ${pure})
  set(list ${CMAKE_BINARY_DIR}/generated/tidy_binaries.txt)
  file(GENERATE OUTPUT ${list} CONTENT "${lines}")
endfunction()
parley_list_binaries()

# What `./dev demo` shows, on free ports.
if(TARGET kv_load)
  parley_add_command_test(e2e_demo e2e 240
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/demo.sh ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR}
    NEEDS kv_load ${installed})
endif()

parley_add_command_test(e2e_language_module e2e 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/language_module.sh ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  NEEDS ${installed})
set_tests_properties(e2e_language_module PROPERTIES RESOURCE_LOCK configs_ports)

# The dashboard in headless Chromium, against real nodes.
parley_add_command_test(e2e_dashboard e2e 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/dashboard/run.sh ${CMAKE_BINARY_DIR} NEEDS ${installed})
set_tests_properties(e2e_dashboard PROPERTIES SKIP_RETURN_CODE 77)

# The rules for Prometheus, and what a running node exports. Alone on its ports,
# as the documents below.
parley_add_command_test(e2e_monitoring e2e 120
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/monitoring.sh ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  NEEDS ${installed})

# Every sh block of every document, as a stranger would type it. Alone on its
# ports, which are those of configs/.
parley_glob(documents ${PROJECT_SOURCE_DIR}/*.md ${PROJECT_SOURCE_DIR}/docs/*.md
  ${PROJECT_SOURCE_DIR}/docs/*/*.md ${PROJECT_SOURCE_DIR}/oracle/*.md
  ${PARLEY_EXAMPLES}/*/README.md)
list(FILTER documents EXCLUDE REGEX "/docs/codes/")
string(REPLACE ${PROJECT_SOURCE_DIR}/ "" documents "${documents}")
list(SORT documents)
# Each block has its own limit of 120 seconds, and there are more than a hundred.
parley_add_command_test(e2e_documents e2e 1800
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/run_documents.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_BINARY_DIR} ${documents}
  NEEDS ${installed} parley_torture)
set_tests_properties(e2e_monitoring e2e_documents PROPERTIES RESOURCE_LOCK configs_ports)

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
if(PARLEY_OPTIMIZE_PROGRAMS)
  set_property(SOURCE ${compiled_programs} ${compiled_protocols} APPEND PROPERTY COMPILE_OPTIONS -O2)
  set_property(SOURCE ${compiled_programs} ${compiled_protocols} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
endif()

# Fuzzers: mutated seeds in every build, libFuzzer programs with PARLEY_FUZZ.
file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/*.cc)
list(FILTER fuzz_sources EXCLUDE REGEX "libfuzzer_main")
add_library(parley_fuzz STATIC ${fuzz_sources})
# It has a constant of the same name as one of frame_fuzzer.cc.
set_property(SOURCE fuzz/trace_fuzzer.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(parley_fuzz PUBLIC parley_host parley_resp parley_language parley_traces
  parley_directories object_kv_objects)
parley_set_optimization(parley_fuzz ${PARLEY_LESS_OPTIMIZED})
parley_sanitize_unoptimized(parley_fuzz)
parley_add_test(fuzz mutated parley_fuzz)
if(PARLEY_FUZZ)
  add_subdirectory(fuzz)
endif()

# Approximate seconds of the longest tests, so that a first run starts them first.
foreach(entry sim_smoke_test=180 e2e_objects_test=160 explore_models_test=140 e2e_documents=140
    e2e_stores_test=130 templates_out_of_tree_plugins=120 sim_mutations_test=110
    e2e_kv_test=150 e2e_mommie_test=45 e2e_monitor_test=45 e2e_reload_test=45 unit_lang_test=30
    sim_hierarchies_test=80 conformance_plugins_test=75 sim_experiments_test=70
    e2e_oracle_test=60 e2e_health_test=60 unit_lab_test=55 sim_backends=60
    templates_source_compatibility=50 e2e_compile_test=50 unit_oracle_test=45
    unit_plugins_store_test=40 fuzz_mutated_test=40 unit_plugins_backend_test=30 e2e_run_test=30)
  string(REPLACE "=" ";" entry ${entry})
  list(POP_FRONT entry test seconds)
  set_tests_properties(${test} PROPERTIES COST ${seconds})
endforeach()
