// SPDX-License-Identifier: Apache-2.0
//
// What the service knows of a call or an invoke. ObjectService::submit reads it from the request
// once, without copying the method, and every later step uses the result. The views refer to the
// request's value, so they are valid until the request is first sent. Pure.
#pragma once

#include <string_view>

#include "apps/service/call_target.h"

namespace parley {

struct SubmittedCall {
  /// With a flag, a timestamp takes this many bytes.
  static constexpr std::size_t stamp_size_max = 9;

  /// A request to another port has no method. `target` is null if the object has been removed.
  SubmittedCall(PortId port, ByteView value, const resp::CallTarget* target);

  /// Gives the request the Command that consists of these two parts, which may refer to `value`.
  void replace_command(Bytes& value, ByteView start, ByteView rest = {});
  /// Whether the method stays within its limit with any timestamp and so many further bytes.
  bool has_room_for(std::size_t bytes) const {
    return method_size - stamp_size + stamp_size_max + bytes <= method_size_max;
  }

  // Only a call has these three.
  CallMode mode = CallMode::ExactlyOnce;
  Duration timeout{};
  bool has_id = false;

  std::size_t method_size = 0;
  /// The most that the engine and the backend take. apply_limits sets it if the method comes close.
  std::size_t method_size_max = SIZE_MAX;

  /// The encoded Command; empty if the method is none, as for an import or a DApp.
  ByteView command{};
  std::size_t stamp_size = 0;
  std::size_t words_count = 0;
  std::string_view first_word{};
  std::string_view name{};  ///< The first word after the prefixes.

 private:
  void read_command(ByteView encoded);

  ByteView head_{};     ///< What precedes the size of the method.
  ByteView wrapper_{};  ///< What precedes the command in the method of an invoke.
  ByteView id_{};
};

}  // namespace parley
