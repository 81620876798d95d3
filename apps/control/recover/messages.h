// SPDX-License-Identifier: Apache-2.0
//
// What nodes send each other for `parley recover`. The frames are sealed like those of the
// registry, and earlier releases ignore them.
#pragma once

#include "apps/control/revision/field_codec.h"
#include "apps/service/transfer/surviving_state.h"

namespace parley {

auto fields_of(revision::MaybeConst<SurvivingLog> auto& l) {
  return std::tie(l.tip.ballot, l.tip.index, l.committed, l.lacks_tail);
}

}  // namespace parley

namespace parley::recover {

/// What one running node has.
struct Survivor {
  std::uint64_t version = 0;  ///< Of its revision.
  std::map<InstanceId, SurvivingLog> logs{};
  std::vector<InstanceId> served{};     ///< It sees a working quorum of these objects.
  std::vector<InstanceId> suspended{};  ///< It cannot vouch for these replicas.
  bool has_stopped = false;             ///< Its logs no longer change.
  std::vector<InstanceId> saved{};      ///< Their states are durable in files (saved_state.h).
  std::string failure{};                ///< Why it cannot save one.
};

using Survivors = std::map<PrincipalId, Survivor>;

struct RecoverMessage {
  enum class Kind : std::uint8_t {
    Survey,  ///< Asks for a Report.
    Stop,    ///< The same, once the receiver has stopped its objects and begun to save `saves`.
    Report,
    AskRevision,  ///< From a node that has met a later generation.
    Revision,
  };

  Kind kind = Kind::Survey;
  std::uint64_t recovery = 0;  ///< Generation::id. A Report repeats it.
  std::vector<InstanceId> saves{};
  Survivor survivor{};
  Bytes revision{};
};

auto fields_of(revision::MaybeConst<Survivor> auto& s) {
  return std::tie(s.version, s.logs, s.served, s.suspended, s.has_stopped, s.saved, s.failure);
}

auto fields_of(revision::MaybeConst<RecoverMessage> auto& m) {
  return std::tie(m.kind, m.recovery, m.saves, m.survivor, m.revision);
}

/// What `parley recover` shows. The node that coordinates it sends this to the command.
struct RecoveryView {
  /// Each row has an object, a node, and what the node has of it.
  std::vector<std::vector<std::string>> copies{};
  std::vector<std::string> actions{};
  std::vector<std::string> losses{};
  std::uint64_t digest = 0;  ///< Of what the operator confirms.
  /// Versions of the cluster's revision: the one that the decision creates, and the one from which
  /// the recovered objects serve.
  std::uint64_t decided_version = 0;
  std::uint64_t serving_version = 0;
  std::vector<std::string> survivors{};
  std::vector<std::string> returning{};  ///< These nodes have yet to become members again.
  std::string detail{};                  ///< What the recovery is doing.
  std::string failure{};                 ///< Why it was abandoned.
};

auto fields_of(revision::MaybeConst<RecoveryView> auto& v) {
  return std::tie(v.copies, v.actions, v.losses, v.digest, v.decided_version, v.serving_version,
                  v.survivors, v.returning, v.detail, v.failure);
}

}  // namespace parley::recover
