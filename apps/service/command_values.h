// SPDX-License-Identifier: Apache-2.0
//
// The arguments of a command, and the replies that every entry point builds and reads.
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

// These return nothing, or 0, for a reply of another type.
inline std::span<const CommandReply> items_in(const CommandReply& reply) {
  const auto* const items = std::get_if<CommandReply::Array>(&reply.value);
  return items == nullptr ? std::span<const CommandReply>{} : std::span{*items};
}
inline std::string_view text_in(const CommandReply& reply) {
  const auto* const text = std::get_if<std::string>(&reply.value);
  return text == nullptr ? "" : std::string_view{*text};
}
inline std::string_view error_in(const CommandReply& reply) {
  const auto* const error = std::get_if<CommandReply::Failure>(&reply.value);
  return error == nullptr ? "" : std::string_view{error->text};
}
inline std::int64_t number_in(const CommandReply& reply) {
  const auto* const number = std::get_if<std::int64_t>(&reply.value);
  return number == nullptr ? 0 : *number;
}

}  // namespace parley::resp
