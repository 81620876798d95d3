// SPDX-License-Identifier: Apache-2.0
//
// Protocol buffers for the clients of the simulator and of tests. It shares no code with the
// plugins that they check, and is all in this header, so that unit tests need not link the lab.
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

inline Proto& Proto::add(std::uint32_t tag, std::int64_t number) {
  Writer out{bytes_};
  out.varint(tag << 3);
  out.varint(static_cast<std::uint64_t>(number));
  return *this;
}

inline Proto& Proto::add(std::uint32_t tag, std::string_view text) {
  Writer out{bytes_};
  out.varint(tag << 3 | 2);
  out.text(text);
  return *this;
}

inline Fields::Fields(std::string_view message) {
  for (Reader in{view_of(message)}; in.remaining() > 0;) {
    const std::uint64_t key = in.varint();
    if ((key & 7) == 2) {
      texts_.emplace(key >> 3, in.text());
    } else {
      numbers_[key >> 3] = static_cast<std::int64_t>(in.varint());
    }
  }
}

inline std::int64_t Fields::number(std::uint32_t tag) const {
  return numbers_.contains(tag) ? numbers_.at(tag) : 0;
}

inline std::string Fields::text(std::uint32_t tag) const {
  const auto found = texts_.find(tag);
  return found == texts_.end() ? "" : found->second;
}

inline std::vector<Fields> Fields::parts(std::uint32_t tag) const {
  std::vector<Fields> all;
  for (auto [at, end] = texts_.equal_range(tag); at != end; ++at) all.emplace_back(at->second);
  return all;
}

}  // namespace parley::etcd_lab
