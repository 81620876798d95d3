// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/numbering.h"

namespace parley {

Deployment overlay(Deployment current, const Deployment& other,
                   const std::shared_ptr<const Catalogue>& others_plugins) {
  for (std::size_t i = 0; i < other.principals.size(); ++i) {
    if (i == current.principals.size()) current.principals.push_back(other.principals[i]);
    if (current.principals[i].removed) current.principals[i] = other.principals[i];
  }
  const Numbering taken = numbering_of(current);
  for (const ObjectEntry& each : other.objects) {
    if (current.object(each.instance) != nullptr) continue;
    ObjectEntry& added = current.objects.emplace_back(each);
    if (taken.instances.contains(each.name))
      added.name += '#' + std::to_string(each.instance.value);
    if (added.plugins == nullptr) added.plugins = others_plugins;
  }
  const auto append = [&](auto rules) {
    (current.*rules).insert((current.*rules).end(), (other.*rules).begin(), (other.*rules).end());
  };
  append(&Deployment::links);
  append(&Deployment::authentication);
  append(&Deployment::non_repudiation);
  return current;
}

}  // namespace parley
