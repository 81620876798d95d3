# SPDX-License-Identifier: Apache-2.0
#
# Most of a compiler's time goes to headers that files share, so the files of one folder are
# compiled together, and so are the folders that unity_groups.txt combines. File-local names must
# therefore differ within such a unit.
# -DCMAKE_UNITY_BUILD=OFF compiles every file alone, as compile_commands.json then says to editors.
#
# The unity files are written here, because those of CMake hold absolute paths, which make
# ccache miss in every other clone.
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile the files of a folder together")
else()
  set(CMAKE_UNITY_BUILD ON)
endif()

# `./dev build` and `./dev check` name the edited files here, so that a further edit takes seconds.
set(PARLEY_COMPILE_ALONE "" CACHE STRING "Paths from the root to leave out of their units")

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_LIST_DIR}/unity_groups.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/unity_groups.txt PARLEY_UNITY_GROUPS REGEX "^[^#]")

# The compiler of a large unit needs up to 3 GiB, so Ninja runs only as many as the memory holds.
set(PARLEY_LARGE_UNIT_FILES 20)
function(parley_add_large_unit_pool)
  cmake_host_system_information(RESULT mebibytes QUERY TOTAL_PHYSICAL_MEMORY)
  set(limit_file /sys/fs/cgroup/memory.max)  # A container's limit, in bytes.
  if(EXISTS ${limit_file})
    file(STRINGS ${limit_file} limit REGEX "^[0-9]+$")
    math(EXPR limit "0${limit} >> 20")
    if(limit GREATER 0 AND limit LESS mebibytes)
      set(mebibytes ${limit})
    endif()
  endif()
  math(EXPR depth "${mebibytes} / 3072")
  if(depth EQUAL 0)
    set(depth 1)
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS parley_large_units=${depth})
endfunction()
parley_add_large_unit_pool()

# Sets OUTPUT to the pattern of unity_groups.txt that matches FOLDER, or else to FOLDER.
function(parley_unit_of output folder)
  foreach(pattern IN LISTS PARLEY_UNITY_GROUPS)
    if(folder MATCHES "^${pattern}$")
      set(folder "${pattern}")
      break()
    endif()
  endforeach()
  set(${output} "${folder}" PARENT_SCOPE)
endfunction()

# Writes NAME.cc, which includes MEMBERS by their paths from the project's root, and appends it to
# the list `grouped`.
function(parley_write_unity_file target name members options)
  list(TRANSFORM members REPLACE ".+" "#include \"\\0\"\n")
  list(JOIN members "" text)
  set(file ${PROJECT_BINARY_DIR}/unity/${target}/${name}.cc)
  file(CONFIGURE OUTPUT ${file} CONTENT "${text}")
  set_property(SOURCE ${file} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS ${options})
  set(grouped ${grouped} ${file} PARENT_SCOPE)
endfunction()

# Groups the sources that have the same unit and the same COMPILE_OPTIONS.
function(parley_group_sources target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(base ${target} SOURCE_DIR)
  set(grouped)
  set(groups)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${base} NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR ${path} generated)
    set(alone TRUE)
    if(source MATCHES "[.]cc$" AND NOT generated)
      get_property(alone SOURCE ${path} TARGET_DIRECTORY ${target}
                   PROPERTY SKIP_UNITY_BUILD_INCLUSION)
    endif()
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE relative)
    if(NOT alone AND relative IN_LIST PARLEY_COMPILE_ALONE)
      set(alone TRUE)
    endif()
    if(alone)
      list(APPEND grouped ${source})
      continue()
    endif()
    get_property(options SOURCE ${path} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS)
    cmake_path(GET relative PARENT_PATH folder)
    parley_unit_of(unit ${folder})
    string(MAKE_C_IDENTIFIER "${unit}${options}" group)
    list(APPEND groups ${group})
    list(APPEND members_${group} ${relative})
    set(options_${group} ${options})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  set(compiled_alone ${grouped})
  set(grouped)
  # Less optimized files come last, because a linker keeps the first copy of an inline function.
  foreach(group ${groups})
    if(options_${group})
      list(REMOVE_ITEM groups ${group})
      list(APPEND groups ${group})
    endif()
  endforeach()
  foreach(group ${groups})
    parley_write_unity_file(${target} ${group} "${members_${group}}" "${options_${group}}")
    list(LENGTH members_${group} count)
    if(count GREATER_EQUAL PARLEY_LARGE_UNIT_FILES)
      set_property(TARGET ${target} PROPERTY JOB_POOL_COMPILE parley_large_units)
    endif()
  endforeach()
  list(APPEND grouped ${compiled_alone})
  set_target_properties(${target} PROPERTIES SOURCES "${grouped}" UNITY_BUILD OFF)
endfunction()

# Of every target below a directory.
function(parley_group_all_sources directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(sources ${target} SOURCES)
    get_target_property(unity ${target} UNITY_BUILD)
    if(sources AND unity)
      parley_group_sources(${target})
    endif()
  endforeach()
  get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(child ${children})
    parley_group_all_sources(${child})
  endforeach()
endfunction()
