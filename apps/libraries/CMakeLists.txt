# SPDX-License-Identifier: Apache-2.0
#
# The libraries for applications. They are shared, so that a program links in a moment and needs no
# development package of the libraries inside them. They export only their own classes.
function(parley_add_public_library name)
  set(target parley_${name}_library)
  add_library(${target} SHARED ${ARGN})
  add_library(parley::${name} ALIAS ${target})
  target_include_directories(${target} INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_features(${target} INTERFACE cxx_std_20)
  set(exports ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
  target_link_options(${target} PRIVATE -Wl,--version-script=${exports} -Wl,--as-needed
    -Wl,--gc-sections -Wl,-z,now -Wl,-z,relro)
  # parley::node finds the plugins relative to its own file, as the command does.
  set_target_properties(${target} PROPERTIES OUTPUT_NAME parley_${name} LINK_DEPENDS ${exports}
    LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib VERSION ${PROJECT_VERSION}
    SOVERSION ${PARLEY_SOVERSION})
endfunction()

# The command links these objects, so that it does not depend on a shared library.
parley_glob(client_sources client/*.cc)
add_library(parley_client_objects STATIC ${client_sources})
target_link_libraries(parley_client_objects PUBLIC parley_flags PRIVATE OpenSSL::SSL Threads::Threads)
parley_add_public_library(client $<TARGET_OBJECTS:parley_client_objects>)
target_link_libraries(parley_client_library PRIVATE OpenSSL::SSL Threads::Threads)
set_target_properties(parley_client_library PROPERTIES LINKER_LANGUAGE CXX)

parley_glob(node_sources node/*.cc)
parley_add_public_library(node ${node_sources})
target_link_libraries(parley_node_library PRIVATE parley_driver parley_client_objects)
parley_prefer_optimized_code(parley_node_library)
# An application that builds Parley as a subproject may deploy a source.
add_dependencies(parley_node_library parley_language_module)
parley_sanitize_unoptimized(parley_node_library)
