// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/version.h"

namespace parley::mvcc {

Version::Version(Head head, Text key, Text value) {
  head.key_size = static_cast<std::uint32_t>(key.size());
  Bytes start(sizeof head + key.size());
  std::memcpy(start.data(), &head, sizeof head);
  std::ranges::copy(view_of(key), start.begin() + sizeof head);
  bytes_ = SharedBytes{start, view_of(value)};
}

void Version::write_pair(MessageWriter& out, bool with_value) const {
  add_text(out, 1, key());
  add_number(out, 2, created());
  add_number(out, 3, revision());
  add_number(out, 4, number());
  if (with_value) add_text(out, 5, value());
  add_number(out, 6, lease());
}

}  // namespace parley::mvcc
