// SPDX-License-Identifier: Apache-2.0
//
// The edit of a deployment file that `parley grow` makes: new nodes that resemble an existing
// member, and for a store that leaves the loopback interface, addresses on the network, TLS and a
// password. The grown file never founds a cluster. Nothing here touches a file or looks up a name.
#pragma once

#include <string>
#include <vector>

#include "apps/parley/server/starter_deployment.h"
#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

struct GrownDeployment {
  std::vector<StarterNode> earlier;  ///< With the hosts that they have after the edit.
  std::vector<StarterNode> added;
  bool local = false;            ///< All nodes stay on loopback addresses.
  bool leaves_loopback = false;  ///< The earlier nodes move to the first of the given hosts.
  bool adds_password = false;    ///< The file now names starter_password_file.
  std::string object;            ///< The name of the object that gains members.
  std::string toml;
};

/// `deployment` is what `text` describes. Each of `hosts` is HOST or NAME=HOST.
Result<GrownDeployment> plan_grown_deployment(const std::string& text, const Deployment& deployment,
                                              const std::vector<std::string>& hosts);

}  // namespace parley
