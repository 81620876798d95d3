// SPDX-License-Identifier: Apache-2.0
//
// One node, pure: the machine instances that a principal hosts, and between them
// and the network authentication, dissemination and local wiring. One NodeInput
// in, one NodeOutput out. Driven by the host in production, by the lab's world
// in simulation, by a recorded trace in replay; they differ in nothing else.
//
// The driver makes `persists` durable before it performs anything else of the
// same output, or of a later one. Only background writes (WriteMode) hold nothing back. For each
// that is Reported, the driver fires timer_durable of its instance once it is durable.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/api/authenticator.h"
#include "core/api/disseminator.h"
#include "core/api/machine.h"
#include "core/api/store.h"
#include "core/kernel/frame.h"
#include "core/kernel/tables.h"

namespace parley {

class Keys;
class RecoveryGuard;
class Sealer;
class SignatureCache;

/// How much of what a node has written may be missing from its stores. Ordered by severity.
enum class DataLoss : std::uint8_t {
  None,
  LastAppend,  ///< A torn tail was dropped. It may have been acknowledged.
  Unbounded,   ///< A store was damaged, emptied or rolled back.
};

/// Whether a node takes part in an instance.
enum class Participation : std::uint8_t {
  Voting,
  Unconfirmed,  ///< It waits for peers to confirm that its stores are current.
  Recovering,   ///< It lost data, and restores it from its peers.
  Refused,      ///< It lost data that it cannot restore, and must stop.
};

/// A Request to this port takes its instance out of service on this node until the next start, as
/// if only the instance had crashed. The value is the reason as text. The kernel itself replies.
inline constexpr PortId port_suspend{0xFE40};

/// When nodes without data may begin a new history of an object (docs/operating/histories.md).
enum class Founding : std::uint8_t {
  ByMajority,  ///< A majority of all hosts has answered, and none of them knows of a history.
  Forced,      ///< A majority of the initial members is enough.
  Forbidden,
  ByAll,  ///< As ByMajority, but every host must have answered.
};

/// The first input, once: what the stores recovered, per instance; instances
/// that are missing start empty.
struct Boot {
  std::map<InstanceId, Recovered> recovered;
  /// What the driver found when it opened the stores. Without it the node trusts its stores and
  /// does not compare them with what its peers remember.
  std::optional<DataLoss> loss{};
  /// Only to replay an old trace (settings.h): digests replace only the plain fields of unsigned
  /// statements, a publication that ends in its first step goes to its first stage, and an
  /// auditor does not pass on a statement that another auditor showed it first.
  bool legacy_dissemination = false;
  bool background_writes = false;  ///< The driver supports them. For Start.
  /// Instances that start suspended, with the reasons. Their machines do not see their records.
  std::map<InstanceId, std::string> suspended{};
  /// Without it the node neither identifies nor compares histories, like release 0.2.0.
  std::optional<Founding> founding{};
  bool uses_router = true;  ///< False only to replay a trace from before router.h.
  /// A torn append counts as a crash once the peers have had time to answer. False only to replay a
  /// trace of release 0.4.0 or earlier, in which it stayed a possible loss.
  bool dismisses_torn_appends = true;
};

/// A frame whose evidence was checked with Node::inspect and convinced this node.
struct Arrived {
  PrincipalId from;  ///< The link it came over.
  FrameView frame;   ///< Valid during the step.
};

/// A frame that inspect or its check refused: counted as a note, otherwise nothing.
struct Dropped {
  PrincipalId from;
  const NoteDeclaration* reason;  ///< One of kernel_notes::all.
};

/// A request from outside to one instance; answered by NodeOutput::replies.
struct Request {
  InstanceId instance;
  RequestId request;
  PortId port;
  ByteView value;
};

/// Whose timer: a machine's own, or the kernel's for one publication or one bundle.
struct TimerKey {
  enum class Owner : std::uint8_t { Machine, Publication, Bundle };
  InstanceId instance{};
  Owner owner = Owner::Machine;
  std::uint64_t timer = 0;
  friend auto operator<=>(const TimerKey&, const TimerKey&) = default;
};

struct NodeTimerFired {
  TimerKey key;
};

/// The link's hello showed a new incarnation: the peer forgot what it knew.
struct PeerRestarted {
  PrincipalId peer;
};

struct NodeMembershipChanged {
  InstanceId instance;
  SharedMembership membership;
};

/// The node continues under another version of its deployment. It starts the instances that it
/// now hosts. One that it no longer hosts drops its state and stays suspended, so that late inputs
/// are harmless. All other machines keep running.
/// Precondition: the new version differs only as apps/assembly/reload_rules.h permits.
struct Reload {
  SharedBytes settings;  ///< encode_settings of the new deployment. A trace records these.
  std::shared_ptr<const Tables> tables{};  ///< Null in an input that was decoded from a trace.
  std::shared_ptr<const Keys> keys{};      ///< For `tables`.
  /// As in Boot, for the instances that start. A running program that is listed starts again.
  std::map<InstanceId, Recovered> recovered{};
};

using NodeInput = std::variant<Boot, Arrived, Dropped, Request, NodeTimerFired, PeerRestarted,
                               NodeMembershipChanged, Reload>;

struct NodeOutput {
  struct Outgoing {
    PrincipalId to;
    Frame frame;
  };
  struct TimerChange {
    TimerKey key;
    bool set = false;  ///< False: cancel.
    Duration min{};
    Duration max{};
    LeaseTag lease{};
  };
  struct Replied {
    InstanceId instance;
    RequestId request;
    SharedBytes value;
  };
  struct Decided {
    InstanceId instance;
    std::uint64_t position;
    SharedBytes value;
    SharedBytes partition{};
  };
  struct Told {
    InstanceId instance;
    PortId port;
    SharedBytes value;
  };
  struct Noted {
    InstanceId instance;  ///< 0: the kernel itself.
    Note note;
  };

  std::vector<StoreChange> persists;
  std::vector<Outgoing> sends;
  std::vector<TimerChange> timers;
  std::vector<Replied> replies;
  std::vector<Decided> decides;
  std::vector<Told> outputs;  ///< Of programs, for their components and whoever watches.
  std::vector<Noted> notes;

  void clear();
  bool empty() const;
  /// Whether one of `persists` is WriteMode::Blocking.
  bool blocks() const;
};

/// Answers Draws: uniform in [0, bound). The driver's entropy, the world's
/// generator, the trace, or an explorer's next branch.
class Chooser {
 public:
  virtual ~Chooser() = default;
  virtual std::uint64_t choose(InstanceId instance, std::uint64_t bound) = 0;
};

/// A node's keys, one ring per mechanism. Owned by the driver; outlives the node.
class Keys {
 public:
  virtual ~Keys() = default;
  virtual const KeyRing& ring(std::uint8_t mechanism) const = 0;

  struct OtherEpoch {
    std::uint64_t epoch;
    std::uint8_t mechanism;
    const KeyRing* ring;
  };
  /// The keys that the node accepts during a key rotation, but does not seal with.
  virtual std::vector<OtherEpoch> other_epochs() const { return {}; }
  /// The signatures that were verified with these keys. Null: each is verified every time.
  virtual SignatureCache* signature_cache() const { return nullptr; }
};

/// Why a frame is not even worth checking.
struct Refusal {
  const NoteDeclaration* reason;  ///< One of kernel_notes::all; for Dropped.
  std::string message;            ///< What was expected and found.
};

/// What must be computed to believe a frame: pure, for any thread.
struct CheckJob {
  const Sealer* sealer;  ///< To run the job after a Reload, hold on to Node::sealer.
  const AuthenticationRoute* route;
  FrameView frame;
  bool relayed;  ///< It did not come over the link from its issuer.
  bool costly;
  const Tables* tables = nullptr;  ///< Those of `sealer`, for the frame's certificates.
  PrincipalId self{};

  /// Whether the evidence convinces. Without certificates, it allocates only inside `scratch`.
  bool run(Bytes& scratch) const;
};

/// As Node::inspect, on any thread. With `to_relay`, the node need not be a verifier.
std::variant<CheckJob, Refusal> inspect_frame(const Tables& tables, const Sealer& sealer,
                                              PrincipalId self, PrincipalId from, ByteView bytes,
                                              bool to_relay = false);

class Node {
 public:
  /// `tables`, `keys` and `chooser` outlive the node.
  Node(const Tables& tables, PrincipalId self, const Keys& keys, Chooser& chooser);
  ~Node();
  Node(Node&&) noexcept;

  /// Decodes a received frame and finds who could check it. Does not change the
  /// node. `from` is the claimed other end of the link.
  std::variant<CheckJob, Refusal> inspect(PrincipalId from, ByteView frame) const;

  /// Effect: moves the node; `out` is overwritten with what is to be done.
  void step(const NodeInput& input, NodeOutput& out);

  PrincipalId self() const;
  /// Those of the latest Reload, or of the constructor.
  const Tables& tables() const;
  const std::shared_ptr<const Sealer>& sealer() const;
  /// The machine of an instance, for checkers; null when not hosted here.
  const Machine* machine(InstanceId instance) const;
  /// The application side of a program; null when it has none, or is not hosted here.
  Component* component(InstanceId instance) const;
  /// Who takes part in it, as far as this node knows; null when not hosted here.
  SharedMembership membership(InstanceId instance) const;
  Participation participation(InstanceId instance) const;
  /// Why the instance is suspended, or null. Its machine remains, but its state must not be served.
  const std::string* suspension(InstanceId instance) const;
  /// Null on a node that trusts its stores (Boot::loss), or hosts no object.
  const RecoveryGuard* recovery_guard() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley
