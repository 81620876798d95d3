// SPDX-License-Identifier: Apache-2.0
//
// A program cannot restore its log from peers, so its node must know by itself whether the store
// still has every acknowledged write. Each commit of such a write lengthens the store's own log.
// After the sync, and before any output leaves, a second sync puts that length into the file
// `STORE.receipt`. A store that is shorter than its receipt has lost acknowledged data, and a torn
// append beyond the receipt was never acknowledged.
//
//   file = slot slot                        (4096 bytes each, written in turn)
//   slot = length:u64 checksum:u64 zeros    (the checksum also covers the store's number)
#pragma once

#include <filesystem>

#include "core/api/store.h"

namespace parley {

/// No object has this id. Every record of its log is the store's number.
inline constexpr InstanceId host_instance{0};

class StoreReceipt {
 public:
  /// `place` is the store's directory.
  static std::filesystem::path file_of(const std::filesystem::path& place);
  /// Whether `own_log`, of host_instance, is shorter than a valid receipt for it says.
  static bool shows_loss(const std::filesystem::path& place, const Recovered& own_log);

  /// `store` has a number, and outlives this.
  explicit StoreReceipt(Store& store) : store_(store) {}
  ~StoreReceipt();
  StoreReceipt(const StoreReceipt&) = delete;
  StoreReceipt& operator=(const StoreReceipt&) = delete;

  /// Writes a receipt for all that the store holds, because programs act on what they recover.
  Status open(const std::filesystem::path& place);
  /// Syncs the store, and then its receipt.
  Status sync();

 private:
  Store& store_;
  std::filesystem::path file_;
  SharedBytes number_;
  LogIndex length_;
  int descriptor_ = -1;
};

}  // namespace parley
