// SPDX-License-Identifier: Apache-2.0
//
// Durability: per machine instance an ordered log and one snapshot slot. The one
// plugin kind, with `component`, that may meet the operating system. Used by one
// thread at a time. After any failed append or sync the store is not to be
// trusted: every later call fails, the node stops (exit 74), restart recovers.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/api/config.h"
#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/base/ids.h"
#include "core/base/result.h"

namespace parley {

/// One change to one instance's log. Indices are the machine's own.
struct StoreChange {
  InstanceId instance;
  Persist persist;
};

/// What a store's files look like, found without changing them.
struct StoreReport {
  enum class Condition : std::uint8_t {
    Unchecked,  ///< The store cannot inspect its files.
    Intact,     ///< Also an empty directory.
    /// The last append is incomplete, the store has no record of its sync, and an interrupted
    /// write explains its bytes. Opening the store drops it, and the node takes it for a crash.
    TornTail,
    /// Data that was synced is damaged or missing. Opening the store fails.
    Damaged,
  };
  Condition condition = Condition::Unchecked;
  std::string detail{};  ///< For TornTail and Damaged: the file, the byte and what was found.
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  /// For TornTail: opening the store drops this file's bytes from `torn_offset` on. The node keeps
  /// a copy of them. It is empty if no bytes are dropped.
  std::filesystem::path torn_file{};
  std::uint64_t torn_offset = 0;
};

/// Verifies a store's files on any thread while the store is in use. It calls `pace` with the size
/// of each read, and stops if that returns false. Returns the first damage; empty if there is none.
using StoreScrub = std::function<std::string(const std::function<bool(std::uint64_t)>& pace)>;

/// What can be read of one log in a damaged store.
struct LogRemains {
  InstanceId instance{};
  Recovered log{};       ///< Any records, and the whole snapshot, may be missing.
  bool has_end = false;  ///< No record is missing after the last one, apart from a torn tail.
};

class Store {
 public:
  virtual ~Store() = default;

  /// Everything durable of one instance. An instance never written is empty. A
  /// record damaged at the end of the log (a torn write) is cut off; damage
  /// before the end is an error that names it.
  virtual Result<Recovered> recover(InstanceId instance) = 0;

  /// Applies the changes in order, all or none after a crash. Durable only
  /// after the next sync. Precondition: recover was called for each instance.
  virtual Status append(std::span<const StoreChange> changes) = 0;

  /// Effect: all appends so far survive a crash of the machine.
  virtual Status sync() = 0;

  /// Like recover, but the records may come as Recovered::stream, which reads them from disk.
  virtual Result<Recovered> recover_as_stream(InstanceId instance) { return recover(instance); }

  /// Hands over what the store no longer needs and is slow to free, such as removed files that are
  /// still open; null if there is nothing. The caller may destroy it on any thread while it goes on
  /// using the store, and does so before it destroys the store.
  virtual std::shared_ptr<void> take_garbage() { return nullptr; }

  /// A scrub of all that is synced now; empty if the store has none. It may outlive the store.
  virtual StoreScrub begin_scrub() { return {}; }
  /// Describes a needed file that is missing or shortened; empty if there is none. An error means
  /// that a restart would not find further appends. Called every second, so it reads no content.
  virtual Result<std::string> find_missing_file() { return std::string{}; }
  /// The store is damaged and will be replaced. Until then it should not read old data to move it.
  virtual void stop_compacting() {}
  /// Returns true if the store will call `retry`, on any thread, when it lacks that many bytes of
  /// disk (0: a descriptor), and repeat the system call as long as `retry` returns true.
  virtual bool on_shortage(const std::function<bool(std::uint64_t)>& /*retry*/) { return false; }
  /// Space is short. Frees obsolete data, and uses at most `room` more bytes to do so. It may sync.
  virtual Status reclaim(std::uint64_t /*room*/) { return {}; }
};

class StoreFactory {
 public:
  virtual ~StoreFactory() = default;
  /// Whether anything outlives the process; false for the memory store.
  virtual bool durable() const = 0;
  /// `directory` exists, belongs to this store alone and outlives it.
  virtual Result<std::unique_ptr<Store>> open(const std::filesystem::path& directory,
                                              const Config& config) const = 0;
  /// Checks every file of a store that is not open, and changes nothing. An error means that the
  /// check could not be made (no permission, a later format), not that data is damaged.
  virtual Result<StoreReport> inspect(const std::filesystem::path& /*directory*/,
                                      const Config& /*config*/) const {
    return StoreReport{};
  }
  /// Opens a damaged store with the longest intact prefix of what was written to it. The files
  /// may be changed, so `directory` should be a copy.
  virtual Result<std::unique_ptr<Store>> open_damaged(const std::filesystem::path& directory,
                                                      const Config& config) const {
    return open(directory, config);
  }
  /// Reads every intact record of a damaged store that is not open, and changes nothing.
  virtual std::vector<LogRemains> read_remains(const std::filesystem::path& /*directory*/,
                                               const Config& /*config*/) const {
    return {};
  }
};

}  // namespace parley
