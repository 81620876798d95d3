# SPDX-License-Identifier: Apache-2.0
#
# What tests, benchmarks and parley_torture share.
add_library(parley_support STATIC child.cc free_address.cc)
target_link_libraries(parley_support PUBLIC parley_base)

add_library(parley_directories STATIC directories.cc)
target_link_libraries(parley_directories PUBLIC parley_flags)
target_compile_definitions(parley_directories PRIVATE
  PARLEY_SOURCE_ROOT="${PROJECT_SOURCE_DIR}" PARLEY_BUILD_ROOT="${CMAKE_BINARY_DIR}")
