// SPDX-License-Identifier: Apache-2.0
//
// The protocol of a `sentinel` port, which behaves as a Redis Sentinel that monitors the store. It
// never calls the store, so it can be open while the Redis ports need a password. Pure.
#pragma once

#include "apps/kv/discovery.h"
#include "apps/service/password.h"
#include "core/api/frontend.h"

namespace parley::resp {

struct SentinelSource {
  enum class Ports : std::uint8_t { Redis, Sentinel };

  /// The cluster as this node sees it now, with the addresses of those ports.
  std::function<ClusterView(Ports ports)> view;
  const Password& password;  ///< It outlives the frontend, and may change. Empty: none.
  std::string version;       ///< Of Parley.
};

std::unique_ptr<Frontend> make_sentinel(FrontendHost& host, SentinelSource source);

}  // namespace parley::resp
