// SPDX-License-Identifier: Apache-2.0
//
// Converts the payloads of RESTORE to wide back-lengths (format.h) before they are logged. Release
// 0.3.0 misreads the narrow ones, so replicas of different releases would otherwise disagree.
#pragma once

#include <optional>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/meter.h"

namespace parley::kv::rdb {

inline constexpr std::size_t restore_payload_index = 3;

/// A quick test that is true of every unprepared method that `with_wide_payloads` changes.
bool may_have_narrow_payloads(ByteView method);
/// The new payload of a single command; nullopt if it needs none. If a listpack is damaged or
/// exceeds the meter, the payload is empty, so RESTORE refuses it.
std::optional<Bytes> wide_payload_of(Words command, Meter& meter);
/// The same for all commands of a method, which may grow by `room` bytes.
std::optional<Bytes> with_wide_payloads(const CommandView& method, std::size_t room, Meter meter);

}  // namespace parley::kv::rdb
