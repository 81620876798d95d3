# SPDX-License-Identifier: Apache-2.0
file(GLOB base_sources CONFIGURE_DEPENDS base/*.cc)
file(GLOB api_headers CONFIGURE_DEPENDS base/*.h api/*.h)
file(GLOB_RECURSE kernel_sources CONFIGURE_DEPENDS kernel/*.cc)
file(GLOB_RECURSE lang_sources CONFIGURE_DEPENDS lang/*.cc)
file(GLOB_RECURSE host_sources CONFIGURE_DEPENDS host/*.cc)

set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/parley_api_digest.h
  COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D OUTPUT=${generated}/parley_api_digest.h
          -P ${PROJECT_SOURCE_DIR}/core/cmake/api_digest.cmake
  DEPENDS ${api_headers} ${PROJECT_SOURCE_DIR}/core/cmake/api_digest.cmake
  COMMENT "Digest of the plugin interface")
add_custom_target(parley_api_digest DEPENDS ${generated}/parley_api_digest.h)

add_library(parley_base STATIC ${base_sources})
target_link_libraries(parley_base PUBLIC parley_flags)
target_compile_options(parley_base PRIVATE -ffunction-sections -fdata-sections)

# What a plugin sees: the two header folders and the generated digest.
add_library(parley_api INTERFACE)
target_link_libraries(parley_api INTERFACE parley_base)
target_include_directories(parley_api INTERFACE $<BUILD_INTERFACE:${generated}>)
add_dependencies(parley_api parley_api_digest)
add_library(parley::api ALIAS parley_api)

add_library(parley_kernel STATIC ${kernel_sources})
target_link_libraries(parley_kernel PUBLIC parley_api)

add_library(parley_lang STATIC ${lang_sources})
target_link_libraries(parley_lang PUBLIC parley_api)

add_library(parley_host STATIC ${host_sources})
target_compile_definitions(parley_host PUBLIC BOOST_DLL_USE_STD_FS)
target_link_libraries(parley_host
  PUBLIC parley_kernel parley_lang
  PRIVATE Boost::headers PkgConfig::botan tomlplusplus::tomlplusplus prometheus-cpp::core fmt::fmt
          spdlog::spdlog PkgConfig::xxhash Threads::Threads dl)
