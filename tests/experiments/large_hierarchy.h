// SPDX-License-Identifier: Apache-2.0
//
// A hierarchy of up to a million components in virtual time: real stacks and topologies, a network
// that delays every token a little differently, and an Oracle that hears of crashes at once
// (Properties Framework §6.1).
//
// What is below one member of the root is a shard. As long as no token can have come from another
// one, each goes on by itself, in a thread of its own if the Crew has some. Equal settings give
// equal runs, whoever is in the crew.
#pragma once

#include <functional>
#include <memory>
#include <queue>
#include <span>
#include <unordered_map>
#include <vector>

#include "core/base/prng.h"
#include "oracle/hierarchy/map.h"
#include "oracle/hierarchy/stack.h"

namespace parley {

/// Times are in ticks of the world, a thousandth of a period each.
inline constexpr std::uint32_t ticks_per_period = 1'000;

struct LargeHierarchySetting {
  std::uint32_t components = 4'096;
  std::uint32_t fanout = 8;
  std::uint32_t latency = 100;     ///< Of a token, give or take a tenth; from 10 on.
  std::uint64_t time_to_fail = 0;  ///< Mean, of a component; 0: none ever does.
  std::uint64_t time_to_repair = 0;
  std::uint32_t loss_ppm = 0;  ///< Of tokens.
  std::uint64_t seed = 1;
};

struct LargeHierarchyFigures {
  std::uint64_t tokens = 0;
  std::uint64_t token_bytes = 0;
  std::uint64_t longest_token = 0;
  std::uint64_t crashes = 0;
  // Crashes and joins give entities new configurations.
  std::uint64_t recoveries = 0;  ///< That ended with a round of the new one,
  std::uint64_t recovery = 0;    ///< and took so many ticks together.
};

/// Who acts, and when.
struct Occasion {
  std::uint32_t component = 0;
  std::uint32_t shard = 0;
  std::uint64_t now = 0;
  std::size_t protocol = 0;
};

class LargeHierarchy;

/// The application side of all components. Called by several threads at once, though never for one
/// shard: what is changed belongs to the component or to the shard.
class Applications {
 public:
  virtual ~Applications() = default;
  /// Before anything else.
  virtual void prepare(std::uint32_t components, std::uint32_t shards) = 0;
  /// A component is up and knows nothing.
  virtual void begin(const Occasion& occasion) = 0;
  /// It is about to act: whatever it was told since it did so last, it hears now.
  virtual void inform(const Occasion& /*occasion*/, Stack& /*stack*/, StackEffects& /*effects*/) {}

  // Upcalls.
  virtual void call(const Occasion& occasion, std::uint16_t method, ByteView arguments) = 0;
  virtual void call_each(const Occasion& /*occasion*/, std::uint16_t /*method*/,
                         const IntegerSet& /*set*/) {}
  virtual bool ask(const Occasion& /*occasion*/, std::uint16_t /*method*/, ByteView /*arguments*/) {
    return false;
  }

  /// Once a period, while nobody acts.
  virtual void observe(const LargeHierarchy& /*world*/) {}
};

/// Does task(0) to task(count - 1), in any order or at once, and returns when all are done.
using Crew =
    std::function<void(std::size_t count, const std::function<void(std::size_t number)>& task)>;
/// One after the other.
void work_alone(std::size_t count, const std::function<void(std::size_t number)>& task);

class LargeHierarchy {
 public:
  /// Plan and applications outlive the world. Everybody is there from the start.
  LargeHierarchy(const LargeHierarchySetting& setting, const StackPlan& plan,
                 Applications& applications, Crew crew = work_alone);
  ~LargeHierarchy();
  LargeHierarchy(const LargeHierarchy&) = delete;

  void run(std::uint64_t periods);
  std::uint64_t now() const { return now_; }
  LargeHierarchyFigures figures() const;
  /// Effect: begins to count anew.
  void forget_figures();

  bool is_up(std::uint32_t component) const { return stacks_[component] != nullptr; }
  /// Full in its entity, which is full in the one above, up to the root.
  bool is_full(std::uint32_t component) const;
  /// The share of those among the components that are up.
  double full_share() const;

 private:
  class Surface;
  struct Token {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint32_t life = 0;  ///< Of whom it is for: a new life does not get the old one's.
    std::uint32_t level = 0;
    std::uint32_t offset = 0;
    std::uint32_t size = 0;
  };
  /// Tokens with their bytes, in memory that is used again.
  struct Mail {
    std::vector<Token> tokens{};
    Bytes bytes{};
    void add(Token token, ByteView content);
    ByteView content(const Token& token) const {
      return ByteView{bytes}.subspan(token.offset, token.size);
    }
    void clear();
  };
  /// For another shard, until it can be given over.
  struct Outbox {
    Mail mail{};
    std::vector<std::uint64_t> arrivals{};
  };
  struct Recovery {  ///< A reconfigured entity had a round.
    EntityId entity{};
    std::uint64_t at = 0;
  };
  struct alignas(64) Shard {
    std::uint32_t number = 0;
    std::uint64_t now = 0;
    Prng random{0};
    std::vector<Mail> arriving{};  ///< By tick, modulo their number.
    std::vector<Outbox> outboxes{};
    std::vector<MapChange> promotions{};
    std::vector<std::uint32_t> voids{};  ///< Components: Stack::is_void.
    std::vector<Recovery> recoveries{};
    LargeHierarchyFigures figures{};
  };
  struct Turn {  ///< A component fails, or is repaired.
    std::uint64_t at = 0;
    std::uint32_t component = 0;
    friend auto operator<=>(const Turn&, const Turn&) = default;
  };

  Shard& shard_of(std::uint32_t component) { return shards_[component / shard_size_]; }
  Mail& arriving(Shard& shard, std::uint64_t at) const {
    return shard.arriving[at % shard.arriving.size()];
  }
  void advance(Shard& shard, std::uint64_t until);
  void fetch(std::span<const Token> tokens) const;
  void send(Shard& shard, Token token, ByteView content);
  void hand_over();
  void note_recoveries();
  void change_map();
  void begin_anew(std::uint32_t component, std::vector<MapChange>& changes);
  void take_turn(Turn turn, std::vector<MapChange>& changes);
  void apply(const std::vector<MapChange>& changes);
  std::uint64_t exponential(std::uint64_t mean);

  LargeHierarchySetting setting_;
  const StackPlan& plan_;
  Applications& applications_;
  Crew crew_;
  oracle::Map map_;
  Prng random_;
  std::uint64_t now_ = 0;
  std::uint32_t delay_min_ = 1;
  std::uint32_t shard_size_ = 1;
  std::vector<std::unique_ptr<Stack>> stacks_;  ///< Null: it is down.
  std::vector<std::uint32_t> lives_;
  std::vector<Shard> shards_{};
  std::priority_queue<Turn, std::vector<Turn>, std::greater<>> turns_{};
  /// Since when reconfigured entities have had no round.
  std::unordered_map<std::uint32_t, std::uint64_t> recovering_{};
  LargeHierarchyFigures figures_{};  ///< What is no shard's own.
};

}  // namespace parley
