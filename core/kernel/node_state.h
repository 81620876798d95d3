// SPDX-License-Identifier: Apache-2.0
//
// The inside of Node: hosted instances, the effects of a step turned into
// output. For node.cc and node_effects.cc only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "core/kernel/bundle.h"
#include "core/kernel/confirmations.h"
#include "core/kernel/dissemination.h"
#include "core/kernel/local_request.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/node.h"
#include "core/kernel/references.h"
#include "core/kernel/replay_window.h"
#include "core/kernel/router.h"
#include "core/kernel/sealer.h"
#include "core/kernel/witness.h"

namespace parley {

/// Stands for the recovery guard in the ids of its requests. Its own number would set the bit by
/// which the object engine knows its requests.
inline constexpr InstanceId guard_asker{0x7FFF};

struct Node::State final : RouterOutlet {
  State(const Tables& deployment_tables, PrincipalId principal, const Keys& keys,
        Chooser& draw_chooser);

  struct Hosted {
    InstanceId id;
    const InstanceRoute* route;            ///< Null for the Machine part of a mechanism.
    std::shared_ptr<const Sealer> origin;  ///< Owns the tables that the machine refers to.
    std::unique_ptr<Component> component;  ///< Null: it has none.
    std::unique_ptr<Machine> machine;
    SharedMembership membership;
    std::vector<PublicationId> finished{};  ///< Durable ones ended since its last record.
    bool guarded = false;                   ///< By the recovery guard.
    std::optional<std::string> suspension{};
    const InstanceRoute* first_route = route;  ///< In the tables of `origin`.
    bool stopped = false;
    std::uint64_t generation = 0;  ///< Counts its upgrades. Earlier machines' timers are ignored.
  };

  // Inputs.
  void boot(const Boot& boot);
  void resume(const std::vector<PublicationKey>& resumed);
  void add_instance(const InstanceRoute& route);
  void stop(Hosted& hosted);
  void start(Hosted& hosted, const Boot& boot, std::vector<PublicationKey>& resumed);
  /// `unpacked`: the bytes of the frame, if it came inside another one.
  void arrived(const Arrived& arrived, const SharedBytes& unpacked = {});
  void request(const Request& request);
  void timer_fired(const NodeTimerFired& fired);
  void peer_restarted(const PeerRestarted& restarted);
  void membership_changed(const NodeMembershipChanged& change);
  void reload(const Reload& reload);  // node_reload.cc

  /// Steps the machine, and then whatever its Local effects reach.
  void drive(Hosted& first, const Input& input);
  void drain_locals();
  void step_machine(Hosted& hosted, const Input& input);
  void answer_draws(Hosted& hosted, std::size_t first);

  // Effects.
  void perform(Hosted& hosted, std::vector<Effect>& effects);
  void persist(Hosted& hosted, Persist& persist, bool last_append);
  LogHead take_head(Hosted& hosted);
  /// `once`: the same step ends the publication.
  void publish(Hosted& hosted, Publish& publish, bool once, Duration delay);
  void progress(PublicationKey key);
  void send(Hosted& hosted, Send& send);
  void reply(Hosted& hosted, Reply& reply);
  void local(Hosted& hosted, Local& local);

  // Dissemination.
  void begin(PublicationKey key);
  void finish(PublicationKey key);
  void spread(PublicationKey key, const Spread& spread);
  void send_publication(Publication& publication, const PrincipalSet& targets);
  /// `whole`: with all the records that it refers to.
  void send_sealed(const Publication& publication, const SealedBody& sealed, PrincipalId to,
                   bool whole = false);
  /// Nullopt while a mechanism's Machine part is working on it.
  std::optional<SharedBytes> seal_for(const SealedBody& sealed, PrincipalId to) const;
  /// Whether the publication waits for evidence from a mechanism's Machine part.
  bool is_sealing(const Publication& publication) const;
  bool seal_publication(PublicationKey key, Publication& publication);
  void acknowledge(const FrameView& frame, ByteView record);
  void take_acknowledgement(const FrameView& frame);

  // References and audits (node_statements.cc).
  SealedBody body_of(const Statement& statement, FrameHeader header) const;
  void take_abridged(const Arrived& arrived);
  void remember(const InstanceRoute* route, StatementType type, ByteView record);
  void demand(const FrameView& frame);
  void take_demand(const FrameView& frame);
  void audit(const InstanceRoute* route, const Arrived& arrived);
  void show_next(const InstanceRoute& route, const FrameView& frame);

  // Batches and compression (node_bundles.cc).
  /// A receiver drops a whole bundle for one bad item. So what other nodes issued never shares a
  /// bundle with this node's statements, and a retransmission shares one with nothing.
  enum class Lane : std::uint8_t { Own, Forwarded, Alone };
  struct BatchKey {
    InstanceId instance;
    PrincipalId to;
    const DisseminationRoute* rule;
    Lane lane = Lane::Own;
    const AuthenticationRoute* authentication = nullptr;
    friend auto operator<=>(const BatchKey&, const BatchKey&) = default;
  };
  struct Batch {
    StatementType type{};     ///< Selects the authentication rule.
    std::uint64_t timer = 0;  ///< 0: it is sent at the end of the step.
    std::size_t bytes = 0;
    std::vector<BundleItem> items{};
  };
  using Batches = std::map<BatchKey, Batch>;
  /// Whether a statement of the instance with so many bytes can be an item of a bundle.
  bool fits_bundle(InstanceId instance, std::size_t size) const;
  /// `type` is that of an item without seals, which the bundle's seal must authenticate.
  void post(BatchKey key, BundleItem item, StatementType type = type_unnamed);
  void send_batch(Batches::iterator found);
  /// Sends the batches that have no timer. Returns whether there were any.
  bool send_due_batches();
  std::uint64_t set_bundle_timer(InstanceId instance, Duration delay) override;
  void bundle_timer_fired(std::uint64_t timer);
  void take_bundle(const FrameView& bundle);

  // Relays (node_relays.cc).
  /// A statement in one relaying stage of its rule.
  struct Path {
    InstanceId instance;
    StatementType type;
    const DisseminationRoute& rule;
    const StageRoute& stage;
    const Disseminator& plugin;
    RelayedStatement statement;
  };
  /// Statements with one record, each with its next hops, that wait for more of their kind.
  struct Gathering {
    std::uint64_t timer = 0;
    std::size_t bytes = 0;
    std::vector<std::pair<BatchKey, BundleItem>> posts{};
    PrincipalSet issuers{};
  };
  using Gatherings = std::map<std::tuple<InstanceId, StatementType, std::uint64_t>, Gathering>;
  Path own_path(const Publication& publication, const StageRoute& stage,
                const PrincipalSet& issuers);
  /// All nodes on the paths of the publication's stages.
  PrincipalSet relays_of(const Publication& publication);
  /// Returns false if the statement must go directly, for lack of a path or of a seal.
  bool start_relay(Publication& publication);
  /// Returns false if the statement is a duplicate.
  bool relay(const BundleItem& item, const FrameView& frame, PrincipalId from);
  void forward(const Path& path, const BundleItem& item);
  void release(Gatherings::iterator found);
  void send_directly(InstanceId instance, const Send& send, bool bundled) override;
  PublicationId send_relayed(const Statement& statement, std::size_t stage) override;
  void submit(InstanceId instance, PortId port, SharedBytes value) override {
    locals.push_back({instance, RequestId{}, port, std::move(value)});
  }

  // Certificates (node_certificates.cc).
  struct AwaitedEvidence;
  /// Returns false while a mechanism's Machine part is working on one of this node's signatures.
  bool complete_certificates(PublicationKey key, Publication& publication);
  void endorsement_ready(PublicationKey key, const AwaitedEvidence& ready, ByteView seal);

  // Mechanisms that confirm evidence (node_exchange.cc).
  /// Returns true if the frame must not be delivered now.
  bool hold_for_confirmation(const Arrived& arrived);
  /// Returns false if the reply is not about a held frame.
  bool take_confirmation(const Reply& reply);
  void release_confirmed();
  void renew_machine_parts();
  Confirmations confirmations;
  const HeldFrame* released = nullptr;  ///< The confirmed frame that is being delivered.

  // The recovery guard (node_recovery.cc).
  const RecoveryGuard* recovery_guard() const override { return guard; }
  void add_guard(const Boot& boot);
  void wake_guard_if(bool wanted);
  /// Whether a statement of the instance may go to the peer or come from it.
  bool may_exchange(InstanceId instance, PrincipalId peer);
  /// Whether the instance takes no input yet.
  bool is_held(const Hosted& target) const;
  /// Steps the instances with the inputs that were held back, once the guard allows it.
  void release_held();

  // Sealing.
  void seal_and_send(const Statement& statement, PrincipalId to, FrameHeader header = {},
                     const DisseminationRoute* rule = nullptr, bool bundled = false);
  /// The rule for a statement, if some rule batches or compresses; else null.
  const DisseminationRoute* bundling_rule(PrincipalId issuer, InstanceId instance,
                                          const PrincipalSet& verifiers, StatementType type) const;
  void send_body(std::uint8_t mechanism, SharedBytes body, PrincipalId to);
  void ask_machine_part(std::uint8_t mechanism, SharedBytes body, PrincipalSet verifiers,
                        std::optional<PublicationKey> key);
  void evidence_ready(const Reply& reply);

  Hosted* hosted(InstanceId id);
  void note(const NoteDeclaration& declaration,
            std::initializer_list<std::uint64_t> values) override;

  const Tables* tables;  ///< After a Reload, `sealer` owns them.
  PluginObserver observer = tables->observer;
  PrincipalId self;
  Chooser& chooser;
  std::shared_ptr<const Sealer> sealer;
  /// Its authenticators made the Machine parts of the mechanisms, which outlive a Reload.
  std::shared_ptr<const Sealer> first_sealer = sealer;
  Dissemination dissemination;
  Referents referents;
  Witness witness;
  bool has_digests;  ///< As Tables::has_digests.
  bool has_bundles = tables->has_bundles();
  bool paces_bursts = false;  ///< Release 0.2.0 did not, and its traces lack Boot::uses_router.
  bool legacy_dissemination = false;  ///< As in Boot.
  std::vector<Hosted> instances;      ///< Sorted by id.

  bool uses_router = false;
  Boot later_boot;  ///< The settings of Boot, for the instances that a Reload starts.
  std::unique_ptr<Router> router;  ///< Null: no rule has a stage.
  Batches batches;
  Gatherings gatherings;
  std::size_t gathered_bytes = 0;
  std::uint64_t bundle_timers = 0;
  std::uint64_t serials = 0;
  std::map<std::pair<PrincipalId, std::uint64_t>, ReplayWindow> relayed;  ///< By issuer and stage.

  /// A Local effect on its way to its instance, or its answer on the way back,
  /// in the same batch.
  struct PendingLocal {
    InstanceId to;
    RequestId request;
    std::optional<PortId> port;  ///< None: an answer.
    SharedBytes value;
  };
  std::deque<PendingLocal> locals;

  RecoveryGuard* guard = nullptr;  ///< The machine of guard_instance; null: there is none.
  std::vector<PendingLocal> held_inputs;
  std::vector<TimerKey> held_timers;
  bool may_release = false;  ///< Only a step of the guard or a suspension ends a hold.
  void hold(PendingLocal input);

  /// A body whose evidence a mechanism's Machine part is still working on.
  struct AwaitedEvidence {
    std::uint8_t mechanism;
    SharedBytes body;
    PrincipalSet verifiers;
    std::optional<PublicationKey> key;  ///< None: a single send.
  };
  std::map<std::uint64_t, AwaitedEvidence> awaited;
  std::uint64_t next_awaited = 1;

  NodeOutput* out = nullptr;                      ///< Of the step that is running.
  std::vector<Effect> effects;                    ///< Scratch of the machine step that is running.
  std::vector<PublicationKey> step_publications;  ///< Durable ones of that step.
};

}  // namespace parley
