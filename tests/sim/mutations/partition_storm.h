// SPDX-License-Identifier: Apache-2.0
//
// Simulates the engines of a partitioned backend under message loss and delay, crashes, lost disks
// and membership changes. Clients fill and empty a few lists. The clock of the backend's upkeep
// runs fast, so that removals of tombstones overlap with delayed statements and repeated calls.
#pragma once

#include <functional>
#include <set>

#include "apps/checkers/refinement/refinement.h"
#include "core/api/command.h"
#include "core/api/recovery.h"
#include "core/base/prng.h"
#include "core/objects/engine.h"

namespace parley::testing {

class PartitionStorm {
 public:
  /// The first object of the tables is a `kv` with six hosts.
  PartitionStorm(const Tables& tables, std::uint64_t seed);

  std::optional<Violation> run();
  std::uint64_t steps() const { return steps_; }
  const std::set<std::string_view>& notes() const { return notes_; }

 private:
  using Task = std::function<void()>;
  using Answer = std::function<void(ByteView value)>;
  struct Host {
    std::unique_ptr<Machine> engine{};  ///< Null while it is down.
    std::vector<Persist> disk{};
    std::vector<std::size_t> appends{0};  ///< The sizes that `disk` had after each step.
    std::optional<RecoveryRequest> loss{};
    Duration cut_until{};
    // The values tell a timer or a publication from an earlier one with the same id.
    std::map<TimerId, std::uint64_t> timers{};
    std::map<PublicationId, std::uint64_t> publications{};
  };

  void after(Duration delay, Task task) { tasks_.emplace(now_ + delay, std::move(task)); }
  Duration draw_up_to(Duration most);
  PrincipalId draw_from(const PrincipalSet& nodes);
  void run_for(Duration time);
  void expect(bool holds, const char* check, const std::string& message);
  void report(std::optional<Violation> found);

  void start(PrincipalId node);
  void step(PrincipalId node, const Input& input);
  void perform(PrincipalId node, const Effect& effect);
  void send(PrincipalId from, const Send& statement);
  void repeat(PrincipalId node, const Publish& publish, std::uint64_t serial);
  void submit(PrincipalId node, PortId port, ByteView value, Answer answer = {});
  std::uint64_t upkeep_time_ms() const;
  void tick();

  void inject_fault();
  void lose_data(PrincipalId node);
  void change_members();
  void propose_members(const PrincipalSet& next);
  void replace_all_members();
  void call(PrincipalId node, const std::vector<std::string>& words, CallMode mode,
            const std::function<void(const CommandReply&)>& done);
  void push(PrincipalId node, const std::string& key);
  void pop(PrincipalId node, const std::string& key);
  void check_batch();
  void check_end();

  const InstanceRoute& route_;
  Prng random_;
  /// Five members of which two may lose data at once, or three to five that change.
  bool has_fixed_members_;
  SharedMembership first_;
  SharedMembership latest_;
  Refinement refinement_;
  Invariants invariants_;
  std::vector<Host> hosts_;
  Duration now_{};
  bool is_calm_ = true;
  std::multimap<Duration, Task> tasks_;
  std::map<RequestId, Answer> answers_;
  std::uint64_t serial_ = 0;
  std::uint64_t steps_ = 0;
  std::set<std::string_view> notes_;
  std::map<std::string, std::string> pushed_;  ///< The key of each acknowledged element.
  std::set<std::string> popped_;
  std::map<std::string, int> unanswered_pops_;
  std::optional<Violation> violation_;
};

}  // namespace parley::testing
