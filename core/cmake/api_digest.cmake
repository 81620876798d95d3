# SPDX-License-Identifier: Apache-2.0
#
# Run with -D ROOT=… -D OUTPUT=…: writes the header with one digest for each kind of C++ plugin.
# It is the SHA-256 of the paths and tokens of the kind's headers and of all that they include.
cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/header_tokens.cmake)

# In the order of parley_kind.
set(kinds authenticator disseminator topology backend store program object component frontend)

# The interface of each kind, its optional extensions, and the formats that it shares with the
# host. A name stands for core/api/NAME.h, and kit/FAMILY for the headers in plugins/kit/FAMILY.
set(authenticator_headers authenticator evidence_exchange)
set(disseminator_headers disseminator membership settings_advice kit/relay)
set(topology_headers topology hierarchy kit/topology)
set(backend_headers backend call checkpoint configuration direct_backend managed_object node_delays
    preparing_object reconfigure recovered_records recovery refinement replica_status kit/backend
    kit/role broadcast restart_observer roster salvage settings_advice log_backend)
set(store_headers store store_damage marking_store recovered_records settings_advice)
set(program_headers program agents_program recovered_records restart_observer kit/agent kit/role)
set(object_headers object command configuration managed_object oracle presence role_object
    convertible_object preparing_object event_source reply_syntax kit/object partitioned_object
    roster valkey_compatibility versioned_object)
set(component_headers component hierarchy integer_set)
set(frontend_headers frontend command kit/frontend)

file(GLOB_RECURSE headers RELATIVE ${ROOT}
  ${ROOT}/core/base/*.h ${ROOT}/core/api/*.h ${ROOT}/plugins/kit/*.h)
# The C interface has a version number instead of a digest.
list(REMOVE_ITEM headers core/api/parley_c_plugin.h)
foreach(header IN LISTS headers)
  parley_header_tokens(${ROOT}/${header} tokens)
  string(SHA256 digest_of_${header} "${tokens}")
  string(REGEX MATCHALL "\n# *include *[\"<][^\">\n]+" includes "${tokens}")
  list(TRANSFORM includes REPLACE "\n# *include *.| " "" OUTPUT_VARIABLE includes_of_${header})
endforeach()

# with_includes(OUTPUT HEADER...): these headers and all that they include, sorted.
function(with_includes output)
  set(found)
  set(unread ${ARGN})
  while(unread)
    list(POP_FRONT unread header)
    if(header IN_LIST headers AND NOT header IN_LIST found)
      list(APPEND found ${header})
      list(APPEND unread ${includes_of_${header}})
    endif()
  endwhile()
  list(SORT found)
  set(${output} ${found} PARENT_SCOPE)
endfunction()

function(digest_of output)
  set(sum "")
  foreach(header IN LISTS ARGN)
    string(APPEND sum "${header}\n${digest_of_${header}}\n")
  endforeach()
  string(SHA256 digest "${sum}")
  set(${output} ${digest} PARENT_SCOPE)
endfunction()

# A header outside core/base that no kind lists counts for every kind, so none can be forgotten.
set(unlisted ${headers})
list(FILTER unlisted EXCLUDE REGEX "^core/base/")
foreach(kind IN LISTS kinds)
  set(roots core/api/plugin_export.h)
  foreach(name IN LISTS ${kind}_headers)
    set(matches ${headers})
    list(FILTER matches INCLUDE REGEX "^core/api/${name}\\.h$|^plugins/${name}/")
    if(NOT matches)
      message(FATAL_ERROR "${kind}_headers: no header matches '${name}'")
    endif()
    list(APPEND roots ${matches})
  endforeach()
  with_includes(${kind}_headers ${roots})
  list(REMOVE_ITEM unlisted ${${kind}_headers})
endforeach()

set(cases "")
set(all)
set(number 0)
foreach(kind IN LISTS kinds)
  math(EXPR number "${number} + 1")
  with_includes(covered ${${kind}_headers} ${unlisted})
  digest_of(digest ${covered})
  list(APPEND all ${digest})
  string(APPEND cases "    case ${number}: return \"${digest}\";  // ${kind}\n")
endforeach()
string(SHA256 digest "${all}")

# An unchanged file keeps its time, so a changed comment does not recompile the other plugins.
file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
// Generated from the headers of the plugin interface.
#pragma once

/// Changes whenever the digest of any kind does.
#define PARLEY_API_DIGEST "@digest@"

/// The digest of the headers that plugins of this parley_kind depend on.
constexpr const char* parley_api_digest_of(unsigned kind) {
  switch (kind) {
@cases@    default: return PARLEY_API_DIGEST;
  }
}
]])
