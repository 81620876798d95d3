// SPDX-License-Identifier: Apache-2.0
//
// How every verb says that it has no result, where no file has a place to point at.
#pragma once

#include <string_view>

#include "apps/host/startup/exit_codes.h"
#include "core/base/result.h"

namespace parley {

/// For people on stderr; with `json` on stdout as JSON, as say_what_is_wrong has it. Returns
/// the exit code.
int fail(int code, std::string_view message, bool json = false);

inline int fail(const Error& error, bool json = false) {
  return fail(exit_code::of(error.code), error.message, json);
}

}  // namespace parley
