// SPDX-License-Identifier: Apache-2.0
//
// Obtains a linearizable copy of an object's state on this node, whichever node leads. The node
// logs a mark (core/objects/state_marks.h) like any forwarded write, and its replica clones itself
// when it applies that mark. The client of a Byzantine backend applies the mark to a state that it
// fetches. The states of a partitioned backend are read and merged, and are linearizable only one
// by one. While builds differ, the copy is one that a comparison has confirmed. Pure: its driver
// supplies every input.
#pragma once

#include <memory>

#include "apps/service/object_service.h"
#include "core/objects/session_object.h"

namespace parley {

class StateCapture {
 public:
  enum class Progress : std::uint8_t {
    Waiting,
    Captured,
    NoQuorum,
    NoReplica,
    Lagging,
    Unconfirmed
  };

  /// Precondition: the node hosts the object, which has no transfer_refusal. A capture that
  /// logs a mark waits until the previous such capture of the object is destroyed.
  StateCapture(ObjectService& objects, InstanceId object);
  ~StateCapture();
  StateCapture(const StateCapture&) = delete;
  StateCapture& operator=(const StateCapture&) = delete;

  /// Call it every few milliseconds while it returns Waiting.
  Progress poll();
  /// Precondition: `poll` has returned Captured.
  const SessionObject& state() const;

 private:
  enum class Mark : std::uint8_t { InFlight, Failed, Committed };

  /// A state that others put together or confirm.
  struct Supplied {
    std::shared_ptr<const Object> state{};
    Progress progress = Progress::Waiting;
  };

  void log_mark();
  void merge_partitions();
  void await_confirmation();

  ObjectService& objects_;
  InstanceId object_;
  ReplicaSupervisor& supervisor_;
  StateMarks* marks_;                        ///< Null with a partitioned backend.
  std::shared_ptr<const void> marks_owner_;  ///< The engine may end before the capture does.
  std::shared_ptr<Supplied> supplied_;       ///< Null if the capture logs its own mark.
  std::shared_ptr<const void> turn_;         ///< Null until `marks_` is this capture's to use.
  Duration began_;
  Duration retry_at_{};
  /// Shared with the request, which may outlive the capture.
  std::shared_ptr<Mark> mark_ = std::make_shared<Mark>(Mark::Failed);
};

}  // namespace parley
