// SPDX-License-Identifier: Apache-2.0
//
// The part of a deployment on which all nodes must agree. Entries refer to each other by name, so
// their order in the file has no meaning. Stored data refers to their numbers, which are never
// reused. Paths, secrets and rules are not part of a revision.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace parley {

struct Revision {
  struct Node {
    std::uint32_t number = 0;
    std::string address{};
  };

  struct Use {
    std::string name{};
    std::string fingerprint{};  ///< Differs if the version, the source or a setting differs.
    friend bool operator==(const Use&, const Use&) = default;
  };

  enum class Kind : std::uint8_t { Object, Program, DApp };

  struct Instance {
    std::uint32_t number = 0;
    Kind kind = Kind::Object;
    Use code{};
    Use backend{};
    Use store{};
    std::uint64_t guarantees = 0;         ///< Of the backend.
    std::vector<std::string> members{};   ///< In protocol order.
    std::set<std::string> other_hosts{};  ///< Standbys, or the gateways of a Byzantine backend.
    friend bool operator==(const Instance&, const Instance&) = default;
  };

  std::uint64_t number = 0;
  std::map<std::string, Node> nodes{};
  std::map<std::string, Instance> instances{};
  std::uint32_t next_node = 0;
  std::uint32_t next_instance = 1;
};

}  // namespace parley
