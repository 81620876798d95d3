# SPDX-License-Identifier: Apache-2.0
#
# Folders select the sources. A folder belongs to the first target that names it or a parent of it.
# A library spans several layers, because only the files of one target can be compiled together.
# tests/tidy keeps the layers apart.

parley_add_library(parley_text text PURE LIBRARIES parley_core_text)

# The translations to C++, to TLA+, to SMT and to the checker's model, which no node needs.
parley_add_library(parley_emitters lang/cpp lang/tla lang/*/cpp lang/*/tla lang/ado/model
  lang/prover lang/ado/proof PURE LIBRARIES parley_lang)
parley_set_optimization(parley_emitters ${PARLEY_LESS_OPTIMIZED})
parley_add_library(parley_dapp lang/dapp PURE LIBRARIES parley_kernel parley_lang)
# The host with the languages linked in, for the `parley` command and for tests.
parley_add_library(parley_host lang/module
  LIBRARIES parley_dapp parley_lang parley_driver)
target_link_options(parley_host INTERFACE -Wl,--undefined=parley_languages)
parley_set_optimization(parley_host ${PARLEY_LESS_OPTIMIZED})
parley_add_library(parley_lang lang PURE LIBRARIES parley_api parley_text)
# The front ends run once for a program, unlike the interpreters.
parley_optimize_folders("${PARLEY_LESS_OPTIMIZED}" lang/*/front)

parley_add_library(parley_checkers checkers PURE LIBRARIES parley_kernel)
# What serves a call, from the Redis protocol to the runners. It has no sockets.
parley_add_library(parley_service service kv assembly/runners PURE
  LIBRARIES parley_checkers parley_text parley_hierarchy)
# What builds a node's tables and controls the node. It serves no call, so it is less optimized.
parley_add_library(parley_control assembly control PURE LIBRARIES parley_service)
target_link_libraries(parley_control PRIVATE fmt::fmt PkgConfig::libzstd)
parley_set_optimization(parley_control ${PARLEY_LESS_OPTIMIZED})

# The host without the languages. Its first part serves no call, so it is less optimized.
parley_add_library(parley_management host/admin host/dashboard host/deployment host/keys
  host/revision host/s3 host/startup
  LIBRARIES parley_driver)
target_link_libraries(parley_management PRIVATE PkgConfig::pugixml ${CMAKE_DL_LIBS})
target_include_directories(parley_management SYSTEM PRIVATE ${curl_INCLUDE_DIRS})
parley_set_optimization(parley_management ${PARLEY_LESS_OPTIMIZED})
parley_add_library(parley_driver host LIBRARIES parley_control parley_loader parley_management)
foreach(target parley_driver parley_management)
  # The linter checks the files of both targets in one unit.
  target_compile_definitions(${target} PRIVATE
    PARLEY_LIBCURL_NAME="${PARLEY_LIBCURL_NAME}" PARLEY_LIBCURL_FOLDER="${PARLEY_LIBCURL_FOLDER}")
  target_link_libraries(${target}
    PRIVATE Boost::headers PkgConfig::botan tomlplusplus::tomlplusplus prometheus-cpp::core fmt::fmt
            spdlog::spdlog PkgConfig::xxhash OpenSSL::SSL Threads::Threads)
endforeach()

parley_skip_standard_headers(
  host/admin/http_password.cc lab/check/replay.cc parley/campaign/plan_toml.cc)
# GCC 12 assumes a negative size in a comparison of shared bytes.
set_property(SOURCE lab/byzantine/certificate_forger.cc PROPERTY COMPILE_OPTIONS
  $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overread>)
set_property(SOURCE lab/byzantine/certificate_forger.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
# Beast's headers are slow to compile, so changes to the rest of the folder do not include them.
parley_skip_standard_headers(host/http/http_parser.cc)

# The store suite simulates crashes on real directories. The rest of the lab is pure.
parley_add_library(parley_store_suite lab/conformance/disk LIBRARIES parley_kernel parley_lab)
# Replay is a library of its own, so that the host's tests do not have to build the whole lab.
parley_add_library(parley_replay lab/replay PURE LIBRARIES parley_checkers parley_hierarchy)
parley_add_library(parley_lab lab PURE
  LIBRARIES parley_control parley_dapp parley_emitters parley_replay parley_store_suite)
# These suites have their own numbers of members, seeds and steps, so each is compiled alone.
foreach(suite authenticator backend branches component contention disseminator frontend object
              program rehearsal topology)
  set_property(SOURCE lab/conformance/${suite}.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()
parley_optimize_folders("${PARLEY_LESS_OPTIMIZED}" lab/conformance lab/conformance/disk lab/matrix
  lab/apply lab/cluster lab/operations lab/run)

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
include(parley/template/gather.cmake)
parley_embed(templates ${gathered_templates} in)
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
set(served_documents guide operating reference runbooks)
foreach(folder ${served_documents})
  parley_embed(${folder} ${PROJECT_SOURCE_DIR}/docs/${folder} md)
endforeach()
parley_embed(monitor_page ${CMAKE_CURRENT_SOURCE_DIR}/parley/monitor/page *)
parley_embed(story_page ${CMAKE_CURRENT_SOURCE_DIR}/parley/checking/page *)
foreach(name monitor_page story_page monitoring_yaml monitoring_json ${served_documents})
  list(APPEND embedded ${PROJECT_BINARY_DIR}/generated/parley_${name}.h)
endforeach()
set_property(SOURCE parley/monitor/embedded_sources.cc parley/checking/story_page.cc
  PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
add_custom_target(generated_headers DEPENDS ${embedded})
add_dependencies(generated_headers parley_api_digest)
include(host/dashboard/embed_page.cmake)
include(lang/module/module.cmake)

parley_add_library(parley_simulation parley/campaign LIBRARIES parley_host parley_lab)
parley_add_library(parley_traces parley/traces LIBRARIES parley_host parley_lab)
# The language server.
parley_add_library(parley_language parley/language
  LIBRARIES parley_host nlohmann_json::nlohmann_json)

parley_sanitize_unoptimized(parley_driver parley_management parley_host parley_emitters
  parley_replay parley_store_suite parley_language parley_traces parley_simulation)

# The command is two programs: `parley` has every verb, and `parley_node` those that a server needs.
parley_take_sources(command_sources parley/server)
add_library(parley_command OBJECT ${command_sources})
target_link_libraries(parley_command PUBLIC parley_driver parley_commit CLI11::CLI11)
target_include_directories(parley_command SYSTEM PRIVATE ${jemalloc_INCLUDE_DIRS})

parley_take_sources(node_sources parley/node)
add_executable(parley_node ${node_sources})
add_subdirectory(libraries)
parley_take_sources(parley_sources parley)
add_executable(parley ${parley_sources})
add_dependencies(parley generated_headers)
target_link_libraries(parley PRIVATE parley_simulation parley_traces parley_language
  parley_client_objects object_oracle_objects nlohmann_json::nlohmann_json PkgConfig::md4c)
parley_precompile_headers(parley <CLI/CLI.hpp> ${PARLEY_STANDARD_HEADERS})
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
