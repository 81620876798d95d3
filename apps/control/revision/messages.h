// SPDX-License-Identifier: Apache-2.0
//
// What nodes send each other about revisions. The driver authenticates each message, and may lose,
// repeat or reorder it. A cluster sends none before its first `parley plan` or `parley apply`.
#pragma once

#include "apps/control/revision/cluster_identity.h"

namespace parley::revision {

struct RegistryBallot {
  std::uint64_t round = 0;
  std::uint64_t nonce = 0;  ///< Random, so that a proposer needs to store nothing.
  friend auto operator<=>(const RegistryBallot&, const RegistryBallot&) = default;
};

struct RegistryMessage {
  enum class Kind : std::uint8_t {
    Report,   ///< The payload is a PeerReport.
    Query,    ///< The same, and the receiver answers with its own.
    Check,    ///< Asks whether the receiver could run the revision in the payload.
    Checked,  ///< The payload is the objection, if any. The ballot is that of the Check.
    Prepare,
    Promise,
    Accept,
    Accepted,
    Decided,
  };
  Kind kind = Kind::Report;
  std::uint64_t version = 0;  ///< The latest that the sender knows to be decided.
  RegistryBallot ballot{};
  /// Of the payload of a Promise. In a Prepare or Accept, its nonce is Electorate::basis, or 0 from
  /// release 0.3.0.
  RegistryBallot accepted{};
  Bytes payload{};
};

struct ObjectFacts {
  std::uint64_t epoch = 0;
  PrincipalSet members{};
  std::uint64_t memory_bytes = 0;  ///< 0: unknown.
};

enum class StepOutcome : std::uint8_t { Pending, Done, Failed };

/// How one node's configuration differs from the revision's.
struct LocalFacts {
  std::map<std::string, std::string> own_settings{};  ///< By key, as they are shown.
  std::vector<std::string> awaiting_restart{};        ///< Keys that take effect at its next start.
  std::uint64_t followed_file = 0;  ///< A digest of the files that it would propose; 0: none.
  PluginPins plugins{};             ///< The builds that it has for the last document.
  std::vector<std::string> unapplied_plugins{};  ///< Its folder has other builds of these.
  bool has_outdated_objects = false;  ///< An object runs another build until the node restarts.
  std::vector<InstanceId> suspended{};
  std::map<InstanceId, std::uint64_t> program_codes{};  ///< As in InstanceRoute.
  std::vector<InstanceId> lost{};                       ///< As LostLogs::objects_to_renew.
  /// Of the hierarchies in whose root it acts for a member.
  std::map<InstanceId, std::uint32_t> hierarchy_levels{};
};

/// The part of a report that release 0.3.0 neither sends nor decodes.
struct Standing {
  ClusterIdentity identity{};
  HistoryIds histories{};     ///< Of all its durable logs.
  bool abstains = false;      ///< See abstention.h.
  bool has_proposal = false;  ///< It has accepted or is proposing a next version.
  LocalFacts local{};
  InstanceId founding_instance{};
};

struct PeerReport {
  std::uint64_t version = 0;
  std::uint64_t digest = 0;  ///< Of that version.
  bool has_adopted = false;
  StepOutcome outcome = StepOutcome::Pending;  ///< Of that version's step.
  std::string detail{};  ///< The step's progress, or why the step or the adoption has failed.
  std::uint64_t memory_free_bytes = 0;  ///< 0: unknown.
  std::map<InstanceId, ObjectFacts> objects{};
  std::optional<Standing> standing{};
};

/// What one node has recently heard from the others.
struct Survey {
  PrincipalSet live{};
  PrincipalSet voters{};  ///< Those that a first revision should name.
  std::map<InstanceId, ObjectFacts> objects{};
  std::map<PrincipalId, std::uint64_t> memory_free_bytes{};
  std::map<PrincipalId, LocalFacts> local{};  ///< Without the nodes of release 0.3.0.
  bool is_stuck = false;                      ///< Of the change in progress (stall_watch.h).
  bool awaits_founding = false;  ///< This node is empty, and no node has reported a history.
};

Bytes encode_registry_message(const RegistryMessage& message);
std::optional<RegistryMessage> decode_registry_message(ByteView bytes);
Bytes encode_peer_report(const PeerReport& report);
std::optional<PeerReport> decode_peer_report(ByteView bytes);

/// All that a node stores.
struct RegistryState {
  Bytes decided{};  ///< An encoded revision; empty before the first.
  RegistryBallot promised{};
  RegistryBallot accepted{};
  Bytes proposal{};  ///< The next version, as accepted in that ballot.
};

Bytes encode_registry_state(const RegistryState& state);
/// Nullopt: the bytes are damaged.
std::optional<RegistryState> decode_registry_state(ByteView bytes);

}  // namespace parley::revision
