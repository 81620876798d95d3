// SPDX-License-Identifier: Apache-2.0
//
// Finds the object that the `etcd` workload uses.
#pragma once

#include <algorithm>

#include "apps/service/frontend/frontend_settings.h"

namespace parley::etcd_lab {

inline bool is_etcd(const FrontendEntry& entry) {
  return entry.plugin.name == "etcd";
}

/// The object that a frontend of the type `etcd` serves. If `name` is not empty, it has that name.
inline const ObjectEntry* served_object(const Deployment& deployment, std::string_view name) {
  for (const FrontendEntry& entry : frontends_of(deployment).entries) {
    if (!is_etcd(entry) || (!name.empty() && entry.object != name)) continue;
    const auto found = std::ranges::find(deployment.objects, entry.object, &ObjectEntry::name);
    if (found != deployment.objects.end()) return &*found;
  }
  return nullptr;
}

}  // namespace parley::etcd_lab
