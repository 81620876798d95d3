// SPDX-License-Identifier: Apache-2.0
//
// A revision says which nodes and instances a cluster has, and which steps of a change remain.
// `parley apply` makes a new revision, and each finished step makes a new version of it. The
// definitions of the instances stay in the deployment files, which the revision carries unread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "apps/control/revision/plugin_pin.h"
#include "core/base/bytes.h"
#include "core/base/principal_set.h"

namespace parley::revision {

/// An encoded revision travels in one frame.
inline constexpr std::size_t revision_size_max = std::size_t{4} << 20;

/// A deployment file, and the numbers with which it is read.
struct Document {
  std::string content{};  ///< Only the driver interprets it.
  std::vector<std::string> principals{};
  /// An object keeps the number of its first instance here.
  std::map<std::string, InstanceId> instances{};
  PluginPins plugins{};
  std::map<std::string, std::vector<PrincipalId>> members{};  ///< As in Numbering.

  /// A file that has not been planned yet has no numbers.
  bool is_proposal() const { return instances.empty(); }
};

Bytes encode_document(const Document& document);
std::optional<Document> decode_document(ByteView bytes);

enum class NodeStage : std::uint8_t { Joining, Joined, Removed };

struct NodeRecord {
  std::string name{};
  NodeStage stage = NodeStage::Joined;
};

enum class InstanceStage : std::uint8_t { Incoming, Current, Outgoing };

struct InstanceRecord {
  std::string name{};
  InstanceId id{};
  InstanceStage stage = InstanceStage::Current;
  std::uint64_t document = 0;  ///< An index into Revision::documents.
  // Only objects have the remaining fields.
  InstanceId origin{};  ///< As in ObjectEntry, like `predecessor`.
  InstanceId predecessor{};
  std::vector<PrincipalId> founders{};  ///< The members that its log begins with.
  PrincipalSet learners{};              ///< Likewise.
  PrincipalSet members{};               ///< As last applied from a file.
  PrincipalSet extra_hosts{};           ///< Standbys for the duration of a change.

  InstanceId first_id() const { return origin == InstanceId{} ? id : origin; }
};

enum class StepKind : std::uint8_t {
  Adopt,  ///< It takes effect on each node as soon as the node runs the revision.
  AddMember,
  Handover,  ///< To `instance`.
  Retire,    ///< Deletes the source of a handover, once it has answered its last calls.
  RemoveMember,
  Delete,
  RemoveNodes,
  Upgrade,  ///< One node changes to the code of the last document.
  Restore,  ///< One node gives `instance` the state that it has saved for `parley recover`.
  Hold,     ///< Calls to a DApp wait until the Resume, and `nodes` let its procedures end.
  Review,   ///< `nodes` evaluate the new invariants of `instance` on its state.
  Resume,   ///< Calls go on, and a DApp changes to its definition in the last document.
};

struct PlanStep {
  StepKind kind = StepKind::Adopt;
  std::string text{};
  InstanceId instance{};
  PrincipalSet nodes{};
};

/// The random ids of docs/operating/histories.md, by instance.
using HistoryIds = std::map<InstanceId, std::uint64_t>;

/// What keeps a change from losing data (docs/concepts/handover.md).
struct Safeguards {
  /// Successors to which no source may be released yet. The registry alone can cancel these.
  std::vector<InstanceId> withheld{};
  /// By source: the last successor that the registry has cancelled, perhaps without its knowledge.
  std::map<InstanceId, InstanceId> cancelled{};
  /// Former sources whose logs stay on disk for salvage, with the names of their objects.
  std::map<InstanceId, std::string> kept{};
};

/// What nodes need beside the file to take its settings (node_settings.h).
struct AppliedSettings {
  /// For each setting that an apply has changed, the number of the latest such revision.
  std::map<std::string, std::uint64_t> changed_in{};
  std::string password_verifier{};  ///< Empty: each node reads its own password file.
  std::uint64_t time_ms = 0;        ///< When the file was applied,
  std::string user{};               ///< and by whom.
};

/// The code that nodes adopt one at a time, without a handover.
struct CodeRollout {
  /// The nodes that have not adopted it yet, each with the document whose code it runs.
  std::map<PrincipalId, std::uint64_t> behind{};
  std::vector<InstanceId> instances{};
  std::vector<std::string> plugins{};  ///< By plugin_key.
};

/// Each `parley recover` begins a generation. Nodes of different ones exchange no statements.
struct Generation {
  std::uint64_t number = 0;  ///< 0: the command has never run.
  std::uint64_t id = 0;      ///< Random, because both sides of a partition may be recovered.
  friend bool operator==(const Generation&, const Generation&) = default;
};

/// What the latest `parley recover` has left (apps/control/recover/README.md).
struct ForcedRecovery {
  Generation generation{};
  InstanceId first_instance{};  ///< The instances before it belong to earlier generations.
  /// By InstanceRecord::first_id: the nodes that become members again once they run.
  std::map<InstanceId, PrincipalSet> returning{};
};

struct Revision {
  std::uint64_t number = 0;           ///< 0: the deployment file, before the first apply.
  std::uint64_t version = 0;          ///< Counts the decisions of the registry.
  std::uint64_t origin_digest = 0;    ///< Identifies the instances of revision 0 in a handshake.
  std::vector<Document> documents{};  ///< The applied one is last.
  std::vector<NodeRecord> nodes{};    ///< By PrincipalId.
  std::vector<InstanceRecord> instances{};
  std::vector<InstanceId> deleted{};
  InstanceId reserved_through{};  ///< Directories may hold unlisted instances up to this number.
  PrincipalSet voters{};          ///< They decide on the next version.
  PrincipalSet excused{};         ///< The change does not wait for these nodes.
  std::vector<PlanStep> steps{};
  std::uint64_t steps_done = 0;
  bool is_cancelling = false;
  std::string failure{};  ///< Why the remaining steps were abandoned.
  /// Of the objects, and of the earliest deleted ones. Nullopt until all nodes can decode it.
  std::optional<HistoryIds> histories{};
  std::optional<Safeguards> safeguards{};    ///< Only together with `histories`.
  std::optional<AppliedSettings> applied{};  ///< Likewise.
  std::optional<CodeRollout> rollout{};      ///< Likewise.
  std::optional<ForcedRecovery> recovery{};  ///< Likewise.

  /// Whether it is revision 0, on which the cluster has not decided. Each node has its own, and no
  /// message and no file `revision` carries it.
  bool is_first() const { return number == 0; }
  /// Null unless a change is in progress.
  const PlanStep* step() const {
    return failure.empty() && steps_done < steps.size() ? &steps[steps_done] : nullptr;
  }
  /// The current step, and those behind it that end together with it.
  std::span<const PlanStep> joint_steps() const;
  bool has_step(StepKind kind) const;
  /// The DApps whose calls wait under this version.
  std::vector<InstanceId> held_dapps() const;
  Generation generation() const { return recovery ? recovery->generation : Generation{}; }
  bool is_restoring() const { return step() != nullptr && step()->kind == StepKind::Restore; }
  /// The nodes that a recovery has yet to make members of the object again.
  PrincipalSet returning_to(InstanceId object) const;
  /// Whether the current step is a handover whose release the registry has not authorized.
  bool withholds_release() const;
  /// Whether the registry can abandon the change in progress without an answer from any object.
  bool is_abandonable() const;
  /// The document whose code a process with these nodes runs. Nullopt: the last one.
  std::optional<std::uint64_t> earlier_code(const PrincipalSet& process) const;
  /// Whether its documents differ in their code.
  bool changes_code() const;

  const InstanceRecord* instance(InstanceId id) const;
  InstanceRecord* instance(InstanceId id);
  const InstanceRecord* current(std::string_view name) const;
  /// Null if no node of that name is present.
  std::optional<PrincipalId> node(std::string_view name) const;
  PrincipalSet nodes_in(NodeStage stage) const;
  PrincipalSet present() const {
    return nodes_in(NodeStage::Joining) | nodes_in(NodeStage::Joined);
  }
  /// The nodes that must be able to decode a field before the revision may have it.
  PrincipalSet readers() const {
    return nodes_in(NodeStage::Joined) - (version == 1 ? excused : PrincipalSet{});
  }
  /// The nodes that the change in progress removes.
  PrincipalSet leaving() const;
  /// By number. That of a removed node has a suffix, because its name may be used again.
  std::vector<std::string> principal_names() const;
  /// "r1, r2".
  std::string names_of(const PrincipalSet& set) const;
  void erase(InstanceId id);
};

using SharedRevision = std::shared_ptr<const Revision>;

/// Revision 0 with this document. It lists no nodes or instances; first_revision adds those.
SharedRevision revision_zero(std::string content = {});

/// The next version, in which the current step is done. Precondition of both: there is a step.
Revision after_step(Revision revision);
/// The next version, without the remaining steps. A handover in progress must be withheld,
/// cancelled at its source, or of an object that is deleted next.
Revision after_failure(Revision revision, std::string reason);
/// The next version, in which the source may be released. Precondition: it `withholds_release`.
Revision after_authorization(Revision revision);

Bytes encode_revision(const Revision& revision);
/// Accepts any bytes. All numbers of nodes, documents and pending steps in the result are valid.
std::optional<Revision> decode_revision(ByteView bytes);

}  // namespace parley::revision
