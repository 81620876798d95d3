# SPDX-License-Identifier: Apache-2.0
parley_add_library(parley_hierarchy hierarchy PURE LIBRARIES parley_kernel)
parley_add_plugin(object oracle plugin.cc oracle.cc configuration.cc
  LIBRARIES parley_hierarchy)
