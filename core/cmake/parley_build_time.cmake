# SPDX-License-Identifier: Apache-2.0
#
# What keeps a cold build short, apart from parley_unity.cmake: ccache, precompiled standard
# headers, and less optimization for code whose speed does not matter.

# With a base directory, ccache hashes relative paths, so all clones share its entries. Depend mode
# hashes the included files: preprocessed text would hide a #define that changed in a precompiled
# header, and would make every miss an eighth slower. The tunables put the compiler's heap on huge
# pages, which saves clang more than a tenth of its time.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # ccache guesses the compiler from its name, which fails for a script named c++. It would then
  # compile each clone's precompiled header again, and with it every object.
  set(ccache_type auto)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(ccache_type gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_COMPILERTYPE=${ccache_type}
    CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 ${CCACHE_PROGRAM})
endif()

# GCC collects its garbage from 512 MiB instead of 128 MiB, which saves it about 7% of its time.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)

# Unoptimized code then has no instances of std::move and std::forward.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-ffold-simple-inlines>)

# Options that override the level of a Release or Sanitize build. Other build types keep their own.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  set(PARLEY_UNOPTIMIZED -O0)
  set(PARLEY_LESS_OPTIMIZED -O1)
  # -O2 implies these options on x86, and a precompiled header must agree on them.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND PARLEY_LESS_OPTIMIZED -munroll-only-small-loops -mvzeroupper)
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL Sanitize)
  set(PARLEY_UNOPTIMIZED -O0)
endif()

# parley_optimize_folders(OPTIONS FOLDER...): for the sources that lie directly in the folders.
function(parley_optimize_folders options)
  list(TRANSFORM ARGN APPEND /*.cc)
  parley_glob(sources ${ARGN})
  set_property(SOURCE ${sources} PROPERTY COMPILE_OPTIONS ${options})
endfunction()

# parley_set_optimization(TARGET [OPTION]), after the target's target_link_libraries.
function(parley_set_optimization target)
  target_compile_options(${target} PRIVATE ${ARGN})
  get_target_property(type ${target} TYPE)
  if(ARGN AND type STREQUAL EXECUTABLE)
    parley_prefer_optimized_code(${target})
  endif()
endfunction()

# Of the copies of an inline function, a linker keeps the first, which may be a less optimized one.
# This function therefore also names the optimized libraries before all other inputs of TARGET.
# mold then prefers their copies; other linkers ignore them there.
function(parley_prefer_optimized_code target)
  set(seen)
  get_property(unseen TARGET ${target} PROPERTY LINK_LIBRARIES)
  while(unseen)
    list(POP_FRONT unseen library)
    if(NOT library MATCHES "^parley_" OR library IN_LIST seen)
      continue()
    endif()
    list(APPEND seen ${library})
    get_property(more TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(APPEND unseen ${more})
    get_target_property(type ${library} TYPE)
    get_property(options TARGET ${library} PROPERTY COMPILE_OPTIONS)
    if(type STREQUAL STATIC_LIBRARY AND NOT options MATCHES "-O[01]")
      target_link_options(${target} PRIVATE $<TARGET_FILE:${library}>)
    endif()
  endwhile()
endfunction()

# Not <iostream>, whose static initializer would then be in every pure library.
set(PARLEY_STANDARD_HEADERS <algorithm> <array> <atomic> <charconv> <chrono> <cstdint> <cstring>
  <deque> <functional> <map> <memory> <optional> <set> <span> <string> <string_view> <utility>
  <variant> <vector>)
# Unlike GCC, clang also instantiates the templates that a precompiled header uses, so it gains much
# from having the plugin interface there. The GCC build still reports a missing #include.
# Not store.h: through <filesystem> it declares std::quoted, which would capture calls to our own.
if(CMAKE_BUILD_TYPE STREQUAL Sanitize AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  list(APPEND PARLEY_STANDARD_HEADERS <core/base/codec.h> <core/base/digest.h> <core/base/result.h>)
  foreach(name authenticator backend component disseminator object program role)
    list(APPEND PARLEY_STANDARD_HEADERS <core/api/${name}.h>)
  endforeach()
endif()

# CMake would also name the header's source, by an absolute path that ccache does not rewrite.
# ccache hashes the files on disk, so clang must refuse a precompiled header that is out of date.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>
    -Xclang -fmodules-validate-system-headers)
endif()

# parley_precompile_headers(TARGET HEADER...)
#
# clang writes absolute paths and modification times into a precompiled header, so no two clones
# would share what is compiled with it. ccache therefore hashes the .sum file instead. The options
# suffice there, because clang lists the precompiled files among the dependencies of each object.
function(parley_precompile_headers target)
  target_precompile_headers(${target} PRIVATE ${ARGN})
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(property "$<TARGET_PROPERTY:${target}")
    file(GENERATE OUTPUT CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum
      CONTENT "${property},COMPILE_DEFINITIONS> ${property},COMPILE_OPTIONS>"
      CONDITION $<COMPILE_LANGUAGE:CXX>)
  endif()
endfunction()

# A header that was precompiled with optimization cannot be used without, so there are two.
foreach(target parley_standard_headers parley_standard_headers_unoptimized)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/${target}.cc CONTENT "")
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/generated/${target}.cc)
  target_link_libraries(${target} PRIVATE parley_flags)
  parley_precompile_headers(${target} ${PARLEY_STANDARD_HEADERS})
endforeach()
target_compile_options(parley_standard_headers_unoptimized PRIVATE -O0)

# parley_sanitize_unoptimized(LIBRARY...): in a Sanitize build, compiles these libraries at -O0,
# because optimizing them would take longer than it saves in the tests.
function(parley_sanitize_unoptimized)
  if(CMAKE_BUILD_TYPE STREQUAL Sanitize)
    set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -O0)
  endif()
endfunction()

# parley_skip_standard_headers(SOURCE...): compiles these files alone, without that header.
#
# GCC 12 forgets which warnings it suppressed in a precompiled header. It then generates the same
# code, but may report a false -Wstringop-overread or -Warray-bounds inside std::string. List such a
# file here, after checking that it compiles without a warning under `cmake --preset clangd`.
function(parley_skip_standard_headers)
  set_source_files_properties(${ARGN} PROPERTIES
    SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# Makes the libraries and plugins below a directory use the precompiled standard headers.
# Executables cannot, because they are compiled with -fPIE.
function(parley_reuse_standard_headers directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    get_target_property(own ${target} PRECOMPILE_HEADERS)
    get_target_property(disabled ${target} DISABLE_PRECOMPILE_HEADERS)
    if(type MATCHES "^(STATIC|OBJECT|MODULE)_LIBRARY$" AND NOT own AND NOT disabled)
      get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
      if(-O0 IN_LIST options)
        target_precompile_headers(${target} REUSE_FROM parley_standard_headers_unoptimized)
      else()
        target_precompile_headers(${target} REUSE_FROM parley_standard_headers)
      endif()
    endif()
  endforeach()
  get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(child ${children})
    parley_reuse_standard_headers(${child})
  endforeach()
endfunction()
