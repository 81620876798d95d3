// SPDX-License-Identifier: Apache-2.0
//
// What one change to an instance's log is on disk. A record says its own index, so
// that a log can be read from any file on, and reading a change twice does no harm.
#pragma once

#include <cstdint>
#include <vector>

#include "core/api/store.h"
#include "core/base/codec.h"

namespace parley::journal {

enum class ChangeKind : std::uint8_t { Append = 1, TruncateSuffix, TrimPrefix, Snapshot };

/// Views into whatever it was made from.
struct Change {
  InstanceId instance{};
  ChangeKind kind{};
  std::uint64_t index = 0;
  ByteView record{};
  std::vector<ByteView> chunks{};
};

/// `next`: the index that a record would get.
Change change_of(const StoreChange& change, std::uint64_t next);

void write_change(Writer& out, const Change& change);
/// Writes what precedes the record or the chunks.
void write_change_head(Writer& out, InstanceId instance, ChangeKind kind, std::uint64_t index);

}  // namespace parley::journal
