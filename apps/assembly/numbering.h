// SPDX-License-Identifier: Apache-2.0
//
// Logs and messages refer to principals and instances by number, so a name must keep its number
// however the deployment file is edited. A Numbering carries the numbers from one version of a
// deployment to the next. Numbers are never reused.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/kernel/deployment.h"

namespace parley {

struct Numbering {
  std::vector<std::string> principals{};  ///< By number, including the removed ones.
  std::map<std::string, InstanceId, std::less<>> instances{};
  std::uint16_t used_through = 0;  ///< New instances get higher numbers.
  /// By object: the initial members, where `parley objects members` has overridden the file.
  std::map<std::string, std::vector<PrincipalId>> members{};
};

/// Visits the objects, then the programs, then the DApps.
void for_each_instance(auto& deployment, const auto& visit) {
  for (auto& entry : deployment.objects) visit(entry);
  for (auto& entry : deployment.programs) visit(entry);
  for (auto& entry : deployment.dapps) visit(entry);
}

/// Numbers the entries that have no number, as in a deployment that a program has built.
inline void number_by_position(Deployment& deployment) {
  std::size_t position = 0;
  for_each_instance(deployment, [&](auto& entry) {
    if (entry.instance == InstanceId{}) entry.instance = object_instance(position);
    ++position;
  });
}

inline bool is_numbered_by_position(const Deployment& deployment) {
  std::size_t position = 0;
  bool holds = true;
  for_each_instance(deployment, [&](const auto& entry) {
    holds = holds && entry.instance == object_instance(position++);
  });
  return holds;
}

inline Numbering numbering_of(const Deployment& deployment) {
  Numbering made;
  for (const PrincipalEntry& each : deployment.principals) made.principals.push_back(each.name);
  for_each_instance(deployment, [&](const auto& entry) {
    made.instances.emplace(entry.name, entry.instance);
    made.used_through = std::max(made.used_through, entry.instance.value);
  });
  for (const InstanceId id : deployment.deleted)
    made.used_through = std::max(made.used_through, id.value);
  return made;
}

}  // namespace parley
