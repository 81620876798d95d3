// SPDX-License-Identifier: Apache-2.0
//
// What traces tell of objects: the notes in which backends speak of the ADO model, held against
// it. Clocks of nodes say little of each other: an event happens once its cause has.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/checkers/trace/trace.h"
#include "apps/parley/traces/written_steps.h"
#include "core/kernel/node.h"

namespace parley {

/// Of one node, life after life.
class ObjectNotes {
 public:
  /// The header of its first life.
  explicit ObjectNotes(const TraceHeader& header);

  void on_event(const TraceEvent& event, const NodeInput& input);

  struct Entry {
    Duration at{};  ///< As if the node had never been down.
    InstanceId instance{};
    NamedNote note{};
    std::uint64_t step = 0;  ///< Of all lives.
  };
  const std::vector<Entry>& entries() const { return entries_; }
  const TraceHeader& header() const { return header_; }
  /// Whether the first life began with a log.
  bool is_late() const { return is_late_; }
  /// Whether a later life began with more than the one before is known to have written.
  bool has_gap() const { return has_gap_; }

 private:
  void on_boot(const Boot& boot);

  const TraceHeader& header_;
  std::vector<Entry> entries_;
  std::set<InstanceId> objects_;
  WrittenSteps written_;
  std::uint64_t step_ = 0;
  Duration began_{};
  Duration last_{};
  bool is_late_ = false;
  bool has_gap_ = false;
  bool has_begun_ = false;
};

struct ObjectReport {
  std::vector<std::string> objects{};    ///< That were checked.
  std::vector<std::string> unchecked{};  ///< Those that were not, and why.
  std::uint64_t events = 0;
  struct Found {
    std::string object;
    Violation violation;
  };
  std::vector<Found> found{};
};
ObjectReport check_objects(const std::vector<const ObjectNotes*>& nodes);

}  // namespace parley
