# SPDX-License-Identifier: Apache-2.0
#
# What `cmake --install` puts where. Component `runtime`: the command, the plugins and the shared
# libraries. Component `development`: what somebody else's plugin or application needs, which is the
# headers, the static base library, and find_package(Parley). That also works in the build tree.
include(CMakePackageConfigHelpers)

set(plugin_destination lib/parley/plugins)
set(package_destination lib/cmake/Parley)

install(TARGETS parley parley_node RUNTIME DESTINATION bin COMPONENT runtime)
install(TARGETS parley_language_module LIBRARY DESTINATION lib/parley COMPONENT runtime)
get_property(plugins GLOBAL PROPERTY PARLEY_PLUGINS)
foreach(plugin ${plugins})
  string(REGEX MATCH "^[a-z]+" kind ${plugin})
  install(TARGETS ${plugin} LIBRARY DESTINATION ${plugin_destination}/${kind} COMPONENT runtime)
  # `--strip` removes the digest at the end of the file, so the stripped file gets a new one.
  install(CODE "
    if(CMAKE_INSTALL_DO_STRIP)
      set(FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${plugin_destination}/${kind}\")
      string(APPEND FILE /$<TARGET_FILE_NAME:${plugin}>)
      include([[${PROJECT_SOURCE_DIR}/core/cmake/append_digest.cmake]])
    endif()" COMPONENT runtime)
endforeach()

install(DIRECTORY core/base core/api ${PROJECT_BINARY_DIR}/generated/core/api
        DESTINATION include/parley/core COMPONENT development FILES_MATCHING PATTERN "*.h")
install(FILES core/api/parley_c_plugin.h DESTINATION include COMPONENT development)
install(DIRECTORY plugins/kit DESTINATION include/parley/plugins COMPONENT development
        FILES_MATCHING PATTERN "*.h")
install(FILES ${PROJECT_BINARY_DIR}/generated/parley_api_digest.h
        ${PROJECT_BINARY_DIR}/generated/parley_version.h DESTINATION include/parley
        COMPONENT development)
install(TARGETS parley_base ARCHIVE DESTINATION lib COMPONENT development)

install(TARGETS parley_client_library parley_node_library
        LIBRARY DESTINATION lib COMPONENT runtime NAMELINK_COMPONENT development)
install(DIRECTORY apps/libraries/parley DESTINATION include COMPONENT development)
include(core/cmake/parley_install_libstdcxx.cmake)

string(REGEX MATCH "^[0-9]+" PARLEY_COMPILER_MAJOR ${CMAKE_CXX_COMPILER_VERSION})

function(parley_write_package folder)
  configure_package_config_file(core/cmake/ParleyConfig.cmake.in ${folder}/ParleyConfig.cmake
    INSTALL_DESTINATION ${package_destination})
  write_basic_package_version_file(${folder}/ParleyConfigVersion.cmake
    COMPATIBILITY AnyNewerVersion)
endfunction()

set(PARLEY_LIBRARY_INCLUDES ${PROJECT_SOURCE_DIR}/apps/libraries)
set(PARLEY_API_INCLUDES ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/generated)
set(PARLEY_BASE_LIBRARY ${PROJECT_BINARY_DIR}/core/libparley_base.a)
set(PARLEY_FUNCTIONS ${PROJECT_SOURCE_DIR}/core/cmake)
parley_write_package(${PROJECT_BINARY_DIR}/${package_destination})

set(PARLEY_LIBRARY_INCLUDES [[${PACKAGE_PREFIX_DIR}/include]])
set(PARLEY_API_INCLUDES [[${PACKAGE_PREFIX_DIR}/include/parley]])
set(PARLEY_BASE_LIBRARY [[${PACKAGE_PREFIX_DIR}/lib/libparley_base.a]])
set(PARLEY_FUNCTIONS [[${CMAKE_CURRENT_LIST_DIR}]])
parley_write_package(${PROJECT_BINARY_DIR}/generated)
install(FILES ${PROJECT_BINARY_DIR}/generated/ParleyConfig.cmake
        ${PROJECT_BINARY_DIR}/generated/ParleyConfigVersion.cmake
        core/cmake/parley_add_plugin.cmake core/cmake/parley_add_program.cmake
        core/cmake/append_digest.cmake core/cmake/plugin.map
        DESTINATION ${package_destination} COMPONENT development)
install(FILES ${PROJECT_BINARY_DIR}/generated/plugin_build.txt DESTINATION lib/parley
        COMPONENT development)
