# SPDX-License-Identifier: Apache-2.0
#
# parley_flags: how every target of this project is compiled and linked.
add_library(parley_flags INTERFACE)
target_compile_features(parley_flags INTERFACE cxx_std_20)
set(warnings
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor
  # Asio's operator new/delete pairs trip it under -O2 and sanitizers.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>
  $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>
  # Designated initialisers rely on member defaults.
  -Wno-missing-field-initializers
  $<$<BOOL:${PARLEY_WERROR}>:-Werror>)
# These warnings are heuristic, and their false reports change with the libraries and with what GCC
# inlines. They are printed, but stop no build.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(heuristic array-bounds free-nonheap-object maybe-uninitialized restrict stringop-overflow
    stringop-overread dangling-reference)
  list(TRANSFORM heuristic PREPEND -Wno-error=)
  list(APPEND warnings ${heuristic})
endif()
if(PROJECT_IS_TOP_LEVEL)
  target_compile_options(parley_flags INTERFACE ${warnings})
else()
  # Options of this directory do not reach the targets of a project that links parley::api.
  add_compile_options(${warnings} -UNDEBUG)
endif()
target_include_directories(parley_flags INTERFACE ${PROJECT_SOURCE_DIR})
if(PARLEY_SANITIZE)
  add_compile_options(-fsanitize=${PARLEY_SANITIZE} -fno-omit-frame-pointer -g1)
  add_link_options(-fsanitize=${PARLEY_SANITIZE})
  if(PARLEY_SANITIZE MATCHES "undefined")
    add_compile_options(-fno-sanitize-recover=undefined)
    # These checks guard nearly every use of a pointer and would double the compile time. ASan
    # reports the null pointers, overflows and dangling objects that they would find. A misaligned
    # access, or a wrong downcast within bounds, is found only by `./dev check-release`.
    if(NOT PARLEY_SANITIZE_FULL)
      add_compile_options(-fno-sanitize=null,alignment,pointer-overflow,object-size,vptr)
    endif()
  endif()
endif()

# C++ objects cross into a plugin only between equal toolchains (core/api/toolchain.h). These
# options make a plugin match this build, whatever the build type of the plugin's own project.
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
set(PARLEY_INTERFACE_OPTIONS -UNDEBUG)
if(PROJECT_IS_TOP_LEVEL AND
   "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${build_type}}" MATCHES "-DNDEBUG")
  set(PARLEY_INTERFACE_OPTIONS -DNDEBUG)
endif()
if(PARLEY_SANITIZE)
  list(APPEND PARLEY_INTERFACE_OPTIONS -fsanitize=${PARLEY_SANITIZE})
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
  set_property(GLOBAL PROPERTY PARLEY_PLUGIN_OPTIONS ${PARLEY_INTERFACE_OPTIONS})
endif()
