# SPDX-License-Identifier: Apache-2.0
#
# The load of `./dev demo`, a client of the Redis port like any other.
find_library(hiredis_library hiredis)
find_path(hiredis_headers hiredis/hiredis.h)
if(hiredis_library AND hiredis_headers)
  file(GLOB demo_sources CONFIGURE_DEPENDS *.cc)
  add_executable(kv_load ${demo_sources})
  target_link_libraries(kv_load PRIVATE parley_base ${hiredis_library} Threads::Threads)
  add_custom_target(demo_programs)
  add_dependencies(demo_programs kv_load parley_node backend_multi_paxos object_kv store_journal
    authenticator_hmac_sha256)
else()
  message(STATUS "tests/demo is left out; apt-get install libhiredis-dev")
endif()
