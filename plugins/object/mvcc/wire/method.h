// SPDX-License-Identifier: Apache-2.0
//
// The methods and results of the object `mvcc`, which the frontend `etcd` shares. Logs and backups
// hold these encodings, so no letter or number below may change.
//
//   method = a Command: MVCC.READ or MVCC.WRITE, and then one word for each request
//   word   = op:u8 message             etcd's request for that Op
//   result = reply* progress
//   reply  = op:u8 code:u8 revision:varint body:bytes      etcd's response without its header
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/base/codec.h"
#include "plugins/object/mvcc/wire/message.h"

namespace parley::mvcc {

inline constexpr Text read_word = "MVCC.READ";
inline constexpr Text write_word = "MVCC.WRITE";
/// The default of etcd's --max-request-bytes.
inline constexpr std::size_t request_size_max = std::size_t{1536} << 10;

enum class Op : char {
  Range = 'r',
  Put = 'p',
  Delete = 'd',
  Txn = 't',
  Compact = 'c',
  Grant = 'g',
  Revoke = 'v',
  KeepAlive = 'k',
  TimeToLive = 'l',
  Leases = 's',
  Changes = 'e',  ///< A page of the history; see changes.h.
};

enum class Code : std::uint8_t {
  Ok,
  Deferred,  ///< The method had done enough work. The request had no effect, and must be repeated.
  Malformed,
  EmptyKey,
  KeyNotFound,
  ValueProvided,
  LeaseProvided,
  TooManyOperations,
  DuplicateKey,
  InvalidSort,
  Compacted,
  FutureRevision,
  NoSpace,
  LeaseNotFound,
  LeaseExists,
  TtlTooLarge,
  RequestTooLarge,
  ReplyTooLarge,
  // Only the frontend gives the rest.
  TimedOut,
  NoLeader,
  TooManyRequests,
  Stopped,
};

/// A gRPC status. Clients of etcd recognize an error by its exact message.
struct RpcStatus {
  int code = 0;
  Text message{};
};
RpcStatus status_of(Code code);

/// How soon the object needs another writing method, even an empty one.
enum class Upkeep : std::uint8_t {
  None,
  Periodic,  ///< It needs the time.
  Urgent,    ///< It has left work for later methods.
};

/// The state of the object after a method.
struct Progress {
  std::int64_t applied = 0;  ///< Rises with each writing method, so it orders all states.
  std::int64_t revision = 0;
  std::int64_t compacted = 0;
  std::int64_t freed = 0;  ///< The memory of a compaction up to this revision has been freed.
  std::int64_t used_bytes = 0;
  std::int64_t quota_bytes = 0;  ///< 0: none.
  Upkeep upkeep = Upkeep::None;
};

struct Request {
  Op op;
  Text message;
};

struct Reply {
  Op op = Op::Range;
  Code code = Code::Ok;
  std::int64_t revision = 0;  ///< Of the store, after the request.
  Text body{};
};

struct Replies {
  std::vector<Reply> each{};
  Progress progress{};
};

/// The node gives the method its timestamp.
Bytes encode_method(bool writes, std::span<const Request> requests);
void append_reply(Bytes& result, const Reply& reply);
void append_progress(Bytes& result, const Progress& progress);
/// The bodies are borrowed from `result`, which may be any bytes.
std::optional<Replies> decode_replies(ByteView result);

}  // namespace parley::mvcc
