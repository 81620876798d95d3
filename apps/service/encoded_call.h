// SPDX-License-Identifier: Apache-2.0
//
// Reads and changes the parts of an encoded Call or CallResult without copying the method or the
// value, which may have many megabytes.
#pragma once

#include <algorithm>
#include <optional>

#include "core/api/call.h"

namespace parley::resp {

/// The most that the mode, the timeout, the size and the timestamp of a call take.
inline constexpr std::size_t call_head_size_max = 40;

/// A large method is replicated in pieces, and gets one more second for every 8 MiB.
inline Duration timeout_for(Duration request_timeout, std::size_t method_size) {
  const auto seconds = static_cast<std::int64_t>(method_size >> 23);
  return std::min<Duration>(request_timeout + seconds * Duration{1s}, call_timeout_max);
}

/// An encoded Call without an id, whose method is `start` followed by `rest_size` bytes that the
/// caller appends.
inline Bytes begin_call(bool reads, Duration timeout, ByteView start, std::size_t rest_size) {
  Bytes out;
  out.reserve(start.size() + rest_size + call_head_size_max);
  Writer writer{out};
  writer.u8(static_cast<std::uint8_t>(reads ? CallMode::AtLeastOnce : CallMode::ExactlyOnce));
  writer.varint(0);
  writer.varint(static_cast<std::uint64_t>(timeout.count()));
  writer.varint(start.size() + rest_size);
  writer.raw(start);
  return out;
}

inline Bytes encode_call_of_parts(bool reads, Duration timeout, ByteView start, ByteView rest) {
  Bytes out = begin_call(reads, timeout, start, rest.size());
  Writer{out}.raw(rest);
  return out;
}

struct CallParts {
  CallMode mode;
  Duration timeout;
  ByteView method;
  bool has_id;
};
/// Precondition: `call` is an encoded Call.
inline CallParts parts_of_call(ByteView call) {
  Reader reader{call};
  const auto mode = static_cast<CallMode>(reader.u8());
  reader.varint();
  const Duration timeout{static_cast<std::int64_t>(reader.varint())};
  const ByteView method = reader.bytes();
  return {mode, timeout, method, reader.remaining() > 0};
}

/// The value of an encoded CallResult of this kind; nullopt for any other.
inline std::optional<ByteView> value_if(CallResultKind kind, std::optional<ByteView> result) {
  if (!result) return std::nullopt;
  Reader reader{*result};
  if (reader.u8() != static_cast<std::uint8_t>(kind)) return std::nullopt;
  const ByteView value = reader.bytes();
  return reader.finished(value);
}

/// Whether the object deferred the method (stamp_deferrable_bit).
inline bool is_deferred(std::optional<ByteView> result) {
  const std::optional<ByteView> value = value_if(CallResultKind::Ok, result);
  return value && value->empty();
}

/// Replaces the timeout of an encoded Call and, if one is given, the timestamp of its Command.
void stamp_call(Bytes& call, Duration timeout, std::optional<std::uint64_t> stamp_ms);

/// A read must log the time before it may report that a key has expired. If `result` asks for that,
/// this turns `call` into such a write and returns true. Precondition: the method is a Command.
bool log_time_if_asked(Bytes& call, std::optional<ByteView> result);

}  // namespace parley::resp
