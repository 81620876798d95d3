# SPDX-License-Identifier: Apache-2.0
#
# Links lib/parley/languages.so from the static libraries that the `parley` command links too.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/empty.cc CONTENT "")
add_library(parley_language_module MODULE ${PROJECT_BINARY_DIR}/generated/empty.cc)
target_link_libraries(parley_language_module PRIVATE parley_host)
set(exports ${CMAKE_CURRENT_LIST_DIR}/exports.map)
target_link_options(parley_language_module PRIVATE -Wl,--version-script=${exports} -Wl,--as-needed
  -Wl,--gc-sections -Wl,-z,now -Wl,-z,relro)
if(NOT PARLEY_SANITIZE)
  target_link_options(parley_language_module PRIVATE -Wl,-z,defs)
endif()
parley_prefer_optimized_code(parley_language_module)
set_target_properties(parley_language_module PROPERTIES PREFIX "" OUTPUT_NAME languages
  LINK_DEPENDS ${exports} LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/parley)

# A node refuses a module that was built with other headers for the types that the two share.
parley_glob(shared_headers RECURSE ${PROJECT_SOURCE_DIR}/core/*.h text/*.h checkers/trace/*.h
  service/*.h host/deployment/*.h host/languages/*.h)
set(digest_header ${PROJECT_BINARY_DIR}/generated/parley_module_digest.h)
add_custom_command(OUTPUT ${digest_header} VERBATIM
  COMMAND ${CMAKE_COMMAND} "-DHEADERS=${shared_headers}" -D OUTPUT=${digest_header}
          -P ${CMAKE_CURRENT_LIST_DIR}/write_digest.cmake
  DEPENDS ${shared_headers} ${CMAKE_CURRENT_LIST_DIR}/write_digest.cmake
  COMMENT "Digest of the language module's interface")
add_custom_target(parley_module_digest DEPENDS ${digest_header})
add_dependencies(parley_driver parley_module_digest)
add_dependencies(parley_host parley_module_digest)
add_dependencies(generated_headers parley_module_digest)
