// SPDX-License-Identifier: Apache-2.0
//
// The arguments of a command, and the replies that every entry point builds.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/command.h"

namespace parley::resp {

using Words = std::vector<std::string>;
using WordViews = std::span<const std::string_view>;

inline CommandReply ok_reply() {
  return {CommandReply::Status{"OK"}};
}
inline CommandReply failure(std::string text) {
  return {CommandReply::Failure{std::move(text)}};
}
inline CommandReply number_reply(std::uint64_t number) {
  return {static_cast<std::int64_t>(number)};
}

}  // namespace parley::resp
