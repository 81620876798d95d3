// SPDX-License-Identifier: Apache-2.0
//
// The part of the workload that uses collections, scripts and blocking pops. Each key is used as
// something that the history checker knows, and its first letter says as what:
//
//   H  a register in a field of a hash      S  a register that is the only member of a set
//   Z  a counter in a member's score        C  a counter that scripts keep equal in two keys
//   L  a log in a list                      Q  a queue in a list      X  a queue in a stream
//   R  a queue in a list, with the pops whose elements a node may return
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/torture/workload.h"

namespace parley::torture {

bool is_collection(const std::string& key);
bool is_queue(const std::string& key);
bool has_returning_pops(const std::string& key);

/// `argument` is a value that was never used. `seen` has the values that were last read.
Operation random_collection_operation(Prng& prng, std::string argument, std::int64_t epoch,
                                      const std::map<std::string, std::string>& seen);

/// The reply to the last of the commands is the result of the operation.
std::vector<RespClient::Words> collection_commands(const Operation& operation);

}  // namespace parley::torture
