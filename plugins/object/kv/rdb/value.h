// SPDX-License-Identifier: Apache-2.0
//
// The value of one key in the RDB format, as files and the payloads of DUMP both hold it. Every
// encoding of Redis and Valkey is read. Values are written in the plain encodings, which Redis
// converts when it loads them.
#pragma once

#include <memory>
#include <string>

#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/rdb/format.h"
#include "plugins/object/kv/rdb/input.h"
#include "plugins/object/kv/rdb/output.h"

namespace parley::kv::rdb {

struct Value {
  std::string text{};
  std::unique_ptr<Collection> collection{};  ///< Null for a string.
  bool had_idempotent_ids = false;           ///< A stream had IDs of XADD IDMP, which are not kept.

  /// Redis has no key without elements, except for a stream.
  bool is_empty() const {
    return collection != nullptr && collection->size() == 0 && collection->type() != Type::Stream;
  }
};

struct ValueRules {
  bool is_valkey = false;
  bool has_field_deadlines = true;
  bool has_all_encodings = true;  ///< False: only those that RESTORE took in cluster version 4.
  bool has_active_times = false;  ///< False: a consumer counts as active when it was last seen.
};

/// The result is meaningless if the input has failed. A collection that is charged more than
/// `charge_max` fails it.
Value read_value(Input& in, Encoding encoding, ChargeLimit charge_max, const ValueRules& rules);
Value read_stream(Input& in, Encoding encoding, ChargeLimit charge_max, const ValueRules& rules);
/// Whether reading may go on: the input has not failed, and the collection is not too large.
bool within_charge(Input& in, const Collection& collection, ChargeLimit charge_max);

/// Writes one value in parts. The entry must outlive it, and must not change.
class ValueWriter {
 public:
  virtual ~ValueWriter() = default;
  /// Appends about `size` bytes, or does a similar amount of work. False: the value is complete.
  virtual bool write(Output& out, std::size_t size) = 0;
};

Encoding encoding_of(const Entry& entry, bool for_valkey);
/// The lowest version of the format that has an encoding which `encoding_of` returns.
unsigned version_with(Encoding encoding);
/// Precondition: the entry holds a collection. A string is written with Output::string.
std::unique_ptr<ValueWriter> collection_writer(const Entry& entry, Encoding encoding);
std::unique_ptr<ValueWriter> stream_writer(const Collection& stream, Encoding encoding);

}  // namespace parley::kv::rdb
