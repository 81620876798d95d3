// SPDX-License-Identifier: Apache-2.0
#include "apps/control/node_environment.h"

#include "apps/service/member_changer.h"
#include "apps/service/object_service.h"

namespace parley {

ServiceDriver& NodeEnvironment::driver() const {
  return service_.driver();
}

const Tables& NodeEnvironment::tables() const {
  return service_.tables();
}

void NodeEnvironment::suspend_objects(std::string_view reason) const {
  driver().post([this, why = std::string{reason}] {
    for (const ObjectEntry& object : tables().deployment.objects) {
      if (object.hosts().contains(self()))
        driver().request(object.instance, port_suspend, view_of(why), 1s, [](const auto&) {});
    }
  });
}

std::string NodeEnvironment::name(PrincipalId node) const {
  return member_name(tables(), node);
}

std::string NodeEnvironment::names(const PrincipalSet& nodes) const {
  std::string list;
  nodes.for_each([&](PrincipalId node) { list += (list.empty() ? "" : ", ") + name(node); });
  return list;
}

}  // namespace parley
