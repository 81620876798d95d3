// SPDX-License-Identifier: Apache-2.0
//
// Writes the numbers, strings and listpacks of the RDB format. Strings are never compressed:
// replicas must produce equal replies to DUMP, and the output of LZF depends on its build.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/bytes.h"
#include "plugins/object/kv/rdb/format.h"
#include "plugins/object/kv/string_value.h"

namespace parley::kv::rdb {

/// Appends to bytes that outlive it.
class Output {
 public:
  explicit Output(Bytes& out) : out_(out) {}

  void raw(std::string_view text) { out_.insert(out_.end(), text.begin(), text.end()); }
  void byte(std::uint64_t value) { out_.push_back(static_cast<std::uint8_t>(value)); }
  void encoding(Encoding encoding) { byte(static_cast<std::uint8_t>(encoding)); }
  void opcode(Opcode opcode) { byte(static_cast<std::uint8_t>(opcode)); }
  void little_endian(std::uint64_t number, std::size_t size);
  void big_endian(std::uint64_t number, std::size_t size);
  void length(std::uint64_t number);
  void string(std::string_view text);
  void string_value(StringValue value);

  std::size_t size() const { return out_.size(); }

 private:
  Bytes& out_;
};

class Listpack {
 public:
  void text(std::string_view text);
  void integer(std::int64_t number);
  /// Writes the listpack as one string.
  void write_to(Output& out) const;

 private:
  void end_element(std::size_t begin);

  Bytes elements_;
  std::size_t count_ = 0;
};

}  // namespace parley::kv::rdb
