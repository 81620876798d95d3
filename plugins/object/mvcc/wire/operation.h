// SPDX-License-Identifier: Apache-2.0
//
// The requests of etcd's KV service, parsed and checked as far as that needs no state. The frontend
// uses them to tell reads from writes, and the object to run them. All texts are borrowed from the
// request.
#pragma once

#include <variant>
#include <vector>

#include "plugins/object/mvcc/wire/method.h"

namespace parley::mvcc {

/// As a key it precedes all others, and as the end of a range it means that there is no end.
inline constexpr Text zero_key{"\0", 1};

struct KeyRange {
  Text key{};
  Text end{};  ///< Empty: the range has only `key`.

  bool is_single() const { return end.empty(); }
  bool is_open() const { return end == zero_key; }
  bool ends_before(Text other) const {
    return is_single() ? key < other : !is_open() && end <= other;
  }
  bool contains(Text other) const { return key <= other && !ends_before(other); }
};

/// What a range is sorted by, or what a comparison looks at.
enum class Attribute : std::uint8_t { Key, Version, Created, Modified, Value, Lease, Unknown };

struct RangeRequest {
  KeyRange keys{};
  std::int64_t limit = 0;     ///< Up to 0: none.
  std::int64_t revision = 0;  ///< Up to 0: the latest.
  Attribute sorted_by = Attribute::Key;
  bool descends = false;
  bool is_serializable = false;
  bool keys_only = false;
  bool count_only = false;
  // A bound of 0 is none.
  std::int64_t modified_min = 0;
  std::int64_t modified_max = 0;
  std::int64_t created_min = 0;
  std::int64_t created_max = 0;
};

struct PutRequest {
  Text key{};
  Text value{};
  std::int64_t lease = 0;
  bool wants_previous = false;
  bool keeps_value = false;
  bool keeps_lease = false;
};

struct DeleteRequest {
  KeyRange keys{};
  bool wants_previous = false;
};

struct Comparison {
  enum Relation : std::uint8_t { Equal, Greater, Less, NotEqual, Any };
  KeyRange keys{};
  Attribute attribute = Attribute::Version;
  Relation relation = Equal;
  std::int64_t number = 0;
  Text value{};
};

struct Operation;

struct TxnRequest {
  std::vector<Comparison> comparisons;
  std::vector<Operation> success;
  std::vector<Operation> failure;
};

struct Operation {
  std::variant<RangeRequest, PutRequest, DeleteRequest, TxnRequest> request;
};

/// What an operation may do on any of its branches.
struct Reach {
  bool writes = false;
  bool adds_data = false;
  bool is_serializable = true;  ///< All of its reads allow an old state.
  bool has_ranges = false;      ///< Of more than one key.
  std::size_t operations = 0;
};

inline bool is_operation(Op op) {
  return op == Op::Range || op == Op::Put || op == Op::Delete || op == Op::Txn;
}

/// Precondition: is_operation(request.op).
Code parse_operation(const Request& request, Operation& parsed);
Reach reach_of(const Operation& operation);
/// For any request. `code` says what is wrong with it, as far as parse_operation would.
Reach reach_of(const Request& request, Code& code);

}  // namespace parley::mvcc
