# SPDX-License-Identifier: Apache-2.0
#
# If the compiler's libstdc++ is not the system's, lib/parley gets a copy, so that an installation
# runs without that compiler. Plugins need no run path, because their process has already loaded the
# library. The system's libgcc_s is recent enough.
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS}")
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=libstdc++.so.6
  OUTPUT_VARIABLE libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(IS_ABSOLUTE "${libstdcxx}")
  file(REAL_PATH ${libstdcxx} libstdcxx)
endif()
set(copy lib/parley/libstdc++.so.6)
if(NOT IS_ABSOLUTE "${libstdcxx}" OR libstdcxx MATCHES "^(/usr)?/lib(64)?/")
  file(REMOVE ${PROJECT_BINARY_DIR}/${copy})
  return()
endif()

# The build folder has the layout of an installation.
configure_file(${libstdcxx} ${PROJECT_BINARY_DIR}/${copy} COPYONLY)
install(FILES ${PROJECT_BINARY_DIR}/${copy} DESTINATION lib/parley COMPONENT runtime)
# Its own run path describes the compiler's folders.
set(installed [[$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}]])
install(CODE "file(RPATH_REMOVE FILE \"${installed}/${copy}\")" COMPONENT runtime)

execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} --version OUTPUT_VARIABLE compiler_version)
string(REGEX MATCH "[^\n]*" compiler_version "${compiler_version}")
configure_file(configs/packaging/libstdc++.txt.in generated/libstdc++.txt @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/generated/libstdc++.txt DESTINATION share/parley/licenses
        COMPONENT runtime)

set(targets parley parley_node parley_client_library parley_node_library)
set(folders bin bin lib lib)
foreach(target folder IN ZIP_LISTS targets folders)
  set_property(TARGET ${target} APPEND PROPERTY INSTALL_RPATH $ORIGIN/../lib/parley)
  # CMake would otherwise add an empty entry in the build folder, which means the current directory.
  set_target_properties(${target} PROPERTIES
    BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON)
  # A compiler may add a run path to its own folder. One that the user has asked for stays.
  if(NOT "${CMAKE_EXE_LINKER_FLAGS} ${CMAKE_SHARED_LINKER_FLAGS}" MATCHES rpath)
    install(CODE "file(RPATH_SET FILE \"${installed}/${folder}/$<TARGET_FILE_NAME:${target}>\"
      NEW_RPATH [[$<JOIN:$<TARGET_PROPERTY:${target},INSTALL_RPATH>,:>]])" COMPONENT runtime)
  endif()
endforeach()

# An application that was built with the system's compiler runs with the system's libstdc++.
add_library(parley_older_libstdcxx STATIC apps/libraries/node/runtime/older_libstdcxx.cc)
target_link_libraries(parley_older_libstdcxx PRIVATE parley_flags)
# std::atomic::wait is too large for that file, and its object in the archive needs nothing new.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=libstdc++.a
  OUTPUT_VARIABLE archive OUTPUT_STRIP_TRAILING_WHITESPACE)
if(IS_ABSOLUTE "${archive}")
  add_custom_command(OUTPUT generated/atomic.o COMMAND ${CMAKE_AR} x ${archive} atomic.o
    WORKING_DIRECTORY generated DEPENDS ${archive} VERBATIM)
  target_sources(parley_older_libstdcxx PRIVATE ${PROJECT_BINARY_DIR}/generated/atomic.o)
endif()
foreach(target parley_client_library parley_node_library parley_language_module ${plugins})
  target_link_libraries(${target} PRIVATE parley_older_libstdcxx)
endforeach()
