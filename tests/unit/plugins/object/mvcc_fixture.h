// SPDX-License-Identifier: Apache-2.0
//
// etcd's requests, as the tests of the object `mvcc` and of its frontend write them.
#pragma once

#include <gtest/gtest.h>

#include "apps/lab/etcd/proto.h"
#include "plugins/object/mvcc/mvcc.h"

namespace parley::mvcc_test {

using etcd_lab::Fields;
using etcd_lab::Proto;
using mvcc::Code;
using mvcc::Op;
using mvcc::zero_key;

inline Proto key(std::string_view name) {
  return Proto{}.add(1, name);
}
inline Proto all_keys() {
  return key(zero_key).add(2, zero_key);
}
inline Proto put(std::string_view name, std::string_view value) {
  return key(name).add(2, value);
}
/// A step of a transaction: 1 is a range, 2 a put, 3 a deletion and 4 a transaction.
inline Proto step(std::uint32_t kind, const Proto& request) {
  return Proto{}.add(kind, request);
}

inline Bytes method_of(Op op, const Proto& request) {
  return mvcc::encode_method(true, std::array{mvcc::Request{op, text_of(request.bytes())}});
}

}  // namespace parley::mvcc_test
