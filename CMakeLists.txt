# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
# The only definition of the release. tests/tidy checks the files that must repeat it.
project(parley VERSION 0.6.0 LANGUAGES CXX)

# Clang serves only the sanitizers, the fuzzers and the linter.
set(PARLEY_GNU_VERSION_MIN 16)
set(PARLEY_Clang_VERSION_MIN 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${PARLEY_${CMAKE_CXX_COMPILER_ID}_VERSION_MIN}")
  message(FATAL_ERROR "expected GCC ${PARLEY_GNU_VERSION_MIN} or later, found "
    "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}; see docs/operating/install.md")
endif()

option(PARLEY_WERROR "Warnings are errors" ${PROJECT_IS_TOP_LEVEL})
option(PARLEY_BENCH "Build the benchmarks" OFF)
option(PARLEY_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(PARLEY_INSTALL "Generate the install rules" ${PROJECT_IS_TOP_LEVEL})
option(PARLEY_FUZZ "Build the fuzzers for libFuzzer (clang only)" OFF)
set(PARLEY_SANITIZE "" CACHE STRING "address,undefined or thread")
option(PARLEY_SANITIZE_FULL "Add the checks and plugins that make a sanitizer build slow" OFF)

# As a subproject, Parley uses the build type and flags of the project that includes it, changes
# none of that project's settings, and builds only the targets that the project depends on.
if(PROJECT_IS_TOP_LEVEL)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
  endif()
  # Asserts stay on in release builds; PARLEY_ASSERT does not look at NDEBUG, the libraries' may.
  set(CMAKE_CXX_FLAGS_RELEASE "-O2")
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
elseif(NOT PARLEY_INSTALL AND NOT PARLEY_TESTS)
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
endif()
# The installed headers stay C++20, so that programs and plugins of earlier releases still compile.
set(CMAKE_CXX_STANDARD 23)
# Parley has no modules, and the scan for them would preprocess every source a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
# The command finds its plugins in ../plugins, wherever an including project puts its own files.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY "")

find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  # Debian 13's mold cannot read the script by which GCC adds libatomic, which Parley does not need.
  add_link_options(-fuse-ld=mold $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()

include(core/cmake/parley_flags.cmake)
include(core/cmake/parley_build_time.cmake)
include(core/cmake/parley_add_library.cmake)
include(core/cmake/parley_add_plugin.cmake)
include(core/cmake/parley_add_program.cmake)
include(core/cmake/parley_unity.cmake)
include(core/cmake/parley_version.cmake)

find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_search_module(botan REQUIRED IMPORTED_TARGET botan-3 botan-2)
if(botan_VERSION VERSION_GREATER_EQUAL 3)
  # Parley uses the functions that both versions have. Botan 3 deprecates some of them.
  target_compile_definitions(PkgConfig::botan INTERFACE BOTAN_NO_DEPRECATED_WARNINGS)
endif()
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(libzstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(lzf REQUIRED IMPORTED_TARGET liblzf)
# The C++ build of Lua, whose errors run destructors.
pkg_check_modules(lua REQUIRED IMPORTED_TARGET lua5.1-c++)
pkg_check_modules(md4c REQUIRED IMPORTED_TARGET md4c-html)
# Earlier versions of libcurl lack a stable curl_easy_nextheader.
pkg_check_modules(curl REQUIRED libcurl>=7.84)
# It is not linked but loaded by its soname (apps/host/s3/libcurl_loader.h).
list(GET curl_LINK_LIBRARIES 0 libcurl_file)
file(REAL_PATH ${libcurl_file} libcurl_file)
cmake_path(GET libcurl_file PARENT_PATH PARLEY_LIBCURL_FOLDER)
string(REGEX MATCH "libcurl[^/]*\\.so\\.[0-9]+" PARLEY_LIBCURL_NAME ${libcurl_file})
if(NOT PARLEY_LIBCURL_NAME)
  message(FATAL_ERROR "expected a shared libcurl such as libcurl.so.4, found ${libcurl_file}")
endif()
pkg_check_modules(pugixml REQUIRED IMPORTED_TARGET pugixml)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
find_path(PARLEY_PROTOZERO_INCLUDE protozero/pbf_reader.hpp REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)
find_package(RocksDB CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(fmt CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)

set(PARLEY_EXAMPLES ${PROJECT_SOURCE_DIR}/apps/examples)

add_subdirectory(core)
add_subdirectory(plugins)
add_subdirectory(oracle)
add_subdirectory(apps)
# These plugins are compiled from sources. Most sanitizer builds leave them out, because they would
# have to build the whole command to compile them; their tests interpret the sources.
if(NOT PARLEY_SANITIZE OR PARLEY_SANITIZE_FULL)
  parley_add_program(proved_paxos ${PARLEY_EXAMPLES}/multi_paxos/multi_paxos.mommie)
  parley_add_program(pbft ${PARLEY_EXAMPLES}/pbft/pbft.mommie)
  parley_add_program(hotstuff ${PARLEY_EXAMPLES}/hotstuff/hotstuff.mommie)
  set_property(TARGET backend_proved_paxos backend_pbft backend_hotstuff
    APPEND PROPERTY COMPILE_DEFINITIONS PARLEY_PROGRAM_MATURITY=PARLEY_MATURITY_BETA)
  parley_add_program(kvlock_kv ${PARLEY_EXAMPLES}/kvlock/kvlock.ado ADO KV)
endif()
add_subdirectory(tests/support)
# Users run these two, so they are built without PARLEY_TESTS.
add_subdirectory(tests/demo)
add_subdirectory(tests/torture)
get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
add_custom_target(every_plugin)
# `cmake --install` needs only parley, parley_node and every_plugin to be built.
add_dependencies(every_plugin ${plugins} parley_language_module parley_client_library
  parley_node_library)
include(core/cmake/plugin_build.cmake)
if(PARLEY_INSTALL)
  include(core/cmake/parley_install.cmake)
  include(core/cmake/parley_install_data.cmake)
endif()
if(PARLEY_TESTS)
  enable_testing()
  find_package(GTest CONFIG REQUIRED)
  add_subdirectory(tests)
endif()
if(PARLEY_BENCH)
  add_subdirectory(tests/bench)
endif()
parley_reuse_standard_headers(${PROJECT_SOURCE_DIR})
parley_group_all_sources(${PROJECT_SOURCE_DIR})
