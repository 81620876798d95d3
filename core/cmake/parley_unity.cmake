# SPDX-License-Identifier: Apache-2.0
#
# Most of a compiler's time goes to headers that files share, so the files of one folder are
# compiled together, up to ten at a time: they take three times as long as one alone. Names
# that stand outside of functions must therefore differ within a folder.
# -DCMAKE_UNITY_BUILD=OFF compiles every file alone, as compile_commands.json then says to editors.
#
# The unity files are written here, because those of CMake 3.25 hold absolute paths, which make
# ccache miss in every other clone.
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile the files of a folder together")
else()
  set(CMAKE_UNITY_BUILD ON)
endif()

# parley_group_whole_folders(TARGET...): lifts the limit of ten files. A large folder then compiles
# in about two thirds of the time, but an edit recompiles all of it.
function(parley_group_whole_folders)
  set_property(TARGET ${ARGN} PROPERTY PARLEY_WHOLE_FOLDERS ON)
endfunction()

# Replaces MEMBERS, which are paths from the project's root, with unity files named NAME_N.cc.
# Appends the files to compile to the list `grouped`.
function(parley_write_unity_files target name members options)
  set(size 10)
  get_target_property(whole ${target} PARLEY_WHOLE_FOLDERS)
  if(whole)
    list(LENGTH members size)
  endif()
  set(index 0)
  while(members)
    set(text "")
    foreach(count RANGE 1 ${size})
      list(POP_FRONT members member)
      if(member)
        string(APPEND text "#include \"${member}\"\n")
      endif()
    endforeach()
    set(file ${PROJECT_BINARY_DIR}/unity/${target}/${name}_${index}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text}")
    set_property(SOURCE ${file} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS ${options})
    list(APPEND grouped ${file})
    math(EXPR index "${index} + 1")
  endwhile()
  set(grouped ${grouped} PARENT_SCOPE)
endfunction()

# Groups the sources that have the same folder and the same COMPILE_OPTIONS.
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
    if(alone)
      list(APPEND grouped ${source})
      continue()
    endif()
    get_property(options SOURCE ${path} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    cmake_path(GET path PARENT_PATH folder)
    string(MAKE_C_IDENTIFIER "${folder}${options}" group)
    list(APPEND groups ${group})
    list(APPEND members_${group} ${path})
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
    parley_write_unity_files(${target} ${group} "${members_${group}}" "${options_${group}}")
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
