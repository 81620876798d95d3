// SPDX-License-Identifier: Apache-2.0
//
// The commands that the differential test sends, as templates for random_commands.h. In a template,
// `$name` is one of that symbol's words, `a|b` is one of the alternatives, `[ ... ]` is optional
// and `{ ... }` occurs one to four times. Whatever makes two correct servers diverge is left out:
// generated stream ids, approximate trimming, and SPOP of only some members.
#pragma once

#include <map>
#include <string_view>
#include <vector>

namespace parley::e2e::templates {

using Lines = std::vector<std::string_view>;

inline const std::map<std::string_view, Lines> symbols = {
    {"$key", {"key:a", "key:b", "key:c", "key:d", "key:"}},
    {"$hash", {"hash:a", "hash:b"}},
    {"$list", {"list:a", "list:b", "list:c"}},
    {"$set", {"set:a", "set:b", "set:c"}},
    {"$zset", {"zset:a", "zset:b", "zset:c"}},
    {"$stream", {"stream:a", "stream:b"}},
    {"$any", {"key:a", "hash:a", "list:a", "set:a", "zset:a", "stream:a", "absent"}},
    {"$value",
     {"", "x", "10", "-7", "hello world", "a\r\nb", "007", "1.5",
      "a value that is somewhat longer than the sixty-four bytes that Redis stores compactly"}},
    {"$member", {"a", "b", "c", "d", "ab", "", "1", "2", "-3", "\xff\r\n"}},
    {"$number",
     {"0", "1", "-1", "7", "-30", "9223372036854775807", "-9223372036854775808",
      "9223372036854775808", "x", "", " 1", "+1", "01", "1.0"}},
    {"$index", {"0", "0", "1", "2", "5", "-1", "-1", "-3", "40", "-40"}},
    {"$count", {"0", "1", "1", "2", "2", "3", "10", "-1"}},
    {"$float", {"0", "1", "-1.5", "0.1", "2.5e3", "1e-5", "3.0", "inf", "nan", " 1", "x"}},
    {"$score", {"0", "1", "1", "2", "-1.5", "0.1", "3", "1e20", "inf", "-inf", "7", "2.25", "nan"}},
    {"$low", {"-inf", "-inf", "0", "(0", "1", "(1", "-2", "2.25", "+inf", "("}},
    {"$high", {"+inf", "+inf", "inf", "3", "(3", "1", "(7", "-inf", "x"}},
    {"$from", {"-", "-", "[a", "(a", "[1", "[", "+", "a"}},
    {"$to", {"+", "+", "[c", "(c", "[ab", "(", "-"}},
    {"$id", {"#", "#", "#-0", "#-1", "0", "0-0", "3", "1-x"}},
    {"$start", {"-", "-", "0", "#", "(#-0", "+"}},
    {"$end", {"+", "+", "+", "#", "(#-1", "-"}},
    {"$group", {"g1", "g1", "g2"}},
    {"$consumer", {"ann", "bob"}},
    {"$type", {"u1", "u8", "i8", "i5", "u63", "i64", "u64"}},
    {"$large", {"1000", "-1000", "4611686018427387903", "-4611686018427387903", "x"}},
    {"$offset", {"0", "1", "7", "8", "13", "100", "-1"}},
    {"$timeout", {"0", "1", "0.5", "0", "-1", "soon"}},
    {"$ttl", {"1000000", "2000000"}},
    {"$bad_ttl", {"0", "-1", "9223372036854775807", "soon", ""}},
    // Far in the future, both as seconds and as milliseconds.
    {"$moment", {"4102444800000", "4202444800000", "4302444800000"}},
    {"$sketch", {"sketch:a", "sketch:b", "sketch:c"}},
    {"$longitude", {"13.#", "13.3#", "15.#", "-73.#", "179.9#", "-179.9#", "181"}},
    {"$latitude", {"38.#1", "38.1#", "37.#7", "-33.#3", "70.#9"}},
    {"$distance", {"0", "5", "90", "300", "2000", "-1"}},
    {"$unit", {"km", "km", "KM", "mi", "m", "ft", "yards"}},
    {"$pattern", {"*", "key:?", "key:[ab]", "*:a", "[^k]*", "key:", "a*"}},
};

inline const Lines strings = {
    "GET $key",
    "SET $key $value|$number",
    "SET $key $value [ NX|XX ] [ GET ] [ EX|PX $ttl ]",
    "SET $key $value EXAT|PXAT $moment",
    "SET $key $value KEEPTTL",
    "SET $key $value EX $ttl PX $ttl",
    "SET $key $value NX XX",
    "SET $key $value EX $bad_ttl",
    "SETNX|GETSET|APPEND $key $value",
    "SETEX|PSETEX $key $ttl|$ttl|$bad_ttl $value",
    "GETDEL|STRLEN|INCR|DECR $key",
    "GETEX $key [ EX $ttl ]",
    "GETEX $key EXAT $moment",
    "GETEX $key PERSIST",
    "MGET { $key }",
    "MSET|MSETNX { $key $value }",
    "INCRBY|DECRBY $key $number",
    "GETRANGE $key $number $number",
    "GETRANGE $key $index $index",
    "SETRANGE $key $index|$number $value",
};

inline const Lines keys = {
    "DEL|UNLINK $any [ $any ]",
    "EXISTS|TOUCH { $any }",
    "TYPE|PERSIST|TTL|PTTL|EXPIRETIME|PEXPIRETIME $any",
    "RENAME|RENAMENX $key $key",
    "COPY $key $key [ REPLACE ]",
    "DBSIZE",
    "KEYS $pattern",
    "EXPIRE|PEXPIRE $any $ttl",
    "EXPIRE $any $bad_ttl",
    "EXPIREAT|PEXPIREAT $any $moment [ NX|XX|GT|LT|OR [ GT|LT ] ]",
};

/// The port answers these itself, so scripts do not get them.
inline const Lines connection = {
    "PING [ $value ]", "ECHO $value", "SELECT 0|99|soon", "FROB $key $value", "UNWATCH",
};

inline const Lines outside_transactions = {
    "EXEC|DISCARD",       "AUTH [ default ] $value",
    "HELLO 4|$value",     "HELLO 2 FROB",
    "CLIENT GETNAME",     "CLIENT SETNAME $key|$value",
    "CLIENT NO-EVICT on", "FLUSHDB|FLUSHALL [ ASYNC ]",
};

inline const Lines databases = {
    "MOVE $any 0|1|1|16",
    "SWAPDB 0|1 1|2|-1",
    "COPY $any $any [ DB 0|1 ] [ REPLACE ]",
    "RENAME|RENAMENX $any $any",
    "SCAN 0 COUNT 10000 [ MATCH $pattern ] [ TYPE string|hash|list|set|zset|stream ]",
    "RANDOMKEY",
};

inline const Lines bits_and_floats = {
    "SET $key $value|$float",
    "INCRBYFLOAT $key $float",
    "SUBSTR $key $index $index",
    "LCS $key $key [ LEN|IDX ] [ MINMATCHLEN $count ] [ WITHMATCHLEN ]",
    "SETBIT $key $offset 0|1|1|2",
    "GETBIT $key $offset",
    "BITCOUNT $key [ $index $index [ BYTE|BIT ] ]",
    "BITPOS $key 0|1 [ $index [ $index [ BYTE|BIT ] ] ]",
    "BITOP AND|OR|XOR $key { $key }",
    "BITOP NOT $key $key",
    "BITFIELD $key { [ OVERFLOW WRAP|SAT|FAIL ] SET|INCRBY $type $offset $index|$large }",
    "BITFIELD|BITFIELD_RO $key { GET $type $offset }",
};

inline const Lines hashes = {
    "HSET|HSET|HMSET $hash { $member|# $value }",
    "HSETNX $hash $member $value",
    "HGET|HEXISTS|HSTRLEN $hash $member",
    "HMGET|HDEL $hash { $member|# }",
    "HLEN|HKEYS|HVALS|HGETALL $hash",
    "HINCRBY $hash $member $number",
    "HINCRBYFLOAT $hash $member $float",
    "HRANDFIELD $hash [ $index [ WITHVALUES ] ]",
    "HSCAN $hash 0 COUNT 10000 [ MATCH $pattern ]",
};

inline const Lines lists = {
    "LPUSH|RPUSH $list { $member|# }",
    "LPUSH|RPUSH|LPUSHX|RPUSHX $list { $member }",
    "LPOP|RPOP $list [ $count ]",
    "LLEN $list",
    "LINDEX $list $index|$number",
    "LRANGE $list $index $index|$number",
    "LTRIM $list 0|1|$index -1|-2|$index",
    "LSET|LREM $list $index $member",
    "LINSERT $list BEFORE|AFTER $member $member",
    "LPOS $list $member [ RANK $index ] [ COUNT $count ] [ MAXLEN $count ]",
    "RPOPLPUSH $list $list",
    "LMOVE $list $list LEFT|RIGHT LEFT|RIGHT",
    "LMPOP 2|2|$count $list $list LEFT|RIGHT [ COUNT $count ]",
    "SORT|SORT_RO $list [ LIMIT $index $index ] [ DESC ] [ ALPHA ]",
    // Strings can hold null bytes, at which Redis stops comparing, so this list is never sorted.
    "SORT list:b BY nosort [ GET key:* ] [ GET hash:*->a ] [ STORE sorted ]",
    "LRANGE sorted 0 -1",
};

inline const Lines sets = {
    "SADD $set { $member|# }",
    "SADD|SREM|SMISMEMBER $set { $member }",
    "SCARD|SMEMBERS $set",
    "SISMEMBER $set $member",
    "SMOVE $set $set $member",
    "SINTER|SUNION|SDIFF { $set }",
    "SINTERSTORE|SUNIONSTORE|SDIFFSTORE $set $set [ $set ]",
    "SINTERCARD 2|2|$count $set $set [ LIMIT $count ]",
    "SRANDMEMBER $set [ $index ]",
    "SPOP $set 0|0|-1|10000",
    "SSCAN $set 0 COUNT 10000 [ MATCH $pattern ]",
    "SORT set:b ALPHA [ DESC ] [ STORE $list ]",
};

// Lexicographic ranges are defined only if all scores are equal, so they have a key of their own.
inline const Lines sorted_sets = {
    "ZADD $zset { $score $member|# }",
    "ZADD $zset [ NX|XX ] [ GT|LT ] [ CH ] { $score $member }",
    "ZADD $zset [ NX|XX|GT|LT ] INCR $score $member",
    "ZINCRBY $zset $score $member",
    "ZREM|ZMSCORE $zset { $member }",
    "ZSCORE|ZRANK|ZREVRANK $zset $member",
    "ZCARD $zset",
    "ZCOUNT|ZCOUNT|ZREMRANGEBYSCORE $zset $low $high",
    "ZRANGE|ZREVRANGE $zset $index $index [ WITHSCORES ] [ REV ]",
    "ZRANGE $zset $low $high BYSCORE [ LIMIT $index $index ] [ WITHSCORES ]",
    "ZRANGE $zset $high $low BYSCORE REV [ LIMIT $index $index ]",
    "ZRANGEBYSCORE $zset $low $high [ WITHSCORES ] [ LIMIT $index $index ]",
    "ZREVRANGEBYSCORE $zset $high $low [ WITHSCORES ] [ LIMIT $index $index ]",
    "ZRANGESTORE $zset $zset $index $index [ REV|BYSCORE ]",
    "ZREMRANGEBYRANK $zset $index $index",
    "ZPOPMIN|ZPOPMAX $zset [ $count ]",
    "ZMPOP 2|2|$count $zset $zset MIN|MAX [ COUNT $count ]",
    "ZUNION|ZINTER 2 $zset $zset|$set [ WEIGHTS 2|0 -1|0.5 ] [ AGGREGATE MIN|MAX ] [ WITHSCORES ]",
    "ZUNIONSTORE|ZINTERSTORE $zset 2 $zset $zset|$set [ WEIGHTS 2|x 1 ] [ AGGREGATE SUM|MAX ]",
    "ZDIFF 2|2|$count $zset $zset|$set [ WITHSCORES ]",
    "ZDIFFSTORE $zset 2 $zset $zset",
    "ZINTERCARD 2 $zset $zset|$set [ LIMIT $count ]",
    "ZRANDMEMBER $zset [ $index [ WITHSCORES ] ]",
    "ZSCAN $zset 0 COUNT 10000 [ MATCH $pattern ]",
    "ZADD lex { 0 $member|# }",
    "ZLEXCOUNT|ZLEXCOUNT|ZREMRANGEBYLEX lex $from $to",
    "ZRANGEBYLEX lex $from $to [ LIMIT $index $index ]",
    "ZREVRANGEBYLEX lex $to $from [ LIMIT $index $index ]",
    "ZRANGE lex $from $to BYLEX [ REV ]",
};

inline const Lines streams = {
    "XADD $stream #-*|#-1 { $member $value }",
    "XADD $stream #-* $member $value",
    "XADD $stream [ NOMKSTREAM ] [ MAXLEN|MINID [ = ] 10|5|$count ] $id $member $value",
    "XLEN $stream",
    "XRANGE $stream $start $end [ COUNT $count ]",
    "XREVRANGE $stream $end $start [ COUNT $count ]",
    "XREAD [ COUNT $count ] STREAMS $stream $stream $id $id|$",
    "XDEL $stream { $id }",
    "XTRIM $stream MAXLEN|MINID 10|#|$count",
    "XSETID $stream $id",
    "XGROUP CREATE $stream $group 0|$|$id [ MKSTREAM ] [ ENTRIESREAD $count ]",
    "XGROUP SETID $stream $group 0|$|$id",
    "XGROUP CREATECONSUMER|DELCONSUMER $stream $group $consumer",
    "XGROUP DESTROY $stream g2",
    "XREADGROUP GROUP $group $consumer [ COUNT $count ] [ NOACK ] STREAMS $stream >",
    "XREADGROUP GROUP $group $consumer [ COUNT $count ] STREAMS $stream >|0|$id",
    "XACK $stream $group { $id }",
    "XPENDING $stream $group [ $start $end $count [ $consumer ] ]",
    "XCLAIM $stream $group $consumer 0|$ttl { $id } [ RETRYCOUNT 5 ] [ FORCE ] [ JUSTID ]",
    "XAUTOCLAIM $stream $group $consumer 0|$ttl $start [ COUNT $count ] [ JUSTID ]",
    "XINFO GROUPS|STREAM $stream",
    "XINFO CONSUMERS $stream $group",
};

/// Sent only in transactions, where they do not wait.
inline const Lines blocking = {
    "BLPOP|BRPOP { $list } $timeout",
    "BRPOPLPUSH $list $list $timeout",
    "BLMOVE $list $list LEFT|RIGHT LEFT|RIGHT $timeout",
    "BLMPOP $timeout 2 $list $list LEFT|RIGHT [ COUNT $count ]",
    "BZPOPMIN|BZPOPMAX { $zset } $timeout",
    "BZMPOP $timeout 2 $zset $zset MIN|MAX [ COUNT $count ]",
    "XREAD BLOCK 0|10|-1 STREAMS $stream $id|$",
    "XREADGROUP GROUP $group $consumer BLOCK 0 STREAMS $stream >",
};

// Redis orders equal distances and unsorted results arbitrarily, so searches for many members
// store them.
inline const Lines sketches_and_places = {
    "PFADD $sketch|$sketch|$sketch|$any { $value|#|element:#|a-longer-element-number-# }",
    "PFCOUNT { $sketch } [ $any ]",
    "PFMERGE $sketch [ { $sketch } ]",
    "GEOADD places [ NX|XX ] [ CH ] { $longitude $latitude $member|# }",
    "GEODIST places|places|absent $member $member [ $unit ]",
    "GEOHASH places|places|key:a { $member }",
    ("GEOSEARCH places FROMLONLAT $longitude $latitude BYRADIUS $distance $unit ASC|DESC "
     "[ WITHDIST ] [ WITHHASH ]"),
    "GEOSEARCHSTORE near places FROMMEMBER $member BYBOX $distance $distance $unit",
    "GEORADIUS places $longitude $latitude $distance $unit STORE near",
    "GEORADIUSBYMEMBER_RO places $member $distance $unit ASC WITHDIST",
    "ZRANGE near 0 9 WITHSCORES",
};

/// What both Redis 8 and Valkey 9 have added.
inline const Lines newer = {
    "HSET $hash { $member $value }",
    "HINCRBY $hash $member 1",
    "HGETALL|HLEN $hash",
    "HSCAN $hash 0 COUNT 10000 NOVALUES",
    "HPEXPIREAT $hash $moment|$moment|1 [ NX|XX|GT|LT ] FIELDS 2 $member $member",
    "HEXPIREAT $hash 4102444800|1 FIELDS 1 $member",
    "HEXPIRE|HPEXPIRE $hash 0|-1 FIELDS 1 $member",
    "HEXPIRETIME|HPEXPIRETIME|HPERSIST|HGETDEL $hash FIELDS 2 $member $member",
    "HGETEX $hash [ PXAT $moment|1 ] FIELDS 2 $member $member",
    "HGETEX $hash PERSIST FIELDS 1 $member",
    "HSETEX $hash [ FNX|FXX ] [ PXAT $moment ] FIELDS 2 $member $value $member $value",
    "HSETEX $hash KEEPTTL FIELDS 1 $member $value",
    "SET $key $value IFEQ $value [ GET ]",
    "MSETEX 2 $key $value $key $value [ NX|XX ] [ PXAT $moment ]",
    "ZADD $zset $score $member",
    "ZRANK|ZREVRANK $zset $member WITHSCORE",
    "XADD last #-* f v",
    "XREAD STREAMS last|absent +",
    "GEOADD places $longitude $latitude $member",
    "GEOPOS places { $member }",
};

inline const Lines only_in_valkey = {
    "SET $key $value",
    "DELIFEQ $key $value",
    "HSETEX $hash NX|XX FIELDS 1 $member $value",
    "ZSCAN $zset 0 COUNT 10000 MATCH a NOSCORES",
};

// The digest is that of "w".
inline const Lines only_in_redis_8 = {
    "SET|APPEND $key $value|w",
    "SET $key $value IFEQ|IFNE $value",
    "DELEX $key [ IFEQ|IFNE $value ]",
    "DELEX $key IFDEQ|IFDNE aceee8f5de193e29",
    "DIGEST|GET $key",
    "BITOP DIFF|DIFF1|ANDOR|ONE $key { $key }",
    "XADD jobs [ KEEPREF|DELREF|ACKED MAXLEN 9 ] #-* f v",
    "XADD jobs #-* f v",
    "XGROUP CREATE jobs $group 0",
    "XREADGROUP GROUP $group $consumer [ NOACK ] STREAMS jobs >",
    "XDELEX jobs [ KEEPREF|DELREF|ACKED ] IDS 2 # $id",
    "XACKDEL jobs $group [ KEEPREF|DELREF|ACKED ] IDS 2 # $id",
    "XTRIM jobs MAXLEN 3|5 KEEPREF|DELREF|ACKED",
    "XPENDING jobs $group",
    "XRANGE jobs - +",
};

/// Each runs the command in ARGV, so that every kind of reply passes through Lua.
inline const Lines wrappers = {
    "return redis.call(unpack(ARGV))",
    "return redis.pcall(unpack(ARGV))",
    "redis.setresp(3) return redis.pcall(unpack(ARGV))",
    "local reply = redis.pcall(unpack(ARGV)) return {type(reply), reply}",
    "return cmsgpack.unpack(cmsgpack.pack(redis.call(unpack(ARGV))))",
    "redis.call('incr', 'calls') redis.call(unpack(ARGV)) return redis.call('get', 'calls')",
};

/// Each gets two keys and two values.
inline const Lines scripts = {
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    "redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[2])",
    "redis.call('append', KEYS[1], ARGV[1]) error(ARGV[2])",
    "redis.call('set', KEYS[1], (tonumber(ARGV[1]) or 1) / 3) return redis.call('get', KEYS[1])",
    "return {tonumber(ARGV[1]) or false, true, 2.9, {ARGV[2], {}}, nil, 'unreachable'}",
    "return {redis.status_reply('fine'), redis.error_reply('MINE ' .. #ARGV[1]), {double = 1.5}}",
    "return {{map = {key = ARGV[1]}}, {set = {member = true}}, {big_number = '12345678901234567'}}",
    "return cjson.encode({ARGV, tonumber(ARGV[1]) or cjson.null, {key = KEYS[1]}})",
    "return cjson.decode(ARGV[1])",
    "return cmsgpack.pack(ARGV, tonumber(ARGV[2]) or false)",
    "return {bit.tohex(bit.bxor(#ARGV[1], -7)), bit.lshift(#ARGV[2], 29), redis.sha1hex(ARGV[1])}",
    "return struct.pack('>Hs', #ARGV[1], ARGV[2])",
    "return string.format('%5.2f %q', tonumber(ARGV[1]) or 0, ARGV[2])",
    "return undefined",
    "return (",
};

}  // namespace parley::e2e::templates
