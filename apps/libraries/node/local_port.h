// SPDX-License-Identifier: Apache-2.0
//
// What the application asks of one node in its process: calls, inputs and views of replicas. It is
// the counterpart of the Redis port, and belongs to the node's thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/host/node/node_runtime.h"
#include "apps/libraries/node/callback_queue.h"
#include "apps/libraries/parley/node.h"

namespace parley::node {

class ObjectAdapter;

/// Delivers exactly one reply. If the node stops and drops it first, the reply says so.
class PendingReply {
 public:
  PendingReply(Node::Callback deliver, SteadyClock::time_point deadline)
      : deliver_(std::move(deliver)), deadline_(deadline) {}
  ~PendingReply();
  PendingReply(const PendingReply&) = delete;
  PendingReply& operator=(const PendingReply&) = delete;

  Duration time_left() const { return deadline_ - SteadyClock::now(); }
  /// From now on, the call may have an effect.
  void mark_sent() { sent_ = true; }
  void finish(CallReply reply);
  void fail(CallStatus status, std::string error);

 private:
  Node::Callback deliver_;
  SteadyClock::time_point deadline_;
  bool sent_ = false;
};
using SharedReply = std::shared_ptr<PendingReply>;

class LocalPort {
 public:
  using State = std::shared_ptr<const AnyObject>;

  /// Precondition: the node has not started. All arguments outlive the port.
  LocalPort(NodeRuntime& runtime, CallbackQueue& callbacks,
            const std::function<void(const Output&)>& on_output);

  /// Any thread.
  const std::string& name() const { return name_; }
  void post(Task task) { runtime_.post(std::move(task)); }

  /// Precondition of all that follow: the node hosts the instance, which is of the right kind.
  void call(InstanceId instance, const std::vector<std::string>& words, const SharedReply& reply);
  void submit(InstanceId program, const NamedArguments& input, const SharedReply& reply);
  std::optional<std::string> leader(InstanceId object) const;
  /// Gives `done` the committed state once it is durable, or null.
  void read_committed(InstanceId object, Duration timeout, std::function<void(State)> done);
  /// Returns false if the node has no replica of that type.
  bool watch(InstanceId object, const std::type_info& type,
             std::function<void(const void*)> changed);
  std::string unready_because() const;

 private:
  struct LocalCall {
    std::size_t caller;
    SharedReply reply;
  };
  struct Watch {
    InstanceId object;
    const std::type_info& type;
    std::function<void(const void*)> changed;
    std::optional<std::uint64_t> version{};  ///< Of the state that it was last given.
    std::atomic<bool> is_busy = false;
  };

  const ObjectAdapter* replica_of(InstanceId object) const;
  std::size_t take_caller();
  void finish(const LocalCall& call, CallReply reply);
  void check_watches();

  NodeRuntime& runtime_;
  CallbackQueue& callbacks_;
  const ClientPortParts parts_;
  const std::string name_;
  std::vector<std::string> callers_;  ///< Each has one call at a time.
  std::set<std::size_t> free_callers_;
  std::vector<std::shared_ptr<Watch>> watches_;
  LoopTimer watch_timer_;
};

}  // namespace parley::node
