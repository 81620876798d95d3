# SPDX-License-Identifier: Apache-2.0
#
# Installs what is not code: the systemd unit and its user, manual pages, completion scripts,
# documents, examples and monitoring files.

# `cmake --install --prefix` chooses the prefix after configuration, so the unit, which names the
# command by its absolute path, is written during installation.
install(CODE "set(unit_template [[${PROJECT_SOURCE_DIR}/configs/packaging/parley@.service.in]])"
        COMPONENT runtime)
install(CODE [[
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
  string(REGEX REPLACE "/$" "" prefix "${prefix}")
  set(unit "${prefix}/lib/systemd/system/parley@.service")
  message(STATUS "Installing: $ENV{DESTDIR}${unit}")
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${unit}")
  configure_file("${unit_template}" "$ENV{DESTDIR}${unit}" @ONLY NO_SOURCE_PERMISSIONS)
]] COMPONENT runtime)
install(FILES configs/packaging/sysusers.conf DESTINATION lib/sysusers.d RENAME parley.conf
        COMPONENT runtime)

# apps/CMakeLists.txt generates these after it has linked the command.
install(DIRECTORY ${PROJECT_BINARY_DIR}/share/ DESTINATION share COMPONENT runtime)

# share/parley has the layout of the repository. Links between documents therefore work, and so do
# the commands of the tutorials in a copy of that folder.
parley_glob(documents *.md)
install(FILES ${documents} DESTINATION share/parley COMPONENT runtime)
install(FILES LICENSE DESTINATION share/parley COMPONENT runtime)
install(DIRECTORY configs docs monitoring DESTINATION share/parley COMPONENT runtime
        PATTERN packaging EXCLUDE PATTERN *_test.yml EXCLUDE)
install(DIRECTORY apps/examples DESTINATION share/parley/apps COMPONENT runtime)
install(DIRECTORY apps/parley/editor DESTINATION share/parley/apps/parley COMPONENT runtime)
parley_glob(readmes RECURSE apps/*.md core/*.md oracle/*.md plugins/*.md tests/*.md)
foreach(readme ${readmes})
  cmake_path(RELATIVE_PATH readme BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  cmake_path(GET readme PARENT_PATH folder)
  install(FILES ${readme} DESTINATION share/parley/${folder} COMPONENT runtime)
endforeach()
