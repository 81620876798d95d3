// SPDX-License-Identifier: Apache-2.0
//
// `parley objects import --follow`: copies a live Redis server until the user ends it and the
// server's clients have stopped writing, and then compares both sides.
#pragma once

#include "apps/parley/objects/object_commands.h"

namespace parley::migration {

struct FollowOptions {
  std::string password_file{};  ///< Of the source, like the next four.
  std::string ca_file{};
  std::string server_name{};
  std::string certificate_file{};
  std::string key_file{};
  std::string until_idle{};  ///< A duration; empty: until a signal.
};

/// Returns the exit code.
int follow_server(const ObjectRequest& request, const std::string& url,
                  const FollowOptions& options, bool replace);

}  // namespace parley::migration
