// SPDX-License-Identifier: Apache-2.0
//
// Decides whether the crashes of an object's code keep it out of service.
#pragma once

#include "apps/control/code/object_code.h"
#include "apps/control/file_path.h"

namespace parley {

/// Any other cause is the name of a signal.
inline constexpr const char* fault_by_hang = "hang";
inline constexpr const char* fault_by_snapshot = "snapshot";

/// Why the node must start without the object; empty if it need not. apps/host/code/fault_record.h
/// writes the record.
std::string suspension_after_faults(const FilePath& record, const ObjectCode& code,
                                    std::uint64_t build);

}  // namespace parley
