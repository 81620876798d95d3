# SPDX-License-Identifier: Apache-2.0
#
# The tests that are scripts or other commands.
parley_add_command_test(e2e_redis_command_table e2e 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/commands.py
          --build ${CMAKE_BINARY_DIR} --check
  NEEDS parley every_plugin)
set_tests_properties(e2e_redis_command_table PROPERTIES SKIP_RETURN_CODE 3)
parley_add_command_test(e2e_redis_notifications e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/notifications.py
          --build ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(e2e_redis_follows e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/follows.py
          --build ${CMAKE_BINARY_DIR} --seeds 8
  NEEDS parley every_plugin)
set_tests_properties(e2e_redis_follows PROPERTIES SKIP_RETURN_CODE 3)
parley_add_command_test(e2e_first_steps e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/first_steps.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
foreach(part folder machines)
  parley_add_command_test(e2e_ssh_${part} e2e 900
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/ssh_${part}.py
            ${CMAKE_BINARY_DIR}
    NEEDS parley every_plugin)
endforeach()
set_tests_properties(e2e_ssh_machines PROPERTIES SKIP_RETURN_CODE 3)
parley_add_command_test(e2e_changes e2e 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/changes.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley parley_node parley_language_module every_plugin)
parley_add_command_test(e2e_edits e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/edits.py ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(e2e_ports e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/ports.py ${CMAKE_BINARY_DIR}
  NEEDS parley parley_node every_plugin frontend_memcached)
foreach(part api replies kubernetes patroni)
  parley_add_command_test(e2e_etcd_${part} e2e 900
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/etcd_${part}.py
            ${CMAKE_BINARY_DIR}
    NEEDS parley parley_node every_plugin)
  set_tests_properties(e2e_etcd_${part} PROPERTIES SKIP_RETURN_CODE 3)
endforeach()
parley_add_command_test(e2e_without_replica e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/without_replica.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley parley_node parley_language_module every_plugin)
parley_add_command_test(e2e_hierarchy e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/hierarchy.py
          ${CMAKE_BINARY_DIR} 8
  NEEDS parley parley_node parley_language_module every_plugin)
parley_add_command_test(e2e_losses e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/losses.py
          ${CMAKE_BINARY_DIR}
  NEEDS parley parley_node parley_language_module every_plugin)
parley_add_command_test(e2e_buckets e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/buckets.py
          ${CMAKE_BINARY_DIR} BucketTest
  NEEDS parley parley_node every_plugin)
parley_add_command_test(e2e_buckets_long e2e 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/buckets.py
          ${CMAKE_BINARY_DIR} LongBucketTest
  NEEDS parley parley_node every_plugin)
set_tests_properties(e2e_buckets e2e_buckets_long PROPERTIES SKIP_RETURN_CODE 3)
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

# A short fault campaign with each store; `./dev torture` is the long one.
function(parley_add_torture name timeout)
  parley_add_command_test(torture_${name} torture ${timeout} COMMAND parley_torture --seed 1 ${ARGN}
    NEEDS parley parley_torture every_plugin)
  # Its clients load the nodes as fast as they can.
  set_tests_properties(torture_${name} PROPERTIES PROCESSORS 2)
endfunction()
foreach(store journal rocksdb faulty)
  parley_add_torture(${store} 300 --seconds 12 --store ${store}
    --faults kill,crash_all,pause,power_failure$<$<STREQUAL:${store},faulty>:,disk>$<$<STREQUAL:${store},journal>:,apply>)
endforeach()
parley_add_torture(handover 600 --handover chain,pbft,multi_paxos --keys 10000 --clients 2)
parley_add_torture(links 600 --rounds 8 --clients 3 --faults partition,one_way,black_hole,bandwidth)
set_tests_properties(torture_links PROPERTIES SKIP_REGULAR_EXPRESSION "SKIPPED partition")
set(storage_faults --clients 3 --faults bit_rot,lost_file,rollback,wipe)
foreach(store journal rocksdb)
  parley_add_torture(storage_${store} 600 --rounds 8 --store ${store} ${storage_faults})
endforeach()
parley_add_torture(storage_caspaxos 600 --rounds 4 --backend caspaxos ${storage_faults})
foreach(backend multi_paxos caspaxos chain primary_backup vertical_paxos proved_paxos raft)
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
          store:log program:parley object:object component:own_component frontend:frontend
  NEEDS ${installed})

parley_add_command_test(templates_plugin_upgrades templates 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/plugin_upgrades.py
          ${CMAKE_BINARY_DIR}
  NEEDS ${installed} parley_language_module)

parley_add_command_test(e2e_c_plugins e2e 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/plugins/c_plugins.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(unit_api_digest unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/loader/api_digest.sh ${PROJECT_SOURCE_DIR})

parley_add_command_test(unit_scripts unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/scripts/dev_test.sh ${PROJECT_SOURCE_DIR})
parley_add_command_test(unit_caches unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/scripts/cache_test.sh ${PROJECT_SOURCE_DIR})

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

parley_add_command_test(sim_plugin_upgrades sim 900
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim/node/all_kinds.sh ${CMAKE_BINARY_DIR}
  NEEDS parley parley_language_module every_plugin object_table)

parley_add_command_test(sim_byzantine_mistakes sim 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sim/byzantine/mistakes.py
          ${CMAKE_BINARY_DIR}/bin/parley
  NEEDS parley every_plugin)
# The cluster scenarios on every backend, and a few seeds of every example deployment.
parley_add_command_test(sim_backends sim 1200
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/backends.py
          --build ${CMAKE_BINARY_DIR} --cluster simulated --jobs 1
  NEEDS parley every_plugin)
parley_add_command_test(sim_store_plans sim 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sim/store_plans.py ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin object_table)
parley_add_command_test(sim_configs sim 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim/configs.sh $<TARGET_FILE:parley> 3
  NEEDS parley every_plugin)

# `parley check` against TLC's recorded results, and the script that compares them.
parley_add_command_test(explore_tlc_table explore 900
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tlc/table.sh compare $<TARGET_FILE:parley> NEEDS parley)
parley_add_command_test(explore_tlc_script explore 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tlc/table_test.sh $<TARGET_FILE:parley> NEEDS parley)
parley_add_command_test(explore_mutants explore 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants/survivors.py
          $<TARGET_FILE:parley>
  NEEDS parley)

# `parley prove` accepts one example and refutes its seeded bugs. `./dev prove` has all others.
parley_add_command_test(explore_proof explore 300
  COMMAND env PARLEY_EXAMPLES=two_phase_commit /usr/bin/python3 -B
          ${CMAKE_CURRENT_SOURCE_DIR}/prover/prover_test.py ${CMAKE_BINARY_DIR}/bin
          ProverTest.test_examples_are_proved ProverTest.test_mistakes_have_counterexamples
  NEEDS parley)
parley_add_command_test(explore_lemmas explore 900
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/prover/search_test.py
          ${CMAKE_BINARY_DIR}/bin
  NEEDS parley)
parley_add_command_test(conformance_every_plugin conformance 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/conformance/every_plugin.sh ${CMAKE_BINARY_DIR}
  NEEDS parley every_plugin)
parley_add_command_test(conformance_log_mistakes conformance 600
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/conformance/log_mistakes.py
          $<TARGET_FILE:parley>
  NEEDS parley)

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
parley_add_command_test(e2e_monitoring e2e 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/monitoring.sh ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  NEEDS ${installed})

# The examples of every document, as a stranger would type it. Alone on its
# ports, which are those of configs/.
parley_glob(documents ${PROJECT_SOURCE_DIR}/*.md ${PROJECT_SOURCE_DIR}/docs/*.md
  ${PROJECT_SOURCE_DIR}/docs/*/*.md ${PROJECT_SOURCE_DIR}/oracle/*.md
  ${PARLEY_EXAMPLES}/*/README.md ${PROJECT_SOURCE_DIR}/apps/kv/*.md)
list(FILTER documents EXCLUDE REGEX "/docs/codes/")
string(REPLACE ${PROJECT_SOURCE_DIR}/ "" documents "${documents}")
list(SORT documents)
parley_add_command_test(e2e_documents e2e 1800
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/run_documents.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_BINARY_DIR} ${documents}
  NEEDS ${installed} parley_torture)
set_tests_properties(e2e_monitoring e2e_documents PROPERTIES RESOURCE_LOCK configs_ports)
parley_add_command_test(unit_document_runner unit 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/e2e/documents/runner_test.py)
parley_add_command_test(e2e_references e2e 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/e2e/references/generate.py
          ${CMAKE_BINARY_DIR}
  NEEDS ${installed})

parley_add_command_test(tidy_tiers tidy 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/scripts/tiers_test.py ${CMAKE_BINARY_DIR})
parley_add_command_test(tidy_folders tidy 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/scripts/affected_tests_test.py
          ${CMAKE_BINARY_DIR})
parley_add_command_test(tidy_planted tidy 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/planted/patches_test.py
          ${CMAKE_BINARY_DIR})
parley_add_command_test(unit_planted unit 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit/scripts/planted_test.sh ${PROJECT_SOURCE_DIR})
parley_add_command_test(unit_job_runner unit 300
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/scripts/job_runner_test.py)
if(CMAKE_GENERATOR STREQUAL Ninja)
  parley_add_command_test(unit_area_inputs unit 300
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/scripts/area_inputs_test.py
            ${CMAKE_BINARY_DIR})
endif()
