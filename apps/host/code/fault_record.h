// SPDX-License-Identifier: Apache-2.0
//
// The file OBJECT.faults in a node's directory, with one line for each time that the object's code
// ended the process. A fault that repeats keeps the object suspended until its build changes.
//
//   line = build cause method position
#pragma once

#include <filesystem>
#include <string>

#include "apps/control/code/repeated_faults.h"
#include "core/kernel/tables.h"

namespace parley {

class FaultRecord {
 public:
  FaultRecord(const std::filesystem::path& directory, const Tables& tables,
              const ObjectEntry& object);

  /// These two are safe in a signal handler. The position comes separately, because reading it
  /// from a crashed backend may end the process. `method` is a fingerprint, or 0.
  void add(const char* cause, std::uint64_t method) const;
  void add_position(std::uint64_t position) const;

  /// Why the node must start without the object; empty if it need not.
  std::string suspension() const;
  void clear() const;

 private:
  void append(std::string_view text) const;

  std::filesystem::path path_;
  ObjectCode code_;
  std::uint64_t build_;
};

}  // namespace parley
