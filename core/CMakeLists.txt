# SPDX-License-Identifier: Apache-2.0
parley_glob(api_headers RECURSE base/*.h api/*.h ${PROJECT_SOURCE_DIR}/plugins/kit/*.h)
include(cmake/forwarding_headers.cmake)

set(generated ${PROJECT_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/parley_api_digest.h
  COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D OUTPUT=${generated}/parley_api_digest.h
          -P ${PROJECT_SOURCE_DIR}/core/cmake/api_digest.cmake
  DEPENDS ${api_headers} ${PROJECT_SOURCE_DIR}/core/cmake/api_digest.cmake
          ${PROJECT_SOURCE_DIR}/core/cmake/header_tokens.cmake
  COMMENT "Digest of the plugin interface")
add_custom_target(parley_api_digest DEPENDS ${generated}/parley_api_digest.h)

parley_add_library(parley_base base PURE LIBRARIES parley_flags)
target_compile_options(parley_base PRIVATE -ffunction-sections -fdata-sections)

# What a plugin sees: core/base, core/api, plugins/kit and the generated headers.
add_library(parley_api INTERFACE)
target_link_libraries(parley_api INTERFACE parley_base)
target_include_directories(parley_api INTERFACE $<BUILD_INTERFACE:${generated}>)
add_dependencies(parley_api parley_api_digest)
add_library(parley::api ALIAS parley_api)

parley_add_library(parley_kernel kernel objects pool PURE LIBRARIES parley_api)
parley_add_library(parley_core_text text PURE LIBRARIES parley_base)

parley_add_library(parley_loader loader LIBRARIES parley_kernel parley_core_text)
target_compile_definitions(parley_loader PUBLIC BOOST_DLL_USE_STD_FS)
target_link_libraries(parley_loader PRIVATE Boost::headers PkgConfig::botan Threads::Threads dl)
parley_sanitize_unoptimized(parley_loader)
parley_set_optimization(parley_loader ${PARLEY_LESS_OPTIMIZED})
