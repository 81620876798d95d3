// SPDX-License-Identifier: Apache-2.0
//
// Which key epochs a node accepts. A node seals with the keys of `[keys] epoch`. So that nodes can
// change that number one at a time, it also accepts the previous epoch and all later ones whose
// keys it has, until they are retired. A file named `retired` in an epoch's folder retires it. The
// keys stay, because old traces, evidence and backups are recognised by them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/host/keys/key_file.h"
#include "core/kernel/deployment.h"

namespace parley {

bool is_retired(const KeyFolder& folder);

/// All other epochs that have a folder beside this one, retired or not, ascending.
std::vector<std::uint64_t> epochs_beside(const KeyFolder& folder);

/// The epochs besides `current.epoch` that are accepted for its node and mechanism, ascending.
std::vector<std::uint64_t> other_key_epochs(const KeyFolder& current);

/// Text that changes whenever a key file of another accepted epoch comes, goes or changes.
std::string other_epochs_stamp(const Deployment& deployment, PrincipalId node);

/// Fails if the node's keys of `[keys] epoch` are retired.
Status check_epoch_not_retired(const Deployment& deployment, PrincipalId node);

/// Retires the node's epochs before `[keys] epoch`. Returns how many folders it marked.
Result<std::size_t> retire_earlier_epochs(const Deployment& deployment, PrincipalId node);

}  // namespace parley
