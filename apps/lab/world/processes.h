// SPDX-License-Identifier: Apache-2.0
//
// The workload of a world that goes through the object engine: processes that make
// whole calls (core/api/call.h), one after the other, at one node and then another,
// in any mode that their method allows. What they asked and were told is a history
// for each object, judged at the end: it must be linearizable.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/lab/history/check.h"
#include "apps/lab/history/dialect.h"
#include "apps/lab/plan.h"
#include "apps/lab/world/alarm.h"
#include "apps/lab/world/world.h"
#include "core/api/call.h"
#include "core/kernel/tables.h"

namespace parley {

class Processes {
 public:
  /// Carries the calls when objects move between instances and nodes.
  class Route {
   public:
    using Answered = std::function<void(ByteView result)>;
    virtual ~Route() = default;
    /// Returns the node that has the call, or nullopt if none takes it now.
    virtual std::optional<PrincipalId> submit(InstanceId object, const Call& call,
                                              const Answered& done) = 0;
    /// The longest time between two calls of a process.
    virtual Duration rest_max() const = 0;
  };

  /// `world` and `tables` outlive it.
  Processes(World& world, const Tables& tables, const Plan& plan, std::uint64_t seed,
            PrincipalSet faulty = {});

  /// The processes then keep calling until on_healed. `route` outlives them.
  void use(Route& route) { route_ = &route; }
  /// Effect: every process comes in its time, through alarms owned by Processes.
  void begin();
  void on_alarm(const Alarm& alarm) { call(alarm.detail); }
  void on_crashed(PrincipalId node);
  void on_reply(const NodeOutput::Replied& reply);
  /// Effect: whoever has made its calls makes one more, and so on until one succeeds.
  void on_healed();

  bool all_done() const { return done_count_ == processes_.size(); }
  std::size_t done_count() const { return done_count_; }
  std::size_t size() const { return processes_.size(); }
  std::string unfinished() const;

  struct Judged {
    std::optional<Violation> violation;
    std::uint64_t undecided = 0;  ///< Histories too hard to judge within bounds.
  };
  Judged judge() const;
  /// What was asked and told of each object that was called, by its position, as lines
  /// of JSON.
  const std::map<std::size_t, std::string>& histories() const { return histories_; }

 private:
  struct Process {
    std::size_t object;
    std::shared_ptr<const Object> initial;  ///< As its callers see it.
    const history::Dialect* dialect;
    std::vector<std::string> methods;
    PrincipalId node;
    Duration comes;
    std::uint32_t calls_left;  ///< Before the healing.
    bool waiting = false;
    bool done = false;
    bool is_raw_read = false;  ///< It reads in a mode for which no node adds PARLEY.TICK.
    std::uint32_t calls = 0;   ///< Part of the request id.
    history::Event asked{};
  };

  void add_workload(const WorkloadPlan& workload, const Plan& plan, std::size_t object);
  PrincipalId draw_node(std::size_t object);
  void call(std::uint32_t index);
  void call_later(std::uint32_t index);
  bool send(std::uint32_t index, Call call);
  void on_result(std::uint32_t index, ByteView encoded);
  Call next_call(Process& process);
  void draw_mode(Call& call, bool reads);
  void end_call(std::uint32_t index, history::EventType type,
                std::optional<history::Value> value = std::nullopt);

  World& world_;
  const Tables& tables_;
  PrincipalSet faulty_;  ///< Byzantine nodes take no calls.
  Route* route_ = nullptr;
  Duration tick_;
  Prng prng_;
  std::vector<Process> processes_;
  std::size_t done_count_ = 0;
  std::uint64_t methods_made_ = 0;
  bool healed_ = false;
  std::map<std::size_t, std::string> histories_;
};

}  // namespace parley
