// SPDX-License-Identifier: Apache-2.0
//
// The request Op::Changes, with which a watch reads one page of the history. A page has whole
// revisions. The revision of its Reply says how far it reaches, which may be beyond its last
// change.
//
//   body   = change*
//   change = revision:varint is_deletion:u8 key:bytes pair:bytes previous:bytes
#pragma once

#include "plugins/object/mvcc/wire/operation.h"

namespace parley::mvcc {

struct ChangesRequest {
  std::int64_t first = 0;  ///< A revision.
  KeyRange keys{};
  bool wants_previous = false;

  std::string encode() const {
    std::string message;
    MessageWriter out{message};
    add_number(out, 1, first);
    add_text(out, 2, keys.key);
    add_text(out, 3, keys.end);
    add_number(out, 4, wants_previous ? 1 : 0);
    return message;
  }
  static std::optional<ChangesRequest> decode(Text message) {
    const Message in{message, "nttn"};
    if (!in.is_valid() || in.number(1) < 1) return std::nullopt;
    return ChangesRequest{in.number(1), {in.text(2), in.text(3)}, in.flag(4)};
  }
};

struct Change {
  std::int64_t revision = 0;
  bool is_deletion = false;
  Text key{};
  Text pair{};      ///< etcd's KeyValue.
  Text previous{};  ///< The same for what it replaced. Empty: nothing, or it is compacted.
};

inline void append_change(Bytes& page, const Change& change) {
  Writer out{page};
  out.varint(static_cast<std::uint64_t>(change.revision));
  out.flag(change.is_deletion);
  out.text(change.key);
  out.text(change.pair);
  out.text(change.previous);
}

/// The texts are borrowed from `page`.
inline std::optional<std::vector<Change>> decode_changes(Text page) {
  std::vector<Change> changes;
  Reader in{view_of(page)};
  while (in.remaining() > 0) {
    changes.push_back(
        {static_cast<std::int64_t>(in.varint()), in.flag(), in.text(), in.text(), in.text()});
  }
  return in.finished(std::move(changes));
}

}  // namespace parley::mvcc
