// SPDX-License-Identifier: Apache-2.0
//
// `parley config get` begins a file with a comment that names the revision which it is based on,
// and `parley apply` refuses the file once the cluster has another one. The comment may be on any
// line. It is not part of the revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace parley::revision {

/// The rest of the line that begins with `prefix`; nullopt if there is none.
std::optional<std::string> comment_after(const std::string& text, std::string_view prefix);
std::string without_comment(std::string text, std::string_view prefix);
/// Changes that line in place, or adds it as the first one.
std::string with_comment(std::string text, std::string_view prefix, const std::string& rest);

/// Nullopt if the text has no base comment. It is an error if the comment has no number.
Result<std::optional<std::uint64_t>> base_of(const std::string& text);
std::string without_base(std::string text);
std::string with_base(std::string text, std::uint64_t number);

}  // namespace parley::revision
