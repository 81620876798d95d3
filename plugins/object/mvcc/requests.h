// SPDX-License-Identifier: Apache-2.0
//
// Runs any one request on the state: those of etcd's KV and Lease services, and a watch's read of
// the history. Any bytes are answered.
#pragma once

#include "plugins/object/mvcc/transaction.h"

namespace parley::mvcc {

/// Appends the request's Reply to `result`. Unless it `may_write`, a write is Malformed.
void run_request(const Request& request, bool may_write, State& state, Allowance& allowance,
                 Bytes& result);

}  // namespace parley::mvcc
