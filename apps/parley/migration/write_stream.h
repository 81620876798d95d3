// SPDX-License-Identifier: Apache-2.0
//
// Turns the bytes of an append-only file or of replication into writes. It follows SELECT, returns
// a transaction only when it is whole, and skips what changes no data.
#pragma once

#include "apps/kv/request_parser.h"
#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

struct RedisWrite {
  std::int64_t database = 0;
  Words words{};  ///< The name is in lower case.

  /// As the `kv` object takes it.
  Words addressed() const;
};

class WriteStream {
 public:
  explicit WriteStream(std::int64_t database = 0);

  void receive(ByteView bytes);
  /// One write, or those of a transaction. Empty: more bytes are needed, or there is a fault.
  std::vector<RedisWrite> next();

  const std::string& fault() const { return parser_.fault(); }
  /// The bytes up to the end of what `next` has returned or skipped.
  std::uint64_t consumed() const { return consumed_; }
  /// The bytes after that.
  std::uint64_t pending() const { return received_ - consumed_; }

 private:
  resp::RequestParser parser_;
  std::int64_t database_;
  bool is_in_transaction_ = false;
  std::vector<RedisWrite> writes_;
  std::uint64_t received_ = 0;
  std::uint64_t consumed_ = 0;
};

}  // namespace parley::migration
