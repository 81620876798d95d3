// SPDX-License-Identifier: Apache-2.0
//
// Writes a new key at a time, and remembers when each was sent and acknowledged. A replica or a
// restored backup shows by these keys what it has lost.
#pragma once

#include "apps/lab/run/run_context.h"

namespace parley::operations {

class MarkerWrites {
 public:
  struct Marker {
    std::string key;
    Duration sent_at;  ///< Both are times of day.
    Duration acknowledged_at;
  };

  /// `run` outlives it. All keys begin with `prefix`.
  explicit MarkerWrites(RunContext& run, std::string prefix = "operator")
      : run_(run), prefix_(std::move(prefix)) {}

  /// Nullopt unless the object has the methods `set KEY VALUE` and `get KEY`.
  static std::optional<Bytes> write_of(const Object& object, const std::string& key);
  /// The object as its callers see it.
  static const Object& inner_of(const Object& replicated);

  /// Writes to each object that has those methods, through a random node.
  void write(Prng& prng);
  const std::vector<Marker>& acknowledged(const ObjectEntry& object) {
    return acknowledged_[object.object_id()];
  }
  /// For each of these, whether the state has it.
  std::vector<bool> find_in(const ObjectEntry& object, const Object& state);

 private:
  RunContext& run_;
  std::string prefix_;
  std::uint64_t writes_ = 0;
  std::map<InstanceId, std::vector<Marker>> acknowledged_;
};

}  // namespace parley::operations
