// SPDX-License-Identifier: Apache-2.0
//
// What a session asks of its port, and the parts of an encoded call or result that the port reads
// without copying them.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>

#include "apps/kv/served_names.h"
#include "core/api/call.h"

namespace parley::resp {

/// Not a port of any instance. The answer is Ok once the object has reached Ask::cluster_version,
/// or NotSupported with the reason why it does not.
inline constexpr PortId port_await_version{0xFFFF};

/// A call to submit to an instance.
struct Ask {
  PortId port;
  Bytes value;
  std::shared_ptr<const Served> served{};  ///< Null: the port's own object.
  bool has_id = false;
  std::uint32_t cluster_version = 0;  ///< For port_await_version.

  /// How many commands the method has, if they may share a batch with those of other clients.
  /// Several are a PARLEY.BATCH.
  std::uint32_t batchable = 0;
  bool reads = false;           ///< Those commands change nothing.
  bool scalar_replies = false;  ///< Their replies cannot be large.
  bool followed_large = false;  ///< A batch has ended before them, because of large replies.
  /// The size of the client's last reply that could have been large.
  std::size_t likely_reply_bytes = 0;
  /// If the reply would be larger than this, the object applies nothing. 0: there is no such limit.
  std::size_t reply_limit = 0;
  bool exceeded_reply_limit = false;  ///< The call is repeated with space for any reply.

  void allow_large_reply() {
    exceeded_reply_limit = true;
    batchable = 0;
  }
};

/// A large method is replicated in pieces, and gets one more second for every 8 MiB.
inline Duration timeout_for(Duration request_timeout, std::size_t method_size) {
  const auto seconds = static_cast<std::int64_t>(method_size >> 23);
  return std::min<Duration>(request_timeout + seconds * Duration{1s}, call_timeout_max);
}

/// An encoded Call without an id, whose method is `start` followed by `rest`.
inline Bytes encode_call_of_parts(bool reads, Duration timeout, ByteView start, ByteView rest) {
  Bytes out;
  out.reserve(start.size() + rest.size() + 24);
  Writer writer{out};
  writer.u8(static_cast<std::uint8_t>(reads ? CallMode::AtLeastOnce : CallMode::ExactlyOnce));
  writer.varint(0);
  writer.varint(static_cast<std::uint64_t>(timeout.count()));
  writer.varint(start.size() + rest.size());
  writer.raw(start);
  writer.raw(rest);
  return out;
}

struct CallParts {
  Duration timeout;
  ByteView method;
};
/// Precondition: `call` is an encoded Call.
inline CallParts parts_of_call(ByteView call) {
  Reader reader{call};
  reader.u8();
  reader.varint();
  const Duration timeout{static_cast<std::int64_t>(reader.varint())};
  return {timeout, reader.bytes()};
}

/// The value of an encoded CallResult of this kind; nullopt for any other.
inline std::optional<ByteView> value_if(CallResultKind kind, std::optional<ByteView> result) {
  if (!result) return std::nullopt;
  Reader reader{*result};
  if (reader.u8() != static_cast<std::uint8_t>(kind)) return std::nullopt;
  const ByteView value = reader.bytes();
  return reader.finished(value);
}

}  // namespace parley::resp
