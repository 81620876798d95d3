# SPDX-License-Identifier: Apache-2.0
#
# parley_glob(VARIABLE [RECURSE] PATTERN...): like file(GLOB), but a pattern that matches nothing is
# an error. Otherwise a folder that moves would silently drop out of a library or a test.
function(parley_glob variable)
  cmake_parse_arguments(PARSE_ARGV 1 glob "RECURSE" "" "")
  set(mode GLOB)
  if(glob_RECURSE)
    set(mode GLOB_RECURSE)
  endif()
  set(all)
  foreach(pattern ${glob_UNPARSED_ARGUMENTS})
    file(${mode} files CONFIGURE_DEPENDS ${pattern})
    if(NOT files)
      message(FATAL_ERROR "no file matches ${pattern}")
    endif()
    list(APPEND all ${files})
  endforeach()
  set(${variable} ${all} PARENT_SCOPE)
endfunction()

# parley_add_library(NAME FOLDER [PURE] [LIBRARIES ...]): a static library of every source below
# FOLDER. tests/tidy checks that a PURE library makes no system call and has no static initializer.
function(parley_add_library name folder)
  cmake_parse_arguments(PARSE_ARGV 2 library "PURE" "" "LIBRARIES")
  parley_glob(sources RECURSE ${folder}/*.cc)
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC ${library_LIBRARIES})
  if(library_PURE)
    set_property(GLOBAL APPEND PROPERTY PARLEY_PURE_LIBRARIES ${name})
  endif()
endfunction()
