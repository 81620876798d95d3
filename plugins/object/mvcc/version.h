// SPDX-License-Identifier: Apache-2.0
//
// One change of one key: a value, or a deletion. It never changes and takes one allocation, so the
// trees of all clones refer to it with a pointer.
#pragma once

#include <compare>
#include <cstddef>
#include <cstring>

#include "core/base/bytes.h"
#include "plugins/object/mvcc/wire/message.h"

namespace parley::mvcc {

/// Orders all changes.
struct Moment {
  std::int64_t revision = 0;
  std::uint32_t step = 0;  ///< Counts the changes of that revision.
  friend auto operator<=>(const Moment&, const Moment&) = default;
};

class Version {
 public:
  /// A deletion has only its moment.
  struct Head {
    std::int64_t revision = 0;
    std::int64_t created = 0;
    std::int64_t number = 0;  ///< etcd's `version`, which is 1 when the key is created.
    std::int64_t lease = 0;
    std::uint32_t step = 0;
    std::uint32_t key_size = 0;  ///< The constructor sets it.
  };

  Version(Head head, Text key, Text value);

  std::int64_t revision() const { return read<std::int64_t>(offsetof(Head, revision)); }
  Moment moment() const { return {revision(), read<std::uint32_t>(offsetof(Head, step))}; }
  std::int64_t created() const { return read<std::int64_t>(offsetof(Head, created)); }
  std::int64_t number() const { return read<std::int64_t>(offsetof(Head, number)); }
  std::int64_t lease() const { return read<std::int64_t>(offsetof(Head, lease)); }
  bool is_deletion() const { return number() == 0; }
  Text key() const { return text_of(bytes_.view().subspan(sizeof(Head), key_size())); }
  Text value() const { return content().substr(key_size()); }

  /// Of its key and value.
  std::size_t size() const { return content().size(); }
  /// What a version of that size counts against the quota, with its places in the trees and the
  /// rounding of an allocator. The formula decides results, so it must not change.
  static std::uint64_t charge_for(std::size_t size) { return 128 + size + size / 8; }

  /// Writes the fields of etcd's KeyValue.
  void write_pair(MessageWriter& out, bool with_value = true) const;

 private:
  template <class Number>
  Number read(std::size_t offset) const {
    Number number;
    std::memcpy(&number, bytes_.view().data() + offset, sizeof number);
    return number;
  }
  std::size_t key_size() const { return read<std::uint32_t>(offsetof(Head, key_size)); }
  Text content() const { return text_of(bytes_.view().subspan(sizeof(Head))); }

  SharedBytes bytes_;
};

}  // namespace parley::mvcc
