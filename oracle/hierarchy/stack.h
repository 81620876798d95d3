// SPDX-License-Identifier: Apache-2.0
//
// All that one component does in the hierarchy: it acts for itself, for the entity that it
// leads, if any, for the one above if it leads that too, and so on (Properties Framework §3).
// What passes between these levels needs no message.
//
// Pure, and small, so that a simulation can have a million of them. Knows nothing of the Oracle:
// whoever owns it says who is in the hierarchy.
#pragma once

#include <optional>
#include <utility>

#include "oracle/hierarchy/contribution.h"

namespace parley {

/// A longer set is truncated whatever room there is. Whenever sets are truncated, those of one
/// record together keep at most four times as many ranges (plugins/kit/agent/set_record.h).
inline constexpr std::size_t set_ranges_max = 16'384;

/// What all components of a hierarchy have in common; outlives their stacks.
struct StackPlan {
  Protocols protocols{};
  const TopologyFactory* topology = nullptr;
  const Config* config = nullptr;
  Duration period{};  ///< Between ticks.
  /// Sets are truncated until a contribution, and an announcement, take half of it each.
  std::size_t token_bytes_max = 3'072;

  /// The first protocol that the topology cannot carry, because it may fold a contribution more
  /// than once; null: there is none.
  const Protocol* misfit() const;
};

/// What a stack does to its surroundings.
class StackEffects {
 public:
  virtual ~StackEffects() = default;
  /// Who takes the upcalls of protocol number `protocol`.
  virtual Application& application(std::size_t protocol) = 0;
  /// To who sits beside it on this level. The bytes are borrowed for the call.
  virtual void send(PrincipalId to, std::uint32_t level, ByteView token) = 0;
  /// Its place may be another one's by now: news waits, and begins no round.
  virtual bool is_silent() const { return false; }
  /// This component leads `entity`, and found that a member has caught up.
  virtual void promote(const Entity& entity, EntityId member) = 0;
  virtual void note(const NoteDeclaration& note, const Entity& entity, std::uint64_t value) = 0;
  /// The component is about to learn from a root that replaced a lost one (state_loss.h).
  virtual void state_lost(std::uint64_t /*generation*/, bool /*followed_another*/) {}
};

class Stack {
 public:
  Stack(const StackPlan& plan, PrincipalId self);
  Stack(const Stack& other);
  Stack(Stack&&) noexcept = default;
  Stack& operator=(Stack&&) noexcept = default;
  ~Stack() = default;

  /// Appends what the component's protocols want to outlive its crash; nothing: there is none.
  void keep(Bytes& out) const;
  /// Whether that may differ from what it was when this was asked last.
  bool has_more_to_keep() { return std::exchange(has_changed_, false); }
  /// Begins with what an earlier life kept. Once, before anything else.
  void recover(ByteView kept);
  /// `on initialization`. Once, before anything that follows.
  void start(StackEffects& effects);
  /// Where the component stands from now on; empty: nowhere. What is known already has no
  /// effect.
  void configure(const HierarchyPart& part, StackEffects& effects);

  void tick(StackEffects& effects);
  /// Any bytes, from anybody, at any time.
  void on_token(PrincipalId from, std::uint32_t level, ByteView token, StackEffects& effects);
  /// A callback of protocol number `protocol`. False: malformed.
  bool input(std::size_t protocol, std::uint16_t method, ByteView arguments, StackEffects& effects);
  void input_each(std::size_t protocol, std::uint16_t method, const IntegerSet& set,
                  StackEffects& effects);

  /// Whether whom it acts for on this level is a full member one level up.
  bool is_full(std::size_t level = 0) const { return actors_[level].member.is_full; }
  const Agent& agent(std::size_t level, std::size_t protocol) const {
    return *actors_[level].agents[protocol];
  }
  std::size_t levels() const { return actors_.size(); }
  std::size_t protocols() const { return plan_->protocols.size(); }
  /// Of whom it acts for on this level, from 1 on; and in which epoch.
  Seats full_members(std::size_t level) const { return actors_[level].office.full; }
  /// Of the entity that it leads on this level, from 1 on: periods since a round had all full
  /// members. Nothing if there was no such round in this epoch.
  std::optional<std::uint32_t> periods_since_round(std::size_t level) const {
    if (level >= actors_.size() || !actors_[level].office.has_computed) return std::nullopt;
    return actors_[level].office.waited;
  }
  Epoch epoch(std::size_t level) const {
    return actors_[level].above == nullptr ? Epoch{} : actors_[level].above->epoch;
  }
  /// That whom it acts for on this level is a member of; null at the root, and who is nowhere.
  const SharedEntity& entity(std::size_t level) const { return actors_[level].above; }
  /// Of the root whose decisions it took over last; 0: it heard of none. Grows when no full member
  /// of the root was left, and all began anew.
  std::uint64_t incarnation() const { return follows_; }
  /// They went on without this component. What it knows is void, and it learns nothing more: its
  /// owner begins anew, as after a crash.
  bool is_void() const { return is_void_; }
  /// Canonical.
  void encode(StateWriter& out) const;

  // For the model checker, which needs a finite number of states.

  Agent& agent(std::size_t level, std::size_t protocol) { return *actors_[level].agents[protocol]; }
  /// Whether the entity that it acts for on this level ignores the rounds that it has announced.
  bool has_void_rounds(std::size_t level) const { return actors_[level].office.last_void != 0; }
  /// Resets the counters of a level that grow with each round, and forgets which rounds are void.
  /// If the member has learnt a round of its present epoch, that round gets the number `learnt`.
  /// Returns the number of the round that it learnt last.
  std::uint64_t renumber_rounds(std::size_t level, std::uint64_t learnt);

 private:
  class OwnSeat;

  /// Whether somebody counted, up to the root, when the present one began; as far as it was told.
  enum class Place : std::uint8_t { Unknown = 0, Outside = 1, Inside = 2 };

  /// What an actor is in the entity above it.
  struct Member {
    std::uint32_t seat = 0;
    bool is_full = false;
    bool is_current = false;  ///< What it learnt last had been computed in this epoch.
    bool is_asked = false;    ///< What it remembers.
    Version learnt{};
    Bytes announcement{};  ///< The values of that round.
  };
  /// What the host of an entity keeps for it beside its agents.
  struct Office {
    Seats full = 0;
    Seats promoted = 0;           ///< Full ones that may not know it.
    bool asks = false;            ///< The agents are new, and want to know what was announced.
    bool has_computed = false;    ///< From all full members, in this epoch.
    std::uint32_t pursuit = 0;    ///< Rounds that some candidate has followed and is not full.
    std::uint32_t waited = 0;     ///< Periods since a round that all full members were heard in.
    std::uint64_t announced = 0;  ///< The latest round,
    std::uint64_t last_void = 0;  ///< and that whose members may not know the present root.
  };
  /// Whom the component acts for: on level 0 it is itself.
  struct Actor {
    std::vector<std::unique_ptr<Agent>> agents{};
    SharedEntity above{};  ///< Null at the root, as are the next two.
    std::unique_ptr<Aggregation> topology{};
    Member member{};
    Office office{};
    /// Whether all full members have spoken since its agents were made. A component has none.
    bool has_values = false;
    bool has_news = false;  ///< That the topology has not heard of,
    bool is_late = false;   ///< and that an earlier configuration would have brought by now.
    /// Of the root, as far as it is known here (Memory::incarnation).
    std::uint64_t incarnation = 0;
    Place place = Place::Unknown;
    bool was_away = false;  ///< It had no place for a while, and was not told of the one it has.
  };

  template <class Visit>
  static void for_each_agent(const Actor& actor, StackEffects& effects, Visit&& visit) {
    for (std::size_t i = 0; i < actor.agents.size(); ++i) {
      visit(*actor.agents[i], effects.application(i));
    }
  }

  // Where it stands (stack.cc).
  Actor make_actor(EntityKind kind) const;
  void join(std::uint32_t level, const SharedEntity& entity, EntityId member,
            StackEffects& effects);
  void lead(std::uint32_t level, const Entity& entity, bool is_new, StackEffects& effects);
  static void leave(Actor& actor);
  Place place_of(std::size_t level) const;
  static void take_place(Actor& actor, Place above);
  void inform(std::size_t level, StackEffects& effects);
  void unlearn(std::size_t level, Epoch epoch, StackEffects& effects);
  void begin_anew(std::size_t level, std::uint64_t incarnation, StackEffects& effects);
  void become_full(std::size_t level, StackEffects& effects);
  void wait_for_round(std::size_t level, StackEffects& effects);
  void observe(std::size_t level);
  void settle(StackEffects& effects);

  // What its seat on a level does (stack_rounds.cc).
  template <class Write>
  bool write_what_fits(const Actor& actor, Bytes& out, Write&& write) const;
  void contribute(std::uint32_t level, Bytes& out, StackEffects& effects);
  void announce(std::uint32_t level, Version round, Bytes& out, StackEffects& effects);
  void learn(std::uint32_t level, Version round, ByteView announcement, StackEffects& effects);
  void follow(std::uint64_t incarnation, bool takes_over);
  void finish(std::uint32_t level, Version round, Seats contributors, ByteView aggregate,
              StackEffects& effects);
  static void restore(Actor& entity, const Memory& memory, StackEffects& effects);
  void take(std::uint32_t level, const Round& round, ByteView values, StackEffects& effects);
  void finish_with_candidates(std::uint32_t level, const Round& round, const Contribution& said,
                              bool is_whole, StackEffects& effects);
  bool admit(std::uint32_t level, Seats joining, Round round, const Contribution& said,
             StackEffects& effects);
  void fold_in(const Contribution& said, Seats full, Bytes& out) const;

  const StackPlan* plan_;
  PrincipalId self_;
  std::vector<Actor> actors_{};
  std::uint64_t follows_ = 0;
  bool outlived_root_ = false;  ///< It followed another one before.
  bool is_void_ = false;
  bool has_changed_ = true;  ///< The component, since somebody asked.
};

}  // namespace parley
