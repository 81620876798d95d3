// SPDX-License-Identifier: Apache-2.0
//
// What one node knows of an object's members, leader, log and memory. Principals are given by name.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/api/machine.h"
#include "core/api/object.h"

namespace parley {

struct Deployment;

struct ObjectStatus {
  std::vector<std::string> members{};  ///< The current ones.
  std::vector<std::string> learners{};
  std::uint64_t epoch = 0;
  std::string owner{};  ///< The leader; empty: this node does not know.
  std::uint64_t time = 0;
  Position log{};
  Position committed{};
  std::uint32_t cluster_version = 1;
  std::optional<std::uint64_t> memory_used{};  ///< Nullopt: the object or backend does not say.
  std::uint64_t memory_quota = 0;              ///< 0: none.
};

/// `machine` is the node's machine for the object, or null.
ObjectStatus object_status_of(const Deployment& deployment, PrincipalId self,
                              const Machine* machine, const Membership& membership);

/// The backend inside an object's machine. Null for any other machine, and for null.
const Machine* backend_in(const Machine* machine);

}  // namespace parley
