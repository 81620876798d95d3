// SPDX-License-Identifier: Apache-2.0
//
// The replica's side of a Byzantine backend (docs/protocols/mommie-objects.md). The role orders
// the calls of clients and passes them to `execute`. This runner holds the object, executes each
// call at most once, keeps checkpoints and transfers states. It takes no calls of its own.
#pragma once

#include <map>
#include <set>

#include "apps/assembly/runners/call_results.h"
#include "apps/assembly/runners/event_publisher.h"
#include "apps/assembly/runners/held_results.h"
#include "apps/assembly/runners/planned_view_change.h"
#include "apps/assembly/runners/repeat_limiter.h"
#include "apps/assembly/runners/replica_runner.h"
#include "core/api/managed_object.h"

namespace parley {

class ByzantineReplica final : public ReplicaRunner, public ObservableBackend {
 public:
  /// `snapshot_after` as RoleSpec's.
  ByzantineReplica(std::unique_ptr<Role> role, const BackendSpec& spec,
                   std::uint64_t snapshot_after = RoleSpec{}.snapshot_after);
  ByzantineReplica(const ByzantineReplica& other);

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<ByzantineReplica>(*this);
  }
  ReplicaStatus replica_status() const override;
  bool awaits_transfer(const LeadershipTransfer& transfer) const override;
  /// A gateway that has read the events up to this position has all of this replica's.
  std::uint64_t events_position() const { return events_.end(); }
  const Object* committed_state() const override { return &*state_.object; }

 private:
  /// The ids of one client's calls that must not be executed again.
  struct ExecutedIds {
    std::uint64_t below = 0;
    std::set<std::uint64_t> above{};
    /// Records the id. Returns false if it was recorded before.
    bool add(std::uint64_t id);
  };
  /// What is replicated besides the object.
  struct Head {
    std::uint64_t slots = 0;    ///< The slots below are executed.
    std::uint64_t methods = 0;  ///< Applied so far.
    std::map<PrincipalId, ExecutedIds> clients{};

    Bytes encode() const;
    static std::optional<Head> decode(ByteView bytes);
  };
  struct State {
    OwnObject object;
    Head head{};
    bool in_slot = false;  ///< Some calls of the next slot are executed.
    TransferMarks marks{};
    std::uint64_t view = 0;
    std::optional<PrincipalId> leader{};
  };

  /// Connects the role's machine to this runner.
  class Executor final : public Component {
   public:
    explicit Executor(ByzantineReplica& replica) : replica_(replica) {}
    Bytes call(std::string_view function, ByteView arguments) override;
    void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*in*/) override {}
    Bytes snapshot() const override;
    bool restore(ByteView snapshot) override;

   private:
    ByzantineReplica& replica_;
  };

  struct Ports {
    std::optional<PortId> clock;
    std::optional<PortId> executed;
    std::optional<PortId> checkpoint;
    std::optional<PortId> view;
  };
  struct OrderedCall {
    std::uint64_t slot = 0;
    PrincipalId client{};
    std::uint64_t id = 0;
    std::uint64_t time = 0;
  };

  void on_submit(const Submit& submit, Effects& effects);
  bool hear(const Output& output, Effects& effects) override;
  bool hear_progress(const Output& output);
  Bytes execute(ByteView arguments);
  void apply(const OrderedCall& call, ByteView method, Writer& results);
  Bytes apply_and_publish(ByteView method);
  Bytes with_position(const OrderedCall& call, ByteView results);
  bool serves_whole_store() const;
  bool take_poll(const Input& input, Effects& effects);

  const Object& replica_state() const override { return *state_.object; }
  Bytes snapshot_head() const override;
  TransferMarks& transfer_marks() override { return state_.marks; }
  std::uint64_t slots_covered() const override { return state_.head.slots; }
  std::optional<transfer::KeptState> current_state() const override;
  bool install(transfer::FetchedState& state, Effects& effects) override;

  PrincipalId self_;
  PrincipalSet clients_;
  Ports ports_;
  State state_;
  HeldResults held_;
  feed::Publisher events_{};
  RepeatLimiter repeats_{};
  PlannedViewChange view_change_{};
  Executor executor_{*this};
  std::uint64_t slots_since_start_ = 0;  ///< For readiness; neither replayed nor fetched.

  // Of the present step.
  std::size_t effects_seen_ = 0;
  Effects from_execute_{};
};

}  // namespace parley
