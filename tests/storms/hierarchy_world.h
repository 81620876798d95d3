// SPDX-License-Identifier: Apache-2.0
//
// The components of a hierarchy in virtual time, and nothing else: real stacks and topologies, an
// Oracle that knows everything after a while, a network that loses, repeats and reorders. Small
// enough for thousands of runs a minute; `parley simulate` has whole nodes and the real Oracle.
// A Trial tells the components what to do, and judges them.
#pragma once

#include <functional>
#include <set>
#include <tuple>

#include "apps/lab/hierarchy/trial.h"
#include "oracle/hierarchy/detours.h"
#include "oracle/hierarchy/map.h"
#include "tests/storms/call_log.h"

namespace parley {

/// Times are milliseconds.
struct HierarchyOptions {
  std::uint32_t nodes = 9;
  std::uint32_t fanout = 3;
  std::uint64_t seed = 1;
  std::uint32_t loss_ppm = 0;
  std::uint32_t repeat_ppm = 0;
  std::uint64_t delay_max = 20;  ///< Of a token; from 1. Tokens overtake each other.
  std::uint64_t period = 100;
  std::uint64_t oracle_delay_max = 200;
  std::size_t token_bytes_max = StackPlan{}.token_bytes_max;
  /// The application side of the components; null: they hear nothing, and answer no.
  const ComponentFactory* application = nullptr;
  /// Between the probes that find routes around broken links (Detours); 0: there are none.
  std::uint64_t heartbeat = 0;
  /// A seeded bug: the application is not notified when the hierarchy has lost its state.
  bool hides_state_loss = false;
  /// Empty: the checks of the protocols themselves, if they are interpreted.
  checks::ProtocolChecks checks{};
};

class HierarchyWorld {
 public:
  /// What is passed by reference outlives it.
  HierarchyWorld(const Protocols& protocols, const TopologyFactory& topology, const Config& config,
                 const HierarchyOptions& options);
  HierarchyWorld(const HierarchyWorld&) = delete;
  HierarchyWorld& operator=(const HierarchyWorld&) = delete;

  /// Everybody is there at once.
  void begin();
  void run_until(std::uint64_t time);
  void step();
  /// Effect: goes on until the trial is settled, or that much time has passed in which its backlog
  /// did not shrink and the slowest component did not catch up. Whether it is.
  bool settle(std::uint64_t time_max);

  /// Whoever acts in the step with this number crashes with it, when `sends` of its tokens left.
  void crash_in_step(std::uint64_t step, std::uint32_t sends);
  void crash(std::uint32_t node);
  /// The Oracle believes that it is gone.
  void suspect_falsely(std::uint32_t node);
  void join(std::uint32_t node);
  /// No token gets through from now on, and nobody is suspected for it.
  void cut_link(std::uint32_t from, std::uint32_t to) { cut_links_.emplace(from, to); }
  void repair_links() { cut_links_.clear(); }
  /// Effect: the component, if it is up, says that to its protocol.
  void give(std::uint32_t node, PortId port, ByteView arguments);

  Trial& trial() { return trial_; }
  const Trial& trial() const { return trial_; }
  const CallLog& calls() const { return calls_; }
  bool is_up(std::uint32_t node) const { return nodes_[node].stack != nullptr; }
  bool is_full(std::uint32_t node) const { return trial_.standing().is_full(node); }
  const Stack& stack(std::uint32_t node) const { return *nodes_[node].stack; }
  std::uint64_t now() const { return now_; }
  std::uint64_t steps() const { return steps_; }
  std::uint64_t crashes() const { return crashes_; }
  std::uint64_t tokens() const { return tokens_; }
  std::uint64_t token_bytes() const { return token_bytes_; }
  std::uint64_t notes(const NoteDeclaration& note) const {
    return notes_.contains(&note) ? notes_.at(&note) : 0;
  }

 private:
  class Surface;
  struct Event {
    std::uint64_t time;
    std::uint64_t number;
    std::size_t act;  ///< Where in acts_: a heap moves its entries a lot.
    bool operator<(const Event& other) const {
      return std::tie(other.time, other.number) < std::tie(time, number);
    }
  };
  struct Node {
    std::unique_ptr<Stack> stack{};  ///< Null: it is down.
    std::unique_ptr<Component> application{};
    std::optional<Detours> detours{};  ///< Only with a heartbeat.
    Bytes kept{};                      ///< What its store had when it crashed last.
    std::uint64_t boots = 0;
    std::uint64_t life = 0;  ///< In the map; another one, too, after it was taken for dead.
  };

  StackOf stacks() const {
    return [this](std::uint32_t node) { return nodes_[node].stack.get(); };
  }
  PrincipalSet everybody() const;
  TrialStage stage();
  void at(std::uint64_t time, std::function<void()> act);
  void later(std::uint64_t delay_max, std::function<void()> act);
  MapChange start(std::uint32_t node);
  void tick(std::uint32_t node, std::uint64_t life, std::uint64_t delay);
  void send(std::uint32_t from, std::uint32_t to, std::uint32_t level, const SharedBytes& token);
  void beat(std::uint32_t node, std::uint64_t boots);
  void transmit(std::uint32_t from, const Effects& effects);
  void receive(std::uint32_t from, const Send& sent);
  template <class Arrive>
  void carry(std::uint32_t from, std::uint32_t to, const Arrive& arrive);
  void change(const std::vector<MapChange>& changes);
  void configure(std::uint32_t node);

  HierarchyOptions options_;
  Prng random_;
  oracle::Map map_;
  AgentPorts ports_;
  StackPlan plan_{};
  std::vector<Node> nodes_;
  Trial trial_;
  CallLog calls_{};
  std::vector<Event> events_{};  ///< A heap: the next one is in front.
  std::vector<std::function<void()>> acts_{};
  std::vector<std::size_t> free_acts_{};
  std::set<std::pair<std::uint32_t, std::uint32_t>> cut_links_{};
  std::map<const NoteDeclaration*, std::uint64_t> notes_{};
  std::uint64_t events_count_ = 0;
  std::uint64_t now_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t crashes_ = 0;
  std::uint64_t tokens_ = 0;
  std::uint64_t token_bytes_ = 0;
  std::uint32_t acting_ = 0;
  std::uint64_t crash_after_ = 0;
  std::uint32_t sends_left_ = 0;
};

}  // namespace parley
