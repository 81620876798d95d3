// SPDX-License-Identifier: Apache-2.0
//
// Encodes a struct from one list of its fields, so that its encoder and decoder cannot disagree.
// A struct takes part through an overload `fields_of(value)` that returns std::tie of its fields.
// The decoder does not check the range of an enumeration. The last field of a whole message may be
// a std::optional, which takes no bytes when it is empty, so that earlier releases can decode it
// then.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

#include "core/base/codec.h"
#include "core/base/limits.h"

namespace parley::revision {

template <class Value, class Struct>
concept MaybeConst = std::is_same_v<std::remove_const_t<Value>, Struct>;

template <class Value>
void write_field(Writer& out, const Value& value) {
  if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
    out.varint(static_cast<std::uint64_t>(value));
  } else if constexpr (std::is_same_v<Value, std::string>) {
    out.text(value);
  } else if constexpr (std::is_same_v<Value, Bytes>) {
    out.bytes(value);
  } else if constexpr (std::is_same_v<Value, PrincipalSet>) {
    out.principals(value);
  } else if constexpr (std::is_same_v<Value, PrincipalId> || std::is_same_v<Value, InstanceId>) {
    out.varint(value.value);
  } else if constexpr (requires { value.has_value(); }) {
    if (value) write_field(out, *value);
  } else if constexpr (requires { value.second; }) {
    write_field(out, value.first);
    write_field(out, value.second);
  } else if constexpr (requires { value.begin(); }) {
    out.varint(value.size());
    for (const auto& item : value) write_field(out, item);
  } else {
    std::apply([&](const auto&... field) { (write_field(out, field), ...); }, fields_of(value));
  }
}

template <class Value>
void read_field(Reader& in, Value& value) {
  if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
    const std::uint64_t number = in.varint();
    value = static_cast<Value>(number);
    if (static_cast<std::uint64_t>(value) != number) in.fail();
  } else if constexpr (std::is_same_v<Value, std::string>) {
    value = in.text();
  } else if constexpr (std::is_same_v<Value, Bytes>) {
    const ByteView bytes = in.bytes();
    value.assign(bytes.begin(), bytes.end());
  } else if constexpr (std::is_same_v<Value, PrincipalSet>) {
    value = in.principals(limits::principals_count_max);
  } else if constexpr (std::is_same_v<Value, PrincipalId> || std::is_same_v<Value, InstanceId>) {
    read_field(in, value.value);
  } else if constexpr (requires { value.has_value(); }) {
    if (in.remaining() > 0) read_field(in, value.emplace());
  } else if constexpr (requires { value.begin(); }) {
    std::uint64_t left = in.varint();
    if (left > limits::principals_count_max) in.fail();
    for (; left > 0 && in.ok(); --left) {
      if constexpr (requires { typename Value::key_type; }) {
        typename Value::key_type key{};
        read_field(in, key);
        if (!value.empty() && key <= value.rbegin()->first) in.fail();
        read_field(in, value[key]);
      } else {
        read_field(in, value.emplace_back());
      }
    }
  } else {
    std::apply([&](auto&... field) { (read_field(in, field), ...); }, fields_of(value));
  }
}

template <class Value>
Bytes encode_fields(const Value& value) {
  Bytes bytes;
  Writer out{bytes};
  write_field(out, value);
  return bytes;
}

template <class Value>
std::optional<Value> decode_fields(ByteView bytes) {
  Reader in{bytes};
  Value value{};
  read_field(in, value);
  return in.finished(std::move(value));
}

}  // namespace parley::revision
