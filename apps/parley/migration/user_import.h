// SPDX-License-Identifier: Apache-2.0
//
// Copies the users of a server, with their rules and password hashes. It never changes a user that
// the cluster has, so that an old server cannot bring back a revoked password.
#pragma once

#include "apps/libraries/parley/client.h"
#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

/// Prints a line for each user, and a warning for each one that is left out.
void import_users(const RedisAddress& source, const client::Options& cluster);

}  // namespace parley::migration
