// SPDX-License-Identifier: Apache-2.0
//
// A RoleRunner that keeps a replica of the object. If the role declares `behind` and `restored`,
// the runner fetches states for it and serves states to its peers. Crash-tolerant and Byzantine
// backends differ only in how many replicas must attest a state.
#pragma once

#include "apps/assembly/runners/role_runner.h"
#include "apps/assembly/runners/state_fetcher.h"
#include "apps/assembly/runners/state_source.h"
#include "apps/assembly/runners/stepped_snapshot.h"
#include "plugins/kit/backend/leadership_transfer.h"

namespace parley {

class ReplicaRunner : public RoleRunner, public TransferringBackend {
 protected:
  /// What a replica must remember of a transfer across a restart. The subclass stores it in its
  /// component's snapshot.
  struct TransferMarks {
    std::uint64_t wanted = 0;     ///< The greatest slot of a `behind`.
    std::uint64_t installed = 0;  ///< The slot of the last state that was installed.

    void write(Writer& out) const {
      out.varint(wanted);
      out.varint(installed);
    }
    static TransferMarks read(Reader& in) { return {in.varint(), in.varint()}; }
  };

  /// `attestations`: how many other members must attest a state.
  ReplicaRunner(std::unique_ptr<Consensus> consensus, const BackendSpec& spec,
                std::size_t attestations);

  /// Whether all members know the records and messages that came after release 0.3.0.
  bool are_members_current() const;
  /// The cluster version of the replica, which selects the runner's rules. 0 if it has none.
  virtual std::uint32_t rules_version() const;
  /// Runs the role from `log`, which is that of `start` without the parts of snapshots.
  void start_role(const Start& start, const Recovered& log, Effects& effects);
  /// Returns false if the input is not about snapshots.
  bool step_snapshots(const Input& input, Effects& effects);
  void encode_snapshots(StateWriter& out) const;

  bool transfers_state() const { return behind_ && restored_; }
  /// Returns false if the input is not for state transfer.
  bool step_transfer(const Input& input, Effects& effects);
  /// Returns false if the output is not `behind`.
  bool hear_behind(const Output& output);
  /// Whether the role has output `behind` in this step, for a slot that the state covers.
  bool is_behind_own_state() const { return heard_behind_ && covers_behind_; }
  /// Stores the replica's state, and lets the role continue after it.
  void restore_role(Effects& effects);
  /// Fetches states and writes snapshots as the role needs it. To be called after the role has run.
  void follow_role(bool has_started, Effects& effects);
  /// Whether the store has yet to get the state that the replica has installed.
  bool is_storing_state() const { return snapshots_.is_storing_state(); }
  /// The nodes that may serve and fetch states.
  void set_transfer_peers(const PrincipalSet& peers);
  void keep_checkpoint(transfer::KeptState state) { source_.keep(std::move(state)); }
  void encode_transfer(StateWriter& out) const;

  virtual const Object& replica_state() const = 0;
  /// What precedes the object in the snapshot of the role's component.
  virtual Bytes snapshot_head() const = 0;
  virtual TransferMarks& transfer_marks() = 0;
  /// The state covers the slots below this one.
  virtual std::uint64_t slots_covered() const = 0;
  virtual std::optional<transfer::KeptState> current_state() const = 0;
  virtual bool takes_state() const { return true; }
  /// Whether no snapshot may need a whole copy of the state.
  virtual bool writes_only_parts() const { return false; }
  /// Replaces the replica's state. Returns false, and changes nothing, if it is malformed.
  virtual bool install(transfer::FetchedState& state, Effects& effects) = 0;

 private:
  void write_snapshot_parts(Effects& effects);
  void on_fetched(transfer::FetchedState& state, Effects& effects);
  void announce_restored(Effects& effects);
  void offer_restored(Effects& effects);

  std::optional<PortId> behind_;
  std::optional<PortId> restored_;
  transfer::StateSource source_;
  transfer::StateFetcher fetcher_;
  SteppedSnapshot snapshots_{};
  bool writes_in_background_ = false;
  std::uint32_t offers_left_ = 0;  ///< Of `restored`.
  bool heard_behind_ = false;      ///< In this step.
  bool covers_behind_ = false;     ///< The state covered its slot then.
};

}  // namespace parley
