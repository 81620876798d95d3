// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/proto.h"

namespace parley::etcd_lab {

Proto& Proto::add(std::uint32_t tag, std::int64_t number) {
  Writer out{bytes_};
  out.varint(tag << 3);
  out.varint(static_cast<std::uint64_t>(number));
  return *this;
}

Proto& Proto::add(std::uint32_t tag, std::string_view text) {
  Writer out{bytes_};
  out.varint(tag << 3 | 2);
  out.text(text);
  return *this;
}

Fields::Fields(std::string_view message) {
  for (Reader in{view_of(message)}; in.remaining() > 0;) {
    const std::uint64_t key = in.varint();
    if ((key & 7) == 2) {
      texts_.emplace(key >> 3, in.text());
    } else {
      numbers_[key >> 3] = static_cast<std::int64_t>(in.varint());
    }
  }
}

std::int64_t Fields::number(std::uint32_t tag) const {
  return numbers_.contains(tag) ? numbers_.at(tag) : 0;
}

std::string Fields::text(std::uint32_t tag) const {
  const auto found = texts_.find(tag);
  return found == texts_.end() ? "" : found->second;
}

std::vector<Fields> Fields::parts(std::uint32_t tag) const {
  std::vector<Fields> all;
  for (auto [at, end] = texts_.equal_range(tag); at != end; ++at) all.emplace_back(at->second);
  return all;
}

}  // namespace parley::etcd_lab
