# SPDX-License-Identifier: Apache-2.0
#
# How a build identifies itself: the release in parley_version.h, the commit in the library
# parley_commit, and the soname of the shared libraries.

# Linked programs ask for this soname. It changes only if the binary interface breaks.
set(PARLEY_SOVERSION 0.1)

file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/parley_version.h CONTENT [[
// SPDX-License-Identifier: Apache-2.0
#pragma once
#define PARLEY_VERSION "@PROJECT_VERSION@"
]])

# Only the command links the commit, so a new commit compiles one line and relinks no test.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/parley_commit.h CONTENT [[
#pragma once
namespace parley {
const char* source_commit();
}
]])
set(commit_source ${PROJECT_BINARY_DIR}/generated/parley_commit.cc)
add_custom_target(parley_read_commit VERBATIM BYPRODUCTS ${commit_source}
  COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D OUTPUT=${commit_source}
          -P ${CMAKE_CURRENT_LIST_DIR}/write_commit.cmake
  COMMENT "Reading the commit")
add_library(parley_commit STATIC ${commit_source})
add_dependencies(parley_commit parley_read_commit)
set_target_properties(parley_commit PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
