// SPDX-License-Identifier: Apache-2.0
//
// The keys of the plugin.
#pragma once

#include "core/api/backend.h"
#include "plugins/backend/vertical_paxos/quorums.h"
#include "plugins/kit/backend/epoch_options.h"

namespace parley::vertical_paxos {

struct Options : mastered::EpochOptions {
  WriteQuorum write_quorum = WriteQuorum::All;
  bool write_quorum_known = true;  ///< The key had one of its words.
};

inline Options options_of(const BackendSpec& spec) {
  const std::optional<WriteQuorum> quorum = write_quorum_of(spec.config.text("write_quorum"));
  return {mastered::epoch_options_of(spec), quorum.value_or(WriteQuorum::All), quorum.has_value()};
}

}  // namespace parley::vertical_paxos
