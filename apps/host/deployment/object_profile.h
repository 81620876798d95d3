// SPDX-License-Identifier: Apache-2.0
//
// What an object of a deployment can do, and how many failures it tolerates.
#pragma once

#include <optional>
#include <string>

#include "apps/service/capabilities.h"
#include "core/api/settings_advice.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {

struct ObjectProfile {
  Capabilities capabilities;
  SettingsAdvice backend{};  ///< Without a tolerance if the backend does not state its quorums.
  SettingsAdvice store{};
  bool is_durable = false;
  const ObjectEntry* master = nullptr;  ///< The Oracle that a failover needs.
};

/// Precondition: the catalogue has the object's backend and store.
ObjectProfile profile_of(const Deployment& deployment, const Catalogue& catalogue,
                         const ObjectEntry& object);

/// A few lines for each object.
std::string profiles_text(const Deployment& deployment, const Catalogue& catalogue);

}  // namespace parley
