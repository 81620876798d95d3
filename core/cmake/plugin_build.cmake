# SPDX-License-Identifier: Apache-2.0
#
# Writes lib/parley/plugin_build.txt, by which `parley compile` builds plugins without CMake:
# one for the build tree and one for installations. Options are those of parley_add_plugin.
set(options
  -std=c++23 -O2 -shared -fPIC -fvisibility=hidden -fvisibility-inlines-hidden
  ${PARLEY_INTERFACE_OPTIONS} -Wl,-z,now -Wl,-z,relro -Wl,--gc-sections)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  list(APPEND options -fno-gnu-unique)
endif()
if(NOT PARLEY_SANITIZE)
  list(APPEND options -Wl,-z,defs)
endif()

function(parley_write_plugin_build file)
  set(text "compiler ${CMAKE_CXX_COMPILER}\n")
  foreach(option ${options} ${ARGN})
    string(APPEND text "option ${option}\n")
  endforeach()
  file(GENERATE OUTPUT ${file} CONTENT "${text}")
endfunction()

parley_write_plugin_build(${PROJECT_BINARY_DIR}/lib/parley/plugin_build.txt
  -I${PROJECT_SOURCE_DIR} -I${PROJECT_BINARY_DIR}/generated
  -Wl,--version-script=${PROJECT_SOURCE_DIR}/core/cmake/plugin.map $<TARGET_FILE:parley_base>)
set(installed ${PROJECT_BINARY_DIR}/generated/plugin_build.txt)
parley_write_plugin_build(${installed}
  -I@here@/../../include/parley
  -Wl,--version-script=@here@/../cmake/Parley/plugin.map @here@/../libparley_base.a)
