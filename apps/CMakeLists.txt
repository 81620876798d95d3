# SPDX-License-Identifier: Apache-2.0
parley_add_library(parley_lang lang PURE LIBRARIES parley_api parley_text)
# The emitters of C++ and TLA+ run once for a program, unlike the interpreters.
parley_glob(emitters lang/cpp/*.cc lang/tla/*.cc lang/*/cpp/*.cc lang/*/tla/*.cc)
set_property(SOURCE ${emitters} PROPERTY COMPILE_OPTIONS ${PARLEY_LESS_OPTIMIZED})
parley_add_library(parley_trace trace PURE LIBRARIES parley_kernel)
parley_add_library(parley_service service PURE LIBRARIES parley_kernel parley_objects)
parley_add_library(parley_checkers checkers PURE
  LIBRARIES parley_trace parley_objects parley_pool)
parley_add_library(parley_assembly assembly PURE
  LIBRARIES parley_trace parley_service parley_pool parley_hierarchy)
target_link_libraries(parley_assembly PRIVATE PkgConfig::libzstd)

parley_add_library(parley_dapp dapp PURE LIBRARIES parley_kernel parley_objects parley_lang)

parley_add_library(parley_host host
  LIBRARIES parley_assembly parley_checkers parley_dapp parley_lang parley_loader)
target_link_libraries(parley_host
  PRIVATE Boost::headers PkgConfig::botan tomlplusplus::tomlplusplus prometheus-cpp::core fmt::fmt
          spdlog::spdlog PkgConfig::xxhash OpenSSL::SSL Threads::Threads)

parley_glob(deployment_reader host/deployment/*.cc)
set_property(SOURCE ${deployment_reader} PROPERTY COMPILE_OPTIONS ${PARLEY_LESS_OPTIMIZED})
parley_skip_standard_headers(
  host/admin/http_password.cc lab/check/replay.cc parley/simulation/plan_toml.cc)
# Beast's headers are slow to compile, so changes to the rest of the folder do not include them.
parley_skip_standard_headers(host/http/http_parser.cc)

file(GLOB_RECURSE lab_sources CONFIGURE_DEPENDS lab/*.cc)
file(GLOB_RECURSE parley_sources CONFIGURE_DEPENDS parley/*.cc)

# The store suite plays crashes on real directories; nothing else of the lab touches
# a file, which tests/tidy checks library by library.
set(store_suite ${CMAKE_CURRENT_SOURCE_DIR}/lab/conformance/store.cc)
list(REMOVE_ITEM lab_sources ${store_suite})
# Each suite has its own numbers of members, seeds and steps, and is compiled alone.
file(GLOB suites CONFIGURE_DEPENDS lab/conformance/*.cc)
set_source_files_properties(${suites} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_library(parley_store_suite STATIC ${store_suite})
target_link_libraries(parley_store_suite PUBLIC parley_kernel parley_lab)

# Replay is a library of its own, so that the host's tests do not have to build the whole lab.
set(replay_sources ${lab_sources})
list(FILTER replay_sources INCLUDE REGEX "/lab/(replay|recorded_components)[.]cc$")
list(REMOVE_ITEM lab_sources ${replay_sources})
add_library(parley_replay STATIC ${replay_sources})
target_link_libraries(parley_replay PUBLIC parley_trace parley_hierarchy)

add_library(parley_lab STATIC ${lab_sources})
target_link_libraries(parley_lab
  PUBLIC parley_assembly parley_checkers parley_dapp parley_lang parley_replay parley_resp
         parley_store_suite)

# The Redis port: what is said on a connection, and the sockets around it.
parley_glob(resp_sources kv/*.cc)
add_library(parley_resp STATIC ${resp_sources})
target_link_libraries(parley_resp PUBLIC parley_service)
parley_add_library(parley_resp_port kv/port LIBRARIES parley_resp parley_host)
set_property(GLOBAL APPEND PROPERTY PARLEY_PURE_LIBRARIES parley_lab parley_replay parley_resp)

# Files that the command carries as strings: the templates of `parley plugins new`, and what
# `parley explain` prints.
function(parley_embed name root ending)
  set(output ${PROJECT_BINARY_DIR}/generated/parley_${name}.h)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS ${root}/*.${ending})
  add_custom_command(
    OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} -D ROOT=${root} -D ENDING=${ending} -D NAME=embedded_${name}
            -D OUTPUT=${output} -P ${PROJECT_SOURCE_DIR}/core/cmake/parley_embed.cmake
    DEPENDS ${files} ${PROJECT_SOURCE_DIR}/core/cmake/parley_embed.cmake
    COMMENT "Embedded ${name}")
endfunction()
parley_embed(templates ${CMAKE_CURRENT_SOURCE_DIR}/parley/template in)
set(c_header ${PROJECT_BINARY_DIR}/generated/c_header)
configure_file(${PROJECT_SOURCE_DIR}/core/api/parley_c_plugin.h ${c_header}/parley_c_plugin.h COPYONLY)
parley_embed(c_header ${c_header} h)
parley_embed(codes ${PROJECT_SOURCE_DIR}/docs/codes md)
set(embedded ${PROJECT_BINARY_DIR}/generated/parley_templates.h
             ${PROJECT_BINARY_DIR}/generated/parley_c_header.h
             ${PROJECT_BINARY_DIR}/generated/parley_codes.h)
# What `parley monitor` writes. Only one source includes it, so that an edit recompiles little.
parley_embed(monitoring_yaml ${PROJECT_SOURCE_DIR}/monitoring yml)
parley_embed(monitoring_json ${PROJECT_SOURCE_DIR}/monitoring json)
parley_embed(runbooks ${PROJECT_SOURCE_DIR}/docs/runbooks md)
parley_embed(operating ${PROJECT_SOURCE_DIR}/docs/operating md)
foreach(name monitoring_yaml monitoring_json runbooks operating)
  list(APPEND embedded ${PROJECT_BINARY_DIR}/generated/parley_${name}.h)
endforeach()
set_property(SOURCE parley/monitor/embedded_sources.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
add_custom_target(generated_headers DEPENDS ${embedded})
add_dependencies(generated_headers parley_api_digest)
include(host/dashboard/embed_page.cmake)

# From a deployment file to a running host, for the command and for parley::node.
parley_add_library(parley_opening startup LIBRARIES parley_host parley_resp_port fmt::fmt)

# The command is two programs: `parley` has every verb, `parley_node` those that a server
# needs. Without the laboratory it is built in two thirds of the steps.
set(command_sources ${parley_sources})
list(FILTER command_sources INCLUDE REGEX
  "/(main|verbs/(completion|config|init|keys|keys_rotate|reload|run|status|version)|status/[a-z_]+|deployment/(reload_client|key_rotation|starter_deployment|startup_check))[.]cc$")
list(REMOVE_ITEM parley_sources ${command_sources} ${CMAKE_CURRENT_SOURCE_DIR}/parley/node_verbs.cc)
set(simulation_sources ${parley_sources})
list(FILTER simulation_sources INCLUDE REGEX "/simulation/(campaign|checks_report|plan_toml|trace_files)[.]cc$")
list(REMOVE_ITEM parley_sources ${simulation_sources})
add_library(parley_simulation STATIC ${simulation_sources})
target_link_libraries(parley_simulation PUBLIC parley_host parley_lab)

# Traces held against what their nodes should have done.
set(traces_sources ${parley_sources})
list(FILTER traces_sources INCLUDE REGEX "/parley/traces/")
list(REMOVE_ITEM parley_sources ${traces_sources})
add_library(parley_traces STATIC ${traces_sources})
target_link_libraries(parley_traces PUBLIC parley_host parley_lab)

# What editors ask about programs.
set(language_sources ${parley_sources})
list(FILTER language_sources INCLUDE REGEX "/parley/language/")
list(REMOVE_ITEM parley_sources ${language_sources})
add_library(parley_language STATIC ${language_sources})
target_link_libraries(parley_language PUBLIC parley_host nlohmann_json::nlohmann_json)

parley_sanitize_unoptimized(parley_host parley_lang parley_lab parley_replay parley_store_suite
  parley_language parley_traces parley_simulation parley_resp_port parley_opening)

add_library(parley_command OBJECT ${command_sources})
target_link_libraries(parley_command PUBLIC parley_opening parley_commit CLI11::CLI11)
target_precompile_headers(parley_command PRIVATE <CLI/CLI.hpp> ${PARLEY_STANDARD_HEADERS})

add_executable(parley_node parley/node_verbs.cc)
add_subdirectory(libraries)
add_executable(parley ${parley_sources})
add_dependencies(parley generated_headers)
target_link_libraries(parley PRIVATE parley_simulation parley_traces parley_language
  parley_client_objects object_oracle_objects nlohmann_json::nlohmann_json PkgConfig::md4c)
target_precompile_headers(parley PRIVATE <CLI/CLI.hpp> ${PARLEY_STANDARD_HEADERS})
add_executable(parley::command ALIAS parley)
add_custom_command(TARGET parley POST_BUILD VERBATIM
  COMMAND ${CMAKE_COMMAND} -D PARLEY=$<TARGET_FILE:parley> -D OUTPUT=${PROJECT_BINARY_DIR}/share
          -P ${PROJECT_SOURCE_DIR}/core/cmake/write_command_help.cmake)
foreach(program parley parley_node)
  target_link_libraries(${program} PRIVATE parley_command)
  # A quarter of a step's time goes to malloc; this one halves that. Sanitizers have their own.
  if(NOT PARLEY_SANITIZE)
    target_link_libraries(${program} PRIVATE PkgConfig::jemalloc)
  endif()
endforeach()
# These parse command lines and format reports; the work is done in the libraries that they call.
foreach(target parley parley_node parley_command parley_language)
  parley_set_optimization(${target} ${PARLEY_LESS_OPTIMIZED})
endforeach()
# Plugins carry their own copies of what they use; nothing is exported to them.

add_subdirectory(demo)
