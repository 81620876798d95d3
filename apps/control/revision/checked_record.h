// SPDX-License-Identifier: Apache-2.0
//
// A small file in a node's directory that holds one value after a checksum. The node must be able
// to do without it, because a damaged file reads like a missing one.
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/field_codec.h"

namespace parley::revision {

template <class Value>
std::optional<Value> read_checked_record(const FilePath& file) {
  const Result<std::string> text = file.read();
  if (!text) return std::nullopt;
  Reader in{view_of(*text)};
  const std::uint64_t checksum = in.u64();
  const ByteView body = in.rest();
  return fingerprint(body) == checksum ? decode_fields<Value>(body) : std::nullopt;
}

template <class Value>
Status write_checked_record(const FilePath& file, const Value& value) {
  const Bytes body = encode_fields(value);
  return file.replace(written([&](Writer& out) {
    out.u64(fingerprint(body));
    out.raw(body);
  }));
}

}  // namespace parley::revision
