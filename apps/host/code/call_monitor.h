// SPDX-License-Identifier: Apache-2.0
//
// Knows which plugin call one node is in. If the call crashes or hangs, the monitor logs the
// plugin, the object and the log position, and adds them to the object's FaultRecord. The process
// still ends, because the plugin may have damaged its memory. A call costs a few stores and no
// clock.
#pragma once

#include <pthread.h>

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "apps/host/code/fault_record.h"
#include "apps/host/node/driver.h"
#include "core/api/replica_status.h"

namespace parley {

class ObjectCodes;

class CallMonitor {
 public:
  /// `driver` outlives it, and has not booted yet.
  CallMonitor(const Driver& driver, std::filesystem::path directory);

  /// Adds the objects whose faults have repeated to Boot::suspended.
  void suspend_faulty(Boot& boot);
  void attach(ObjectCodes& listener) { listener_ = &listener; }
  /// Whether the node hosts an object or a backend that is not built in.
  bool has_user_code() const;
  /// Installs the signal handlers of the process.
  static void catch_crashes();

  // For the threads that run the node.
  void enter_thread();
  /// Call these before and after the node steps with a reload.
  void add_instances(const Tables& tables);
  void find_replicas();
  bool on_event(InstanceId instance, PluginEvent event, ByteView detail);
  /// Call it after the boot, and then every second.
  void on_tick();
  void record_rejected_snapshot(InstanceId object) const;

  // For any thread.
  struct Sample {
    std::uint64_t progress = 0;  ///< Changes with every call, return and tick.
    std::string call{};          ///< Describes the running call; empty: there is none.
    bool is_user_code = false;
    bool scales_with_state = false;
  };
  Sample sample() const;
  /// Ends the process, unless the node has made progress since the sample.
  void abort_call(const Sample& stuck, bool counts_as_fault);
  const std::string& node_name() const { return node_name_; }

 private:
  struct Callee {
    InstanceId instance{};
    PluginEvent event = PluginEvent::Return;  ///< Return: no call is running.
    bool is_in_step = false;
  };
  struct RunningCall {
    Callee callee{};
    ByteView method{};
  };
  struct Watched {
    std::string in_step{};                ///< Names the instance and the code that a step runs.
    std::string in_object{};              ///< The same for the other calls.
    std::optional<FaultRecord> faults{};  ///< Of a hosted object.
    const ReplicaReporter* replica = nullptr;
    bool is_user_code = false;
    bool step_is_user_code = false;  ///< The object or its backend is not built in.
    bool is_suspended = false;
  };

  bool on_fatal_signal(const char* name);
  void publish();
  const Watched* find(InstanceId instance) const;
  std::uint64_t position_of(InstanceId object) const;

  const Driver& driver_;
  std::string node_name_;
  std::filesystem::path directory_;
  mutable std::mutex mutex_;  ///< Held to change `watched_`, and by other threads to read it.
  std::map<InstanceId, Watched> watched_;
  ObjectCodes* listener_ = nullptr;
  std::array<RunningCall, 16> calls_{};  ///< The first one stands for no call.
  std::size_t depth_ = 0;
  std::uint64_t reported_at_ = 0;  ///< The progress at the last fatal signal.

  std::atomic<std::uint64_t> ticks_ = 0;
  std::atomic<std::uint64_t> progress_ = 0;
  std::atomic<Callee> running_{Callee{}};
  std::atomic<pthread_t> thread_{};
  std::atomic<std::uint64_t> aborted_at_ = 0;  ///< The progress of abort_call's sample.
  std::atomic<bool> abort_counts_ = false;
};

}  // namespace parley
