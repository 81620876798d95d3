// SPDX-License-Identifier: Apache-2.0
//
// The names and types of the fields of etcd's messages, which only their JSON form needs.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace parley::etcd {

enum class Type : std::uint8_t {
  // Scalars.
  Bool,
  Int,
  Unsigned,
  Enum,
  Bytes,
  String,
  // Messages.
  Empty,
  ResponseHeader,
  KeyValue,
  Event,
  RangeRequest,
  RangeResponse,
  PutRequest,
  PutResponse,
  DeleteRequest,
  DeleteResponse,
  Compare,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
  CompactionRequest,
  HeaderResponse,  ///< Any response that has only a header.
  WatchRequest,
  WatchCreate,
  WatchCancel,
  WatchResponse,
  GrantRequest,
  LeaseRequest,
  LeaseResponse,
  LeasesResponse,
  Member,
  MemberListResponse,
  AlarmRequest,
  StatusResponse,
};

struct FieldSpec {
  std::uint32_t tag;
  std::string_view name;
  Type type;
  bool is_repeated = false;
  std::string_view words{};  ///< The names of an enum's values from 0 on, each before a space.
};

inline bool is_message(Type type) {
  return type >= Type::Empty;
}
/// A scalar has none.
std::span<const FieldSpec> fields_of(Type message);

}  // namespace parley::etcd
