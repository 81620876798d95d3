// SPDX-License-Identifier: Apache-2.0
//
// One machine's log and snapshot slot as exploration keeps them, and the background
// writes that have not reached them yet.
#pragma once

#include <cstdint>
#include <vector>

#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/base/codec.h"

namespace parley {

/// The writes of one step, which become durable together.
struct UnsyncedStep {
  InstanceId instance;
  std::vector<Persist> changes{};
  std::size_t reports = 0;  ///< How many of them are WriteMode::Reported.

  void encode(Writer& out) const;
};

class DurableLog {
 public:
  void apply(const Persist& persist);
  Recovered recover() const;
  /// Canonical: equal logs, equal bytes.
  void encode(Writer& out) const;

 private:
  void trim_to(std::uint64_t index);

  std::uint64_t first_ = 1;  ///< Index of records_.front(), or of the next one.
  std::vector<SharedBytes> records_;
  std::uint64_t snapshot_index_ = 0;
  std::vector<SharedBytes> snapshot_;
};

}  // namespace parley
