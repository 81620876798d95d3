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

# parley_take_sources(VARIABLE FOLDER...): the sources below the folders, except for those that an
# earlier call in this directory has taken.
function(parley_take_sources variable)
  set(sources)
  parley_glob(folders ${ARGN})
  foreach(folder ${folders})
    parley_glob(files RECURSE ${folder}/*.cc)
    list(APPEND sources ${files})
  endforeach()
  get_property(taken DIRECTORY PROPERTY PARLEY_TAKEN_SOURCES)
  list(REMOVE_ITEM sources ${taken})
  set_property(DIRECTORY APPEND PROPERTY PARLEY_TAKEN_SOURCES ${sources})
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# parley_add_library(NAME FOLDER... [PURE] [LIBRARIES ...]): a static library of those sources.
# tests/tidy checks that a PURE library makes no system call and has no static initializer.
function(parley_add_library name)
  cmake_parse_arguments(PARSE_ARGV 1 library "PURE" "" "LIBRARIES")
  parley_take_sources(sources ${library_UNPARSED_ARGUMENTS})
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC ${library_LIBRARIES})
  if(library_PURE)
    set_property(GLOBAL APPEND PROPERTY PARLEY_PURE_LIBRARIES ${name})
  endif()
endfunction()
