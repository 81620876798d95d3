// SPDX-License-Identifier: Apache-2.0
//
// The hits and misses of a store without caches, for INFO. A store with caches counts only their
// reads (eviction.h). The counts are outside the replicated state, and no reply or charge may
// depend on them. They come from the lookups that a read makes anyway.
#pragma once

#include <memory>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/key_usage.h"

namespace parley::kv {

struct MethodReads {
  HitCounts own{};
  HitCounts of_scripts{};  ///< Only the replica that runs a script executes its reads.
};

/// Adds the keys of a command to Moment::reads when the command ends, if it is a read.
class ReadScope {
 public:
  ReadScope(Call& call, const CommandSpec& spec) : call_(call), spec_(spec) {
    call.moment.found_count = call.moment.missed_count = 0;
  }
  ReadScope(const ReadScope&) = delete;
  ReadScope& operator=(const ReadScope&) = delete;
  ~ReadScope() {
    if ((spec_.flags & reads) != 0 && call_.moment.reads != nullptr) count();
  }

 private:
  void count() const;

  Call& call_;
  const CommandSpec& spec_;
};

/// Whether a read finds the key. Unlike Keys::find, it leaves no trace in the moment, on which
/// later commands of the method may depend.
bool is_hit(const Keys& keys, std::uint64_t hash, std::string_view key);

class ReadCounts {
 public:
  /// `is_logged`: every replica executes the method.
  void add(const MethodReads& method, bool is_logged);
  HitCounts unlogged() const { return unlogged_ == nullptr ? HitCounts{} : *unlogged_; }
  HitCounts logged() const { return logged_; }

 private:
  /// Clones share it, because a node runs scripts on clones of its replica. It is null until the
  /// first method, because all nodes of a process clone one initial state.
  std::shared_ptr<HitCounts> unlogged_;
  HitCounts logged_;
};

}  // namespace parley::kv
