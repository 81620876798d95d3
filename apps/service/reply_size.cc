// SPDX-License-Identifier: Apache-2.0
#include "apps/service/reply_size.h"

#include <algorithm>
#include <string>

namespace parley::resp {
namespace {

constexpr std::size_t value_reply_bytes = (std::size_t{512} << 10) + scalar_reply_bytes;

/// Each name has a space on both sides.
constexpr std::string_view commands_with_scalar_reply =
    " append bitcount bitop bitpos cas copy dbsize decr decrby del exists expire expireat"
    " expiretime flushall flushdb getbit hdel hexists hincrby hlen hmset hset hsetnx hstrlen incr"
    " incrby linsert llen lpush lpushx lrem lset ltrim move mset msetnx persist pexpire pexpireat"
    " pexpiretime psetex pttl publish rename renamenx restore rpush rpushx sadd scard sdiffstore"
    " setbit setex setnx setrange sintercard sinterstore sismember smove srem strlen sunionstore"
    " swapdb time touch ttl type unlink xack xadd xdel xlen xsetid xtrim zadd zcard zcount"
    " zdiffstore zincrby zintercard zinterstore zlexcount zrangestore zrank zrem zremrangebylex"
    " zremrangebyrank zremrangebyscore zrevrank zscore zunionstore ";

}  // namespace

ReplyClass reply_class_of(std::string_view name) {
  if (name == "set") return ReplyClass::ScalarWithoutOptions;
  if (name == "mget") return ReplyClass::ValuePerArgument;
  if (name == "keys" || name == "scan" || name.starts_with("parley.")) return ReplyClass::Any;
  const std::string word = std::string{" "}.append(name).append(" ");
  return !commands_with_scalar_reply.contains(word) ? ReplyClass::Value : ReplyClass::Scalar;
}

std::size_t reply_reservation(ReplyClass kind, std::size_t words_count) {
  switch (kind) {
    case ReplyClass::Scalar:
      return scalar_reply_bytes;
    case ReplyClass::ScalarWithoutOptions:
      return words_count == 3 ? scalar_reply_bytes : value_reply_bytes;
    case ReplyClass::Value:
      return value_reply_bytes;
    case ReplyClass::ValuePerArgument:
      return std::min(call_reply_bytes_max, (words_count - 1) * value_reply_bytes);
    case ReplyClass::Any:
      break;
  }
  return call_reply_bytes_max;
}

}  // namespace parley::resp
