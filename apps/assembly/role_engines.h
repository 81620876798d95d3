// SPDX-License-Identifier: Apache-2.0
//
// Builds tables in which the roles of some instances run on other engines than the standard ones.
// The simulator uses this to observe every firing of a program.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "core/kernel/tables.h"

namespace parley {

struct RoleEngines {
  std::set<std::string> instances{};  ///< The objects and programs that use the engines below.
  RoleEngine program = nullptr;
  RoleBackend backend = nullptr;
};

/// As make_tables with `checks_bodies`.
Result<std::shared_ptr<const Tables>> make_lab_tables(const Deployment& deployment,
                                                      const Catalogue& catalogue, HashFunction hash,
                                                      const RoleEngines& engines);

}  // namespace parley
