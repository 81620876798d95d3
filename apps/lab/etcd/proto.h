// SPDX-License-Identifier: Apache-2.0
//
// Protocol buffers for the clients of the simulator and of tests. It shares no code with the
// plugins that they check.
#pragma once

#include <map>
#include <string>

#include "core/base/codec.h"

namespace parley::etcd_lab {

class Proto {
 public:
  Proto& add(std::uint32_t tag, std::int64_t number);
  Proto& add(std::uint32_t tag, std::string_view text);
  Proto& add(std::uint32_t tag, const Proto& message) { return add(tag, text_of(message.bytes_)); }
  const Bytes& bytes() const { return bytes_; }

 private:
  Bytes bytes_;
};

/// A field that is absent is 0 or empty.
class Fields {
 public:
  explicit Fields(std::string_view message);
  std::int64_t number(std::uint32_t tag) const;
  std::string text(std::uint32_t tag) const;
  Fields part(std::uint32_t tag) const { return Fields{text(tag)}; }
  std::vector<Fields> parts(std::uint32_t tag) const;
  /// In the header of a response.
  std::int64_t revision() const { return part(1).number(3); }

 private:
  std::map<std::uint64_t, std::int64_t> numbers_;
  std::multimap<std::uint64_t, std::string> texts_;
};

}  // namespace parley::etcd_lab
