// SPDX-License-Identifier: Apache-2.0
//
// The sizes that the port reserves for the replies of data commands before it makes a call. A
// reply may have 128 MiB, but a reservation of that size would let only a few commands run at a
// time. So the sizes are upper bounds only for numbers, statuses and values of up to 512 KiB, and
// the object refuses a call whose reply would be much larger. The port then reserves more space
// and repeats the call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace parley::resp {

/// The most that is reserved for one call.
inline constexpr std::size_t call_reply_bytes_max = std::size_t{8} << 20;
/// A batch runs no further command once its replies have this size.
inline constexpr std::size_t batch_reply_bytes = std::size_t{1} << 20;
/// Every call may have a reply of this size at its first attempt.
inline constexpr std::size_t reply_limit_min = std::size_t{2} << 20;
/// No reply of the object is larger.
inline constexpr std::size_t largest_reply_bytes = std::size_t{128} << 20;
inline constexpr std::size_t scalar_reply_bytes = 64;

enum class ReplyClass : std::uint8_t {
  Scalar,
  ScalarWithoutOptions,  ///< SET, which returns a value if it has the option GET.
  Value,                 ///< A value, or elements of one key.
  ValuePerArgument,
  Any,
};

/// `name` is in lower case.
ReplyClass reply_class_of(std::string_view name);
std::size_t reply_reservation(ReplyClass kind, std::size_t words_count);

}  // namespace parley::resp
