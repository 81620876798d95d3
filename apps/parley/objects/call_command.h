// SPDX-License-Identifier: Apache-2.0
//
// `parley call`: one call of an object or a DApp through the Redis ports, with parley::client. The
// nodes parse the call, so the command loads no plugin and needs no node keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/libraries/parley/client.h"
#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

struct CallRequest {
  std::string name;
  std::vector<std::string> words;  ///< The method and its arguments.
  std::vector<std::string> nodes;
  std::vector<std::string> addresses;
  std::string timeout;
  std::string password_file;
  std::string ca_file;
  std::string server_name;
  std::optional<std::string> client;
  std::optional<std::int64_t> sequence;
  bool without_id = false;
  bool json = false;
};

/// How to reach the Redis ports of the deployment.
Result<client::Options> call_options(const Deployment& deployment, const CallRequest& request);

/// Prints the result and returns the exit status.
int call_command(const Deployment& deployment, const CallRequest& request);

}  // namespace parley
