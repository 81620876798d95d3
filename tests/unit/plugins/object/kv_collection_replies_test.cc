// SPDX-License-Identifier: Apache-2.0
//
// The expected replies in this file are those of redis-server 7.0.
#include "tests/unit/plugins/object/kv_collection_fixture.h"

namespace parley::kv::collection_test {
namespace {

class CollectionRepliesTest : public CollectionTest {
 protected:
  void expect_replies(std::initializer_list<std::pair<const char*, const char*>> steps) {
    for (const auto& [line, expected] : steps) EXPECT_EQ(ask(line), expected) << line;
  }
};

TEST_F(CollectionRepliesTest, HashesReplyAsRedisDoes) {
  expect_replies({
      {"hset h b 1 a 2 c 3", ":3"},
      {"hset h a 4 d 5", ":1"},
      {"hdel h b x", ":1"},
      {"hmset h b 6", "OK"},
      {"hsetnx h b 7", ":0"},
      {"hgetall h", "{a 4 c 3 d 5 b 6}"},
      {"hgetall none", "{}"},
      {"hkeys h", "[a c d b]"},
      {"hvals h", "[4 3 5 6]"},
      {"hmget h a x", "[4 nil]"},
      {"hstrlen h a", ":1"},
      {"hexists h x", ":0"},
      {"hlen h", ":4"},
      {"hscan h 0 count 1 match [ab]", "[0 [a 4 b 6]]"},
      {"hrandfield h 9 withvalues", "pairs[[a 4] [c 3] [d 5] [b 6]]"},
      {"hincrby h a -5", ":-1"},
      {"hincrbyfloat h a 0.1", "-0.9"},
      {"hincrby h a 1", "ERR hash value is not an integer"},
      {"hincrby h c 9223372036854775807", "ERR increment or decrement would overflow"},
      {"hset h a 1 b", "ERR wrong number of arguments for 'hset' command"},
      {"hset h t text", ":1"},
      {"hincrbyfloat h t 1", "ERR hash value is not a float"},
      {"hincrbyfloat new a inf", "ERR value is NaN or Infinity"},
      {"exists new", ":0"},
      {"set s 1", "OK"},
      {"hincrby s a x", "ERR value is not an integer or out of range"},
      {"hincrbyfloat s a x", "ERR value is not a valid float"},
      {"hscan s x", "ERR invalid cursor"},
      {"hscan s 0 x", "WRONGTYPE"},
      {"hscan none 0 x", "[0 []]"},
      {"hscan h 0 type hash", "ERR syntax error"},
      {"hrandfield s 1 x", "ERR syntax error"},
      {"hrandfield h -9223372036854775807 withvalues", "ERR value is out of range"},
      {"type h", "hash"},
  });
}

TEST_F(CollectionRepliesTest, SetsReplyAsRedisDoes) {
  expect_replies({
      {"sadd a 10 -3 2 2", ":3"},
      {"sadd b 2 10 7", ":3"},
      {"smembers a", "set[-3 2 10]"},
      {"sscan a 0 count 1", "[0 [-3 2 10]]"},
      {"srandmember a 5", "[-3 2 10]"},
      {"smismember a 2 02", "[:1 :0]"},
      {"sunion a b none", "set[-3 2 7 10]"},
      {"sinter a b", "set[2 10]"},
      {"sdiff a b a", "set[]"},
      {"sdiff a b", "set[-3]"},
      {"sintercard 2 a b limit 1", ":1"},
      {"sintercard 3 a b", "ERR Number of keys can't be greater than number of args"},
      {"sintercard 0 a", "ERR numkeys should be greater than 0"},
      {"sintercard 1 a limit -1", "ERR LIMIT can't be negative"},
      {"set s 1", "OK"},
      {"sinter none s", "WRONGTYPE"},
      {"smove none s 1", ":0"},
      {"smove a s 1", "WRONGTYPE"},
      {"smove a a 2", ":1"},
      {"smove a b -3", ":1"},
      {"sunionstore s a b", ":4"},
      {"sinterstore s a none", ":0"},
      {"exists s", ":0"},
      {"spop a 0", "set[]"},
      {"spop a x", "ERR value is out of range, must be positive"},
      {"spop a 1 2", "ERR syntax error"},
      {"spop none", "nil"},
      {"spop a 9", "set[2 10]"},
      {"exists a", ":0"},
      {"srandmember none 3", "[]"},
  });
}

TEST_F(CollectionRepliesTest, ListsReplyAsRedisDoes) {
  expect_replies({
      {"rpush l a b c a", ":4"},
      {"lpush l y z", ":6"},
      {"lpushx none a", ":0"},
      {"lrange l -100 2", "[z y a]"},
      {"lpos l a rank -1 count 0", "[:5 :2]"},
      {"lpos l a maxlen 2", "nil"},
      {"lpos l a count -1", "ERR COUNT can't be negative"},
      {"linsert l after b x", ":7"},
      {"linsert l before q x", ":-1"},
      {"lrem l -1 a", ":1"},
      {"lset l -1 d", "OK"},
      {"lset l 6 d", "ERR index out of range"},
      {"lset none x d", "ERR no such key"},
      {"lindex none x", "nil"},
      {"lindex l -9223372036854775808", "nil"},
      {"rpop l 2", "[d x]"},
      {"lpop l 0", "[]"},
      {"lpop none 1", "nil[]"},
      {"lpop l 1 2", "ERR wrong number of arguments for 'lpop' command"},
      {"lmove l m left right", "z"},
      {"rpoplpush l l", "b"},
      {"lmpop 2 none l right count 2", "[l [a y]]"},
      {"lmpop 1 none left", "nil[]"},
      {"lmpop 2 l left", "ERR syntax error"},
      {"lmpop 1 l left count 0", "ERR count should be greater than 0"},
      {"blpop none m 0", "[m z]"},
      {"blpop l -1", "ERR timeout is negative"},
      {"blmpop x 0 l left", "ERR numkeys should be greater than 0"},
      {"blmove l m up left x", "ERR syntax error"},
      {"set s 1", "OK"},
      {"lmove l s left left", "WRONGTYPE"},
      {"lrange l 0 -1", "[b]"},
      {"ltrim l 1 0", "OK"},
      {"exists l", ":0"},
  });
}

TEST_F(CollectionRepliesTest, SortedSetsReplyAsRedisDoes) {
  expect_replies({
      {"zadd z 1 a 2 b 2 c -inf low 1.1 d -0 zero", ":6"},
      {"zrange z 0 -1 withscores",
       "pairs[[low ,-inf] [zero ,0] [a ,1] [d ,1.1000000000000001] [b ,2] [c ,2]]"},
      {"zadd z gt ch 0 a 3 b 5 e", ":2"},
      {"zadd z xx incr 1 none", "nil"},
      {"zadd z nx xx 1 a", "ERR XX and NX options at the same time are not compatible"},
      {"zadd z incr 1 a 2 b", "ERR INCR option supports a single increment-element pair"},
      {"zadd z 9 a x b", "ERR value is not a valid float"},
      {"zincrby z inf low", "ERR resulting score is not a number (NaN)"},
      {"zmscore z a d none", "[,1 ,1.1000000000000001 nil]"},
      {"zrevrank z b", ":1"},
      {"zcount z (1 3", ":3"},
      {"zrangebyscore z ( 1e999 limit 1 2", "[d c]"},
      {"zrevrangebyscore z +inf (0 limit 1 2", "[b c]"},
      {"zrangebyscore z 0 9 limit -1 2", "[]"},
      {"zrange z 0 1 rev", "[e b]"},
      {"zrange z 0 1 limit 0 1",
       "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"},
      {"zrange z x 1 byscore", "ERR min or max is not a float"},
      {"zrangestore y z 3 1 byscore rev", ":4"},
      {"zscan y 0 count 1", "[0 [a 1 d 1.1000000000000001 c 2 b 3]]"},
      {"zpopmin y", "[a ,1]"},
      {"zpopmax y 1", "pairs[[b ,3]]"},
      {"zmpop 2 none y min", "[y [[d ,1.1000000000000001]]]"},
      {"bzpopmax none y 0", "[y c ,2]"},
      {"zmpop 1 y max", "nil[]"},
      {"zremrangebyscore z -inf 0", ":2"},
      {"zremrangebyrank z -2 -1", ":2"},
      {"zrandmember z 9", "[c d a]"},
      {"zadd x 0 a 0 b 0 c 0 d", ":4"},
      {"zrangebylex x (a [c", "[b c]"},
      {"zrevrangebylex x + - limit 1 2", "[c b]"},
      {"zlexcount x + -", ":0"},
      {"zlexcount x a b", "ERR min or max not valid string range item"},
      {"zremrangebylex x - (c", ":2"},
  });
}

TEST_F(CollectionRepliesTest, SortedSetsCombineWithWeightsAndSets) {
  expect_replies({
      {"zadd a 1 x 2 y inf z", ":3"},
      {"zadd b 10 y -inf z", ":2"},
      {"sadd s x y", ":2"},
      {"zunion 2 a b withscores", "pairs[[z ,0] [x ,1] [y ,12]]"},
      {"zunion 3 a b s weights 0 2 3 aggregate max withscores", "pairs[[z ,0] [x ,3] [y ,20]]"},
      {"zinter 3 a b s aggregate min withscores", "pairs[[y ,1]]"},
      {"zinter 2 b a weights 1 0 withscores", "pairs[[z ,0] [y ,10]]"},
      {"zdiff 2 a b withscores", "pairs[[x ,1]]"},
      {"zdiff 3 a none s", "[z]"},
      {"zintercard 2 a s limit 1", ":1"},
      {"zunionstore a 2 a a", ":3"},
      {"zscore a y", ",4"},
      {"zinterstore a 2 a none", ":0"},
      {"exists a", ":0"},
      {"zunion 0 b", "ERR at least 1 input key is needed for 'zunion' command"},
      {"zunion 2 b", "ERR syntax error"},
      {"zunion 1 b weights x", "ERR weight value is not a float"},
      {"zdiff 1 b weights 1", "ERR syntax error"},
      {"zunionstore a 1 b withscores", "ERR syntax error"},
      {"set t 1", "OK"},
      {"zunion 1 t weights x", "WRONGTYPE"},
  });
}

TEST_F(CollectionRepliesTest, SortTakesWeightsAndResultsFromOtherKeys) {
  expect_replies({
      {"rpush l 3 10 2 1.5", ":4"},
      {"mset w3 1 w10 1 w2 -1 n3 three", "OK"},
      {"hset h10 f b", ":1"},
      {"hset h2 f a", ":1"},
      {"sort l", "[1.5 2 3 10]"},
      {"sort l alpha desc limit 1 2", "[2 10]"},
      {"sort_ro l by w* get # get n*", "[2 nil 1.5 nil 10 nil 3 three]"},
      {"sort l by h*->f alpha get h*->f", "[nil nil a b]"},
      {"sort l by nosort desc limit 0 3", "[1.5 2 10]"},
      {"sort l by n*", "ERR One or more scores can't be converted into double"},
      {"sort l get n* store out", ":4"},
      {"lrange out 2 3", "[three ]"},
      {"sort none store out", ":0"},
      {"exists out", ":0"},
      {"sort_ro l store out", "ERR syntax error"},
      {"sort h2", "WRONGTYPE"},
      {"sadd s b c a", ":3"},
      {"sort s by nosort store out", ":3"},
      {"lrange out 0 -1", "[a b c]"},
      {"zadd z 1 b 2 a", ":2"},
      {"sort z by nosort", "[b a]"},
  });
}

}  // namespace
}  // namespace parley::kv::collection_test
