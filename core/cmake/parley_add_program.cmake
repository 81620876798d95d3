# SPDX-License-Identifier: Apache-2.0
#
# parley_add_program(NAME SOURCE.mommie|SOURCE.pf)
# parley_add_program(NAME SOURCE.ado [ADO "DVec[Bytes]"])
#
# Makes the plugin NAME out of a program, as `parley compile` does: a backend where one of its
# roles IMPLEMENTS OBJECT, an object for an .ado source, else a program. It is made anew when the
# source changes, or a file that it uses.
function(parley_add_program name source)
  cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
  file(STRINGS ${path} implements_object REGEX "IMPLEMENTS[ \t]+OBJECT")
  set(kind program)
  cmake_parse_arguments(PARSE_ARGV 2 program "" ADO "")
  set(options)
  if(program_ADO)
    set(options --ado "${program_ADO}")
  endif()
  if(source MATCHES "\\.ado$")
    set(kind object)
  elseif(implements_object)
    set(kind backend)
  endif()
  parley_used_files(${path} files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
  set(cpp ${CMAKE_CURRENT_BINARY_DIR}/${name}/${name}_plugin.cc)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/${name})
  # A new command may write other code. If it does not, the plugin is not compiled again.
  set(fresh ${CMAKE_CURRENT_BINARY_DIR}/${name}/fresh.cc)
  add_custom_command(OUTPUT ${cpp} VERBATIM
    COMMAND parley::command compile ${source} --name ${name} ${options} -o ${fresh}
    COMMAND ${CMAKE_COMMAND} -E copy_if_different ${fresh} ${cpp}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} DEPENDS ${files} $<TARGET_FILE:parley::command>
    COMMENT "Compiling ${source}")
  parley_add_plugin(${kind} ${name} ${cpp})
endfunction()

# The source and what it uses, directly or not. Of a file that is missing the compiler tells.
function(parley_used_files path output)
  set(files)
  set(unread ${path})
  while(unread)
    list(POP_FRONT unread file)
    if(file IN_LIST files OR NOT EXISTS ${file})
      continue()
    endif()
    list(APPEND files ${file})
    cmake_path(GET file PARENT_PATH folder)
    file(STRINGS ${file} lines REGEX "^[ \t]*(#pragma pl use|IMPORT|SUCCEEDS)[ \t]+\"[^\"]+\"")
    foreach(line IN LISTS lines)
      string(REGEX REPLACE "^[^\"]*\"([^\"]+)\".*" "\\1" used "${line}")
      cmake_path(ABSOLUTE_PATH used BASE_DIRECTORY ${folder} NORMALIZE)
      list(APPEND unread ${used})
    endforeach()
  endwhile()
  set(${output} ${files} PARENT_SCOPE)
endfunction()
