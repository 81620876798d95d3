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
  explicit Output(Bytes& out, BackLengths form = BackLengths::Wide) : out_(out), form_(form) {}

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
  /// Whether the other form of back-lengths would have given other bytes.
  bool depends_on_form() const { return depends_on_form_; }

 private:
  friend class Listpack;

  Bytes& out_;
  BackLengths form_;
  bool depends_on_form_ = false;
};

class Listpack {
 public:
  /// `out` outlives it.
  explicit Listpack(Output& out) : out_(out) {}

  void text(std::string_view text);
  void integer(std::int64_t number);
  /// Writes the listpack as one string.
  void finish();

 private:
  void end_element(std::size_t begin);

  Output& out_;
  Bytes elements_;
  std::size_t count_ = 0;
};

}  // namespace parley::kv::rdb
