// SPDX-License-Identifier: Apache-2.0
//
// Keeps the end of an RDB file, where the writer names a key that only some servers can read.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "core/base/codec.h"
#include "core/text/text.h"

namespace parley {

class RdbTail {
 public:
  /// Returns the part.
  ByteView add(ByteView part) {
    bytes_ += text_of(part.last(std::min(part.size(), size_max)));
    bytes_.erase(0, bytes_.size() - std::min(bytes_.size(), size_max));
    return part;
  }

  void warn_if_unportable() const {
    warn_of("\xFA\x15%needs-wide-listpacks", "Redis 8.8, Valkey 9.1 and later", "rdb-narrow");
    warn_of("\xFA\x17%needs-narrow-listpacks", "servers before Redis 8.8 and Valkey 9.1",
            "rdb-wide");
  }

 private:
  static constexpr std::size_t size_max = 128;
  static constexpr std::size_t end_size = 9;

  void warn_of(std::string_view field, std::string_view servers, std::string_view format) const {
    const std::size_t at = bytes_.find(field);
    if (at == std::string::npos) return;
    Reader rest{view_of(bytes_).subspan(at + field.size())};
    const std::string_view key = rest.text();
    if (rest.remaining() != end_size) return;
    fmt::print(
        stderr,
        "warning: {} refuse this file or abort on it, because the stream {} has a field or "
        "value of 16378 or 2097146 bytes; for them, use `parley objects export --format {}`\n",
        servers, printable(key), format);
  }

  std::string bytes_;
};

}  // namespace parley
