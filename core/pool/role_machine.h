// SPDX-License-Identifier: Apache-2.0
//
// The engine behind RoleEngine: a Machine that runs one role of a program. Statements become
// KNOWN, bindings of transitions are completed, and after each input everything that is
// enabled fires, until nothing is.
//
// A role's state is what its durable firings made of it. So these are written down, with all
// that their bodies were told, and recovery runs the bodies again. Statements are written as
// well, because whoever published them hears that they arrived and will not send them again.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "core/api/input.h"
#include "core/api/program.h"
#include "core/pool/agenda.h"
#include "core/pool/body.h"
#include "core/pool/endorsements.h"
#include "core/pool/fired_detail.h"
#include "core/pool/keyed_timers.h"
#include "core/pool/log_items.h"
#include "core/pool/obstacle.h"
#include "core/pool/recent_firings.h"

namespace parley {

/// A RoleEngine.
std::unique_ptr<Machine> run_role(RoleSpec spec);

class RoleMachine final : public Machine {
 public:
  explicit RoleMachine(RoleSpec spec);

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<RoleMachine>(*this); }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return role_->principal_named(name);
  }

  const Role& role() const { return *role_; }
  const RoleShape& shape() const { return tables_->shape; }
  /// How many records are KNOWN.
  std::size_t known_count() const { return known_.size(); }
  const Endorsements& endorsements() const { return endorsements_; }
  /// The serial number of the newest match, to which recent_firings refers.
  std::uint64_t matches_created() const { return known_.created(); }
  const RecentFirings& recent_firings() const { return recent_firings_; }
  /// Why the transition is not about to fire for what the detail names.
  Obstacle obstacle(std::uint16_t transition, const FiredDetail& detail) const;
  /// The record that the detail's digest is of; null: it is not KNOWN.
  const Fact* fact_of(StatementType type, std::uint64_t record) const;

  static Reply answer(RequestId request, InputAnswer what);
  /// Effect: inputs that no transition has taken yet are gone, unanswered.
  void withdraw_inputs();
  /// Writes a snapshot now, because the component's state has changed outside a firing.
  /// Precondition: the machine has started, and waits for no Drawn.
  void write_snapshot(Effects& effects);
  /// Effect: this component has the state of the one before. For copies.
  void attach(Component* component) { component_ = component; }
  /// Whether the log holds the results of EXTERNAL functions, so that a replay does not depend on
  /// the component. A backend needs none, because its functions are those of a replicated object.
  void log_results(bool logs) { logs_results_ = logs; }

  /// The engine's own timer; a program's timers are below.
  static constexpr TimerId timer_continue{0xFFFFFFFF};
  static constexpr std::size_t inputs_waiting_max = 1024;
  /// Of one step. What is enabled after that fires in the next one.
  static constexpr std::uint32_t firings_max = 4096;
  /// A replay counts durable publications alone, so the others have numbers of their own: above
  /// this, and in each life others, since acknowledgements may come late.
  static constexpr std::uint64_t passing_first = std::uint64_t{1} << 40;

 private:
  friend class RoleConsensus;
  friend class RoleSuccession;

  class OwnRole {
   public:
    explicit OwnRole(std::unique_ptr<Role> role) : role_(std::move(role)) {}
    OwnRole(const OwnRole& other) : role_(other.role_->clone()) {}
    OwnRole(OwnRole&&) = default;
    OwnRole& operator=(OwnRole other) noexcept {
      std::swap(role_, other.role_);
      return *this;
    }
    ~OwnRole() = default;
    Role* operator->() const { return role_.get(); }
    Role& operator*() const { return *role_; }

   private:
    std::unique_ptr<Role> role_;
  };

  /// Something that a transition may take: an input, a timeout, or the beginning of a life.
  struct Event {
    TriggerKind kind = TriggerKind::Statements;
    PortId port{};  ///< Of an input. For TriggerKind::Condition, the number of the transition.
    TimerId timer{};
    RequestId request{};
    SharedBytes arguments{};
    MatchId match{};
  };
  /// A binding on its way through its transition's body.
  struct Firing {
    BindingIds ids{};
    std::vector<Match> binding{};
    Event event{};  ///< That it took, if any.
    Answers answers{};
  };
  struct Replay;

  // Inputs (role_machine.cc).
  void on_start(const Start& start, Effects& effects);
  void on_deliver(const Deliver& deliver, Effects& effects);
  bool take_certificates(const Deliver& deliver, Effects& effects);
  Known::Outcome learn(PrincipalId issuer, StatementType type, ByteView record, Effects& effects);
  void on_submit(const Submit& submit, Effects& effects);
  bool is_durable(PortId input) const;
  void on_timer(TimerId timer);
  void refuse(const Submit& submit, InputAnswer reason, const NoteDeclaration& note,
              Effects& effects) const;
  void raise(Event event, SharedRecord arguments);
  bool takes(std::uint16_t transition, const Event& event) const;
  void drop_timeout(TimerId timer, ByteView key = {});
  void follow(Known::Changes& changes, Effects& effects);
  void complete_events(MatchId match);
  void end_publications(MatchId match, Effects& effects);

  // Firing (firing.cc).
  void settle(Effects& effects);
  bool can_wait(std::uint16_t transition) const;
  void begin(BindingIds binding);
  void fire(Effects& effects);
  void conclude(std::uint64_t changed, Effects& effects);
  void set_keyed_timers(Effects& effects);
  void renew_conditions(std::uint64_t changed);
  void wake_conditions(std::uint16_t pattern);
  void perform(Replay* replay, Effects& effects);
  void publish(NewStatement statement, Replay* replay, Effects& effects);
  void note_firing(Effects& effects);

  // Explaining (obstacle.cc).
  std::variant<MatchId, Obstacle::Kind> match_of(std::uint16_t pattern,
                                                 const FiredDetail::Clause& clause) const;

  // The log (durability.cc).
  void log_statement(FactId fact);
  void number_own(FactId fact, Replay* replay);
  LoggedMatch log_match(MatchId match);
  void log_forgotten(const Deeds::Forget& past);
  void log_firing();
  void log_volatile_state();
  void write_record(Effects& effects);
  void compact(Effects& effects, bool forced = false);
  void recover(const Recovered& recovered, Effects& effects);
  void replay(const Heard& item, Replay& replay, Effects& effects);
  void replay(const Seconded& item, Replay& replay, Effects& effects);
  void replay(const VolatileState& item, Replay& replay, Effects& effects);
  void replay(const Fired& item, Replay& replay, Effects& effects);
  void replay(const Endorsed& item, Replay& replay, Effects& effects);

  // The state as bytes (machine_state.cc).
  void encode_lasting(StateWriter& out) const;
  void restore(ByteView image, Replay& replay);
  void restore_bindings(Reader& in, const std::vector<FactId>& facts);

  std::shared_ptr<const RoleTables> tables_;
  OwnRole role_;
  Component* component_;
  std::uint64_t snapshot_after_;
  std::uint64_t issuer_bytes_max_;
  PrincipalId self_{};
  Bytes tag_;  ///< As in ProgramLineage. It precedes the variables in snapshots and records.

  Known known_;
  Agenda agenda_;
  Endorsements endorsements_;
  KeyedTimers keyed_timers_;
  /// Bindings of TriggerKind::Condition that have fired since a variable last changed.
  std::vector<BindingIds> idle_conditions_;
  std::vector<Event> events_;  ///< Not taken yet, as they came.
  /// By index and key of their UNTIL: publications that go on.
  std::map<std::pair<std::uint16_t, Bytes>, std::vector<PublicationId>> awaited_;
  std::uint64_t publications_ = 0;                      ///< Durable ones, so far.
  std::uint64_t passing_publications_ = passing_first;  ///< The last of the others.

  RecentFirings recent_firings_;
  Firing firing_;
  bool drawing_ = false;       ///< `firing_` waits for a Drawn.
  std::uint32_t firings_ = 0;  ///< Of this step.
  bool spoke_ = false;         ///< This step published something that is not durable.

  Bytes record_;                  ///< Of this step, so far.
  std::uint64_t numbers_ = 0;     ///< Of statements; see log_items.h.
  bool volatile_logged_ = false;  ///< What the log makes of VOLATILE variables is what they are.
  bool logs_results_ = false;
  LogIndex last_record_{};
  std::uint64_t log_bytes_ = 0;    ///< Since the last snapshot,
  std::uint64_t image_bytes_ = 0;  ///< which had so many.

  // Memory to work in; empty between steps.
  Deeds deeds_;
  Known::Changes changes_;
  std::vector<BindingIds> found_;
  Fired logged_;
  FiredDetail detail_;
  Bytes encoded_;
};

}  // namespace parley
