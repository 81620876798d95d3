# SPDX-License-Identifier: Apache-2.0
#
# The fault campaign: real nodes, hurt while clients write and read.
file(GLOB torture_sources CONFIGURE_DEPENDS *.cc)
list(FILTER torture_sources EXCLUDE REGEX "/main[.]cc$")
add_library(parley_torture_campaign STATIC ${torture_sources})
target_link_libraries(parley_torture_campaign PUBLIC parley_support parley_lab fmt::fmt)
# A power failure needs the stores' own readers to find the last sync.
target_link_libraries(parley_torture_campaign PRIVATE store_journal_objects store_rocksdb_objects)
add_executable(parley_torture main.cc)
target_link_libraries(parley_torture PRIVATE parley_torture_campaign)
parley_set_optimization(parley_torture_campaign ${PARLEY_LESS_OPTIMIZED})
parley_set_optimization(parley_torture ${PARLEY_LESS_OPTIMIZED})
