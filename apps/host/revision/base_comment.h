// SPDX-License-Identifier: Apache-2.0
//
// `parley config get` begins a file with a comment that names the revision which it is based on,
// and `parley apply` refuses the file once the cluster has another one. The comment may be on any
// line. It is not part of the revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"

namespace parley::revision {

/// Nullopt if the text has no such comment. It is an error if the comment has no number.
Result<std::optional<std::uint64_t>> base_of(const std::string& text);
std::string without_base(std::string text);
/// Changes the comment in place, or adds it as the first line.
std::string with_base(std::string text, std::uint64_t number);

}  // namespace parley::revision
