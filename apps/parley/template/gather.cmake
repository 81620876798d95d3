# SPDX-License-Identifier: Apache-2.0
#
# Gathers the templates of `parley plugins new` in ${gathered_templates}. The C++ template of a
# backend is the bundled `raft` under another name, so that all of its tests hold for the template.
set(gathered_templates ${PROJECT_BINARY_DIR}/generated/templates)

block()
  file(GLOB_RECURSE outputs RELATIVE ${CMAKE_CURRENT_LIST_DIR} CONFIGURE_DEPENDS
    ${CMAKE_CURRENT_LIST_DIR}/*.in)
  foreach(output IN LISTS outputs)
    configure_file(${CMAKE_CURRENT_LIST_DIR}/${output} ${gathered_templates}/${output} COPYONLY)
  endforeach()

  file(MAKE_DIRECTORY ${gathered_templates}/backend)
  foreach(file messages.h plugin.cc raft.cc raft.h)
    set(source ${PROJECT_SOURCE_DIR}/plugins/backend/raft/${file})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
    file(READ ${source} text)
    string(REPLACE "plugins/backend/raft/messages.h" "@name@_messages.h" text "${text}")
    string(REPLACE "plugins/backend/raft/raft.h" "@name@.h" text "${text}")
    string(REPLACE "parley::raft" "parley::@name@_@kind@" text "${text}")
    string(REPLACE "\"raft" "\"@name@" text "${text}")
    string(REPLACE "#include \"parley_version.h\"\n" "" text "${text}")
    string(REPLACE "PARLEY_VERSION" "\"0.1.0\"" text "${text}")
    string(REPLACE "PARLEY_MATURITY_BETA" "PARLEY_MATURITY_EXPERIMENTAL" text "${text}")
    string(REPLACE "raft." "name." output backend/${file}.in)
    string(REPLACE "messages." "name_messages." output ${output})
    # The copy keeps its time if the text is unchanged, so nothing is recompiled.
    file(WRITE ${gathered_templates}/next "${text}")
    file(COPY_FILE ${gathered_templates}/next ${gathered_templates}/${output} ONLY_IF_DIFFERENT)
    list(APPEND outputs ${output})
  endforeach()

  file(GLOB_RECURSE outdated RELATIVE ${gathered_templates} ${gathered_templates}/*.in)
  list(REMOVE_ITEM outdated ${outputs})
  foreach(file IN LISTS outdated)
    file(REMOVE ${gathered_templates}/${file})
  endforeach()
endblock()
