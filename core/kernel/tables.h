// SPDX-License-Identifier: Apache-2.0
//
// What every node of a deployment looks up and none changes: routes, mechanisms,
// instances. Built once from deployment and catalogue and shared by all nodes of
// a process, which is what lets a million simulated ones fit into memory.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/api/hash.h"
#include "core/api/preparing_object.h"
#include "core/base/plugin_watch.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"
#include "core/kernel/frame.h"

namespace parley {

inline constexpr std::size_t mechanisms_count_max = 255;

/// A statement type without a name, which only rules for a whole instance cover.
inline constexpr StatementType type_unnamed = type_acknowledgement;

/// One (authenticator, configuration) that some rule names.
struct Mechanism {
  std::string name;
  const AuthenticatorFactory* factory;
  Config config;
  std::uint64_t guarantees;  ///< parley_guarantee bits.

  bool convinces_auditors() const {
    return (guarantees & PARLEY_GUARANTEE_CONVINCES_AUDITORS) != 0;
  }
  bool interactive() const { return (guarantees & PARLEY_GUARANTEE_INTERACTIVE) != 0; }
  bool needs_private_link() const {
    return (guarantees & PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK) != 0;
  }
};

/// The Machine part of mechanism number `index` is an instance of every node.
inline constexpr std::uint16_t mechanism_instance_first = 0xFF00;
constexpr InstanceId mechanism_instance(std::uint8_t index) {
  return InstanceId{static_cast<std::uint16_t>(mechanism_instance_first + index)};
}
constexpr bool is_mechanism_instance(InstanceId id) {
  return id.value >= mechanism_instance_first;
}

/// How statements of one (issuer, verifier, instance) are sealed and accepted.
struct AuthenticationRoute {
  std::uint8_t seals = 0;               ///< Index into Tables::mechanisms.
  std::vector<std::uint8_t> accepts{};  ///< Indices, the sealing one first.
  FileLine line{};
};

struct StageRoute {
  const DisseminatorFactory* factory;
  Config config;
  Duration escalate_after;
  bool relays = false;                  ///< PARLEY_GUARANTEE_RELAYS.
  std::optional<PrincipalId> target{};  ///< This and the next two are as in DisseminationStage.
  std::string target_name{};
  Duration gather_wait{};
  std::shared_ptr<const DisseminatorFactory> owned_factory{};  ///< Of a `collect`.
};

struct DisseminationRoute {
  std::vector<StageRoute> stages{};
  std::size_t nested_below = always_nested;
  FileLine line{};
  std::optional<BatchLimits> batch{};
  bool compress = false;
  PrincipalSet issuers{};  ///< Those whose statements its rule covers.

  /// Whether statements travel in bundles (bundle.h) even when they are not relayed.
  bool bundles() const { return batch || compress; }
};

/// A compression algorithm. Both functions are deterministic, and any thread may call them.
struct Compression {
  Bytes (*compress)(ByteView bytes) = nullptr;
  /// Total. Nullopt: the input is malformed, or does not expand to exactly `size` bytes.
  std::optional<Bytes> (*expand)(ByteView compressed, std::size_t size) = nullptr;
};

/// A FeedEntry as ports. They depend on the roles that a node plays in both programs.
struct Feed {
  PrincipalSet nodes;
  PortId output;
  InstanceId to;
  PortId input;
};

/// What a node does about an instance when its stores have lost data.
enum class OnDataLoss : std::uint8_t {
  Refuse,   ///< It stops: the instance cannot continue safely.
  Recover,  ///< The backend restores its state from its peers (core/api/recovery.h).
  Rejoin,   ///< Nothing depends on what it wrote: a component joins its hierarchy as a candidate.
};

/// The recovery guard (core/kernel/recovery) has a log and statements like an instance.
inline constexpr InstanceId guard_instance{0xFEFF};

/// How a node makes one of its machine instances.
struct InstanceRoute {
  InstanceId id;
  std::string name;
  SharedMembership membership;
  PrincipalSet hosts;  ///< Nodes that run it: members, learners, and those that stand by.
  /// `component` outlives the machine; null where there is none.
  std::function<std::unique_ptr<Machine>(PrincipalId self, Component* component)> create;
  PluginUse store;  ///< Without a name: it writes nothing.
  std::vector<Wire> wires{};
  std::shared_ptr<const ProgramLayout> layout{};  ///< Null: its statements are opaque.
  /// Of programs only. Principals that play several roles have one entry for all of these.
  std::vector<RoleMembers> roles{};
  std::function<std::unique_ptr<Component>(PrincipalId self)> create_component{};
  std::vector<Feed> feeds{};
  OnDataLoss on_data_loss = OnDataLoss::Refuse;
  bool streams_recovery = false;  ///< PARLEY_GUARANTEE_STREAMS_RECOVERY.
  /// The names of such combined entries of `roles`.
  std::vector<std::shared_ptr<const std::string>> role_names{};
  std::uint64_t code = 0;  ///< Identifies all that a program's machine and component are made from.

  /// The role that the principal plays; null: none.
  const RoleMembers* role_of(PrincipalId principal) const;
  /// Calls `give(instance, input)` for each input that the output is on that node.
  template <class Give>
  void feed(PrincipalId node, PortId output, Give&& give) const {
    for (const Feed& feed : feeds) {
      if (feed.output == output && feed.nodes.contains(node)) give(feed.to, feed.input);
    }
  }
};

class HistoryCheck;
class Router;
class RouterOutlet;
enum class Founding : std::uint8_t;

struct Tables {
  Deployment deployment;
  const Catalogue* catalogue = nullptr;
  HashFunction hash = nullptr;
  ProcessorClock clock = nullptr;     ///< Given to each PreparingObject. Only production has one.
  PluginObserver observer = nullptr;  ///< Likewise.
  Compression compression{};
  /// For the recovery guard of a node that boots with Boot::founding.
  std::unique_ptr<HistoryCheck> (*make_history_check)(const Tables& tables, PrincipalId self,
                                                      Founding founding) = nullptr;
  std::unique_ptr<Router> (*make_router)(const Tables&, PrincipalId, RouterOutlet&) = nullptr;
  SealDomain seal_domain{"", 0};
  std::vector<Mechanism> mechanisms;
  std::vector<InstanceRoute> instances;                ///< Sorted by id.
  std::vector<std::shared_ptr<const Object>> objects;  ///< By position in Deployment::objects.
  /// How each DApp's procedures are written, by position in Deployment::dapps.
  std::vector<std::shared_ptr<const CallSyntax>> dapps{};

  const InstanceRoute* instance(InstanceId id) const;
  const InstanceRoute* instance(std::string_view name) const;
  /// Null if the instance is not an object.
  const Object* initial_state(InstanceId id) const;
  /// The catalogue with the object's type and backend.
  const Catalogue& plugins_of(const ObjectEntry& object) const {
    return object.plugins == nullptr ? *catalogue : *object.plugins;
  }
  /// The parley_guarantee bits of the object's backend.
  std::uint64_t backend_guarantees(const ObjectEntry& object) const;
  /// What other programs give the instance.
  std::vector<Feed> feeds_into(InstanceId id) const;
  /// First matching rule; null when no rule covers the pair.
  const AuthenticationRoute* authentication(PrincipalId issuer, PrincipalId verifier,
                                            InstanceId instance, bool auditable,
                                            StatementType type = type_unnamed) const;
  /// Whether every mechanism that the route accepts does. False for null.
  bool convinces_auditors(const AuthenticationRoute* route) const;
  /// First rule that covers the issuer and all verifiers; none: no stage, so
  /// unicast to all at once.
  const DisseminationRoute& dissemination(PrincipalId issuer, InstanceId instance,
                                          const PrincipalSet& verifiers,
                                          StatementType type = type_unnamed) const;
  /// Whether some rule has statements go without the records that they refer to.
  bool has_digests() const;
  /// Whether some rule batches or compresses.
  bool has_bundles() const;

  struct CoveredAuthentication {
    RuleScope scope;
    bool auditable;
    AuthenticationRoute route;
  };
  struct CoveredDissemination {
    RuleScope scope;
    DisseminationRoute route;
  };
  std::vector<CoveredAuthentication> authentication_rules;
  std::vector<CoveredDissemination> dissemination_rules;
  DisseminationRoute unicast_to_all;
};

}  // namespace parley
