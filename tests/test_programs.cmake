# SPDX-License-Identifier: Apache-2.0
#
# The GoogleTest programs. Areas that share fixtures share a program, and usually a translation unit
# (core/cmake/unity_groups.txt), so that their templates are instantiated once.
get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
set(json nlohmann_json::nlohmann_json)
set(topologies topology_token_ring topology_tree topology_sst topology_gossip)
set(log_backends backend_multi_paxos backend_chain backend_vertical_paxos object_oracle)

parley_begin_test_program(tidy_tests JEMALLOC)
parley_add_test(tidy/tree parley_tidy)
parley_add_test(tidy/binaries parley_tidy NEEDS tidy_binaries_list)

parley_begin_test_program(core_tests JEMALLOC)
parley_add_test(unit/base parley_base)
parley_add_test(unit/api parley_lab)
parley_add_test(unit/kernel parley_fixtures)
parley_add_test(unit/objects parley_control)
parley_add_test(unit/pool parley_lab)
parley_add_test(unit/assembly parley_fixtures PLUGINS object_kv backend_raft)
parley_add_test(unit/checkers parley_lab)
parley_add_test(unit/plugins/kit parley_lab)

# Without jemalloc, because a test of the key-value store reads the C library's statistics. The
# tests of objects do not link the lab, which the build with ASan leaves out.
parley_begin_test_program(plugin_tests)
set(authenticators plain ideal hmac_sha256 ed25519 interactive ecdsa_p256 mac_vector batch_signature
  ttp matrix hmac_sha1 rsa_pss ghash_aes)
list(TRANSFORM authenticators PREPEND authenticator_)
parley_add_test(unit/plugins/authenticator parley_fixtures PLUGINS ${authenticators})
parley_add_test(unit/plugins/disseminator parley_kernel PLUGINS disseminator_optimistic_quorum)
parley_add_test(unit/plugins/object parley_service
  PLUGINS object_register object_kv object_queue object_lock object_mvcc frontend_etcd)
parley_add_test(unit/plugins/topology parley_lab PLUGINS ${topologies})
parley_add_test(unit/plugins/store parley_lab
  PLUGINS store_memory store_rocksdb store_journal store_faulty)
parley_add_test(explore/oracle parley_kernel PLUGINS object_oracle)

# These tests drive protocols with networks and searches of their own. The quick tier builds only
# the first program.
parley_begin_test_program(backend_tests OPTIMIZED JEMALLOC)
parley_add_test(unit/plugins/backend parley_host parley_lab
  PLUGINS ${log_backends} backend_single_paxos backend_caspaxos object_register object_kv)

parley_begin_test_program(protocol_tests OPTIMIZED JEMALLOC)
parley_add_test(sim/mutations parley_fixtures PLUGINS ${log_backends}
  NEEDS backend_mutants authenticator_interactive ${plugins})
parley_add_test(unit/oracle parley_storms PLUGINS object_oracle ${topologies})
parley_add_test(sim/hierarchies parley_storms PLUGINS ${topologies} component_certifier)
parley_add_test(sim/experiments parley_experiments PLUGINS ${topologies})
parley_add_test(sim/broadcast parley_simulation
  NEEDS ${plugins} backend_multi_paxos_SmallerQuorum backend_multi_paxos_ReadIgnoresIndex)
parley_add_test(explore/models parley_models)

parley_begin_test_program(language_tests JEMALLOC)
parley_add_test(unit/text parley_text ${json})
parley_add_test(unit/lang parley_fixtures parley_random_models parley_ebnf ${json})
parley_add_test(unit/parley/language parley_fixtures parley_language)
# Its generated source defines the same names as that of fuzz/programs.
parley_add_test(fuzz/protocols parley_lang SOURCES ${compiled_protocols})

parley_begin_test_program(lab_tests JEMALLOC)
parley_add_test(unit/lab parley_fixtures)
parley_add_test(explore/programs parley_fixtures parley_random_sources parley_ebnf
  NEEDS authenticator_hmac_sha256 authenticator_ideal store_journal backend_multi_paxos
        backend_chain backend_vertical_paxos object_register topology_star ${topologies})

parley_begin_test_program(host_tests)
parley_add_test(unit/loader parley_host NEEDS plugin_fixtures ${plugins})
parley_add_test(unit/host parley_host parley_replay parley_language)
parley_add_test(unit/dashboard parley_host)
parley_add_test(unit/health parley_driver)
parley_add_test(unit/tls parley_driver OpenSSL::SSL)
parley_add_test(unit/kv parley_driver OpenSSL::SSL PLUGINS object_kv)

# A program of its own, because it replaces operator new.
parley_begin_test_program(budget_tests)
parley_add_test(unit/budget parley_driver PLUGINS store_journal object_kv)

# Like an application, this program links only the shared libraries.
parley_begin_test_program(library_tests)
parley_add_test(unit/libraries parley::client parley::node parley_support Boost::headers
  OpenSSL::SSL NEEDS ${plugins})

# The plugins as built, in the simulator, the explorer and the conformance suites.
parley_begin_test_program(simulation_tests JEMALLOC)
set(simulation parley_simulation parley_fixtures)
parley_add_test(sim/smoke ${simulation} parley_traces
  NEEDS ${plugins} backend_single_paxos_SmallerQuorum authenticator_interactive component_obliging)
parley_add_test(sim/reload ${simulation} NEEDS ${plugins} object_table)
parley_add_test(sim/operator ${simulation} NEEDS ${plugins})
parley_add_test(sim/node ${simulation} NEEDS ${plugins} object_table
  backend_multi_paxos_RecoveryTrustsTornLog ${raft_mutants})
parley_add_test(sim/redis ${simulation} NEEDS ${plugins} frontend_memcached)
parley_add_test(sim/multicast ${simulation} PLUGINS program_carrier
  NEEDS program_carrier authenticator_ideal topology_token_ring object_oracle backend_multi_paxos
        store_journal)
parley_add_test(unit/parley/simulation parley_simulation)
parley_add_test(unit/parley/traces parley_traces)
parley_add_test(conformance/plugins parley_fixtures NEEDS plugin_fixtures ${plugins}
  frontend_memcached)
parley_add_test(explore/backends parley_simulation
  NEEDS ${plugins} backend_single_paxos_SmallerQuorum backend_single_paxos_ForgetsPromise
        backend_multi_paxos_ReadIgnoresIndex backend_multi_paxos_ReadSharesEarlierRequest
        backend_multi_paxos_CountsUnsyncedVote)
parley_add_test(explore/command NEEDS parley ${plugins} backend_single_paxos_SmallerQuorum)

parley_begin_test_program(fuzz_tests JEMALLOC)
parley_add_test(fuzz/mutated parley_fuzz)
parley_add_test(fuzz/languages parley_language_fuzz)
parley_add_test(fuzz/programs parley_host parley_lab SOURCES ${compiled_programs})

# The command on real files, and as real processes that are killed.
parley_begin_test_program(process_tests)
set(command parley ${plugins})
set(under_load parley_processes parley_torture_campaign)
parley_add_test(e2e/plugins parley_processes NEEDS ${command} plugin_fixtures
  backend_multi_paxos_ForgetsEntries backend_multi_paxos_RecoveryVotesAtOnce)
parley_add_test(e2e/config parley_processes NEEDS ${command} authenticator_interactive)
parley_add_test(e2e/programs parley_processes NEEDS parley)
parley_add_test(e2e/compile parley_processes parley_host NEEDS ${command})
parley_add_test(e2e/verify parley_processes NEEDS ${command})
parley_add_test(e2e/mommie parley_processes parley_lang NEEDS parley)
parley_add_test(e2e/monitor parley_processes NEEDS ${command})
parley_add_test(e2e/run parley_processes parley::node NEEDS ${command} component_obliging)
parley_add_test(e2e/tls parley_processes NEEDS ${command})
find_library(hiredis_library hiredis)
parley_add_test(e2e/kv parley_processes parley_service OpenSSL::SSL
  $<$<BOOL:${hiredis_library}>:hiredis> PLUGINS object_kv NEEDS ${command})
set(node parley)
if(PARLEY_SANITIZE STREQUAL thread)  # See parley_for() in e2e/process.h.
  set(node parley_node parley_language_module)
endif()
parley_add_test(e2e/reload parley_processes NEEDS ${node} ${plugins} component_obliging)
parley_add_test(e2e/health parley_processes NEEDS ${command})
parley_add_test(e2e/oracle parley_processes NEEDS ${command} component_obliging)
parley_add_test(e2e/objects ${under_load}
  NEEDS ${command} backend_multi_paxos_SmallerQuorum component_obliging)
parley_add_test(e2e/studies ${under_load} NEEDS ${command})
parley_add_test(e2e/runbooks ${under_load} NEEDS ${command} parley_next)
parley_add_test(e2e/stores ${under_load} parley::node parley_control NEEDS ${command})
parley_add_test(e2e/torture ${under_load} NEEDS ${command} parley_torture)

parley_require_all_areas()
