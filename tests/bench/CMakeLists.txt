# SPDX-License-Identifier: Apache-2.0
#
# Benchmarks: PREFIX_*.cc becomes bin/bench_PREFIX. Built by `ninja benchmarks`
# only; run by `./dev bench core`. bench_kv is for `./dev bench kv` and needs
# libnghttp2, bench_propose for `./dev bench propose` and needs libraft: these
# verbs install them. bench_mommie is for `./dev bench mommie`.
find_package(benchmark CONFIG REQUIRED)

link_libraries(parley_support parley_directories)
add_compile_definitions(PARLEY_BUILD_TYPE="${CMAKE_BUILD_TYPE} ${CMAKE_CXX_FLAGS_RELEASE}")

# Child processes and the description of the machine, which several programs need.
add_library(bench_support STATIC EXCLUDE_FROM_ALL kv/child.cc kv/machine.cc)
target_link_libraries(bench_support PUBLIC nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)

add_custom_target(benchmarks)
foreach(prefix core link)
  file(GLOB sources CONFIGURE_DEPENDS ${prefix}_*.cc)
  if(NOT sources)
    continue()
  endif()
  add_executable(bench_${prefix} EXCLUDE_FROM_ALL ${sources} processes.cc)
  target_link_libraries(bench_${prefix} PRIVATE
    parley_host parley_lab benchmark::benchmark Boost::headers fmt::fmt Threads::Threads)
  add_dependencies(benchmarks bench_${prefix})
endforeach()

# A backend that is all traffic, for bench_link; not among the real plugins.
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench_plugins)
parley_add_plugin(backend echo echo/plugin.cc)
set_target_properties(backend_echo PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(bench_link backend_echo)
parley_add_program(compiled_phases ${PARLEY_EXAMPLES}/coordinated_phases/coordinated_phases.pf)
set_target_properties(program_compiled_phases PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(bench_core program_compiled_phases)

# What programs cost, beside a protocol that is written by hand.
parley_add_program(compiled_paxos ${PARLEY_EXAMPLES}/multi_paxos/multi_paxos.mommie)
set_target_properties(backend_compiled_paxos PROPERTIES EXCLUDE_FROM_ALL ON)
file(GLOB sources CONFIGURE_DEPENDS mommie_*.cc mommie/*.cc)
add_executable(bench_mommie EXCLUDE_FROM_ALL ${sources} processes.cc core_setting.cc
  propose/parley_cluster.cc)
target_link_libraries(bench_mommie PRIVATE parley_host parley_lab parley_processes bench_support
  nlohmann_json::nlohmann_json fmt::fmt PkgConfig::jemalloc Threads::Threads)
add_dependencies(bench_mommie backend_compiled_paxos parley)
# GCC 12 reports a false overread in the memcmp that it inlines when the program sorts batches.
target_compile_options(backend_compiled_paxos PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overread>)

# The programs of apps/examples/*/*.pf, compiled.
parley_glob(protocols ${PARLEY_EXAMPLES}/*/*.pf)
set(compiled_apps ${CMAKE_BINARY_DIR}/generated/compiled_apps.cc)
add_custom_command(OUTPUT ${compiled_apps} VERBATIM
  COMMAND write_programs ${compiled_apps} pf 1 0 ${protocols}
  DEPENDS write_programs ${protocols} COMMENT "Compiling apps/examples/*/*.pf")
set_source_files_properties(${compiled_apps} PROPERTIES
  COMPILE_OPTIONS "-Wno-tautological-compare")
add_library(compiled_apps OBJECT EXCLUDE_FROM_ALL ${compiled_apps})
target_link_libraries(compiled_apps PRIVATE parley_lab)

# Hierarchies of many components in virtual time: what they cost, and what the paper ran.
add_executable(bench_hierarchy EXCLUDE_FROM_ALL hierarchy_main.cc)
add_executable(bench_experiments EXCLUDE_FROM_ALL experiments_main.cc experiment_results.cc
  chart.cc)
target_link_libraries(bench_experiments PRIVATE compiled_apps topology_sst_objects
  topology_tree_objects bench_support)
foreach(program bench_hierarchy bench_experiments)
  target_link_libraries(${program} PRIVATE parley_experiments topology_token_ring_objects fmt::fmt
    PkgConfig::jemalloc Threads::Threads)
endforeach()

# In random schedules, the programs of apps/examples/*/*.pf: compiled, several times as many in an hour.
add_executable(bench_storms EXCLUDE_FROM_ALL storms_main.cc)
target_link_libraries(bench_storms PRIVATE compiled_apps parley_storms topology_token_ring_objects
  topology_tree_objects topology_sst_objects topology_gossip_objects
  fmt::fmt PkgConfig::jemalloc Threads::Threads)

# How the time of each Redis command grows with the data.
add_executable(bench_growth EXCLUDE_FROM_ALL growth_main.cc)
target_link_libraries(bench_growth PRIVATE object_kv_objects parley_base PkgConfig::jemalloc)
parley_set_optimization(bench_growth ${PARLEY_UNOPTIMIZED})

# What a token costs on a real link.
add_executable(bench_tokens EXCLUDE_FROM_ALL tokens_main.cc processes.cc)
target_link_libraries(bench_tokens PRIVATE parley_host topology_token_ring_objects fmt::fmt
  PkgConfig::jemalloc Threads::Threads)
add_dependencies(bench_tokens program_compiled_phases)

# The same as real processes over loopback, and what processes hold under steady load.
add_executable(bench_components EXCLUDE_FROM_ALL components/cluster.cc components/rounds.cc
  components_main.cc)
add_executable(bench_steady EXCLUDE_FROM_ALL steady_main.cc)
# These two parse the command line and wait for other processes.
set_property(SOURCE components_main.cc steady_main.cc PROPERTY COMPILE_OPTIONS
  ${PARLEY_UNOPTIMIZED})
foreach(program bench_components bench_steady)
  target_link_libraries(${program} PRIVATE parley_host bench_support CLI11::CLI11)
endforeach()
add_dependencies(bench_steady parley)
add_dependencies(bench_components parley component_obliging program_cleanup_by_hand
  program_reliable_multicast_by_hand)

# Multicast with payloads. The program starts copies of itself, each of which embeds a node.
add_executable(bench_multicast EXCLUDE_FROM_ALL multicast_main.cc multicast/member.cc)
set_property(SOURCE multicast_main.cc PROPERTY COMPILE_OPTIONS ${PARLEY_UNOPTIMIZED})
target_link_libraries(bench_multicast PRIVATE parley::node bench_support CLI11::CLI11)
add_dependencies(bench_multicast parley every_plugin)

# The key-value store beside others that are run as they are.
pkg_check_modules(nghttp2 IMPORTED_TARGET libnghttp2)
if(nghttp2_FOUND)
  file(GLOB sources CONFIGURE_DEPENDS kv_*.cc kv/*.cc)
  add_executable(bench_kv EXCLUDE_FROM_ALL ${sources} chart.cc)
  target_link_libraries(bench_kv PRIVATE parley_processes nlohmann_json::nlohmann_json
    fmt::fmt PkgConfig::nghttp2 Threads::Threads)
  # Only the load generator and the servers need to be fast. bench_support shares two files.
  list(FILTER sources EXCLUDE REGEX "/(load|[a-z]+_protocol|floor|relay|child|machine)[.]cc$")
  set_property(SOURCE ${sources} PROPERTY COMPILE_OPTIONS ${PARLEY_UNOPTIMIZED})
  add_library(slow_sync MODULE EXCLUDE_FROM_ALL slow_sync.cc)
  set_target_properties(slow_sync PROPERTIES LINK_LIBRARIES "" DISABLE_PRECOMPILE_HEADERS ON
    UNITY_BUILD OFF
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
  add_dependencies(bench_kv backend_compiled_paxos slow_sync)
endif()

# The pbft program under the rules in deployments/.
add_executable(bench_deployments EXCLUDE_FROM_ALL deployments_main.cc kv/load.cc kv/resp_protocol.cc)
target_link_libraries(bench_deployments PRIVATE parley_processes bench_support)
set_property(SOURCE deployments_main.cc PROPERTY COMPILE_OPTIONS ${PARLEY_UNOPTIMIZED})

# How close `parley tune` comes to the best choice, and to real runs of such deployments.
add_executable(bench_tune EXCLUDE_FROM_ALL tune_main.cc kv/load.cc kv/resp_protocol.cc)
target_link_libraries(bench_tune PRIVATE parley_processes bench_support)
set_property(SOURCE tune_main.cc PROPERTY COMPILE_OPTIONS ${PARLEY_UNOPTIMIZED})

# Proposals from within the leader's process, beside libraft.
pkg_check_modules(raft IMPORTED_TARGET raft libuv)
if(raft_FOUND)
  file(GLOB sources CONFIGURE_DEPENDS propose_*.cc propose/*.cc)
  add_executable(bench_propose EXCLUDE_FROM_ALL ${sources} processes.cc core_setting.cc)
  target_link_libraries(bench_propose PRIVATE parley_host parley_lab fmt::fmt PkgConfig::raft
    Threads::Threads)
endif()
