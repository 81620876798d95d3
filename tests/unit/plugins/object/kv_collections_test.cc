// SPDX-License-Identifier: Apache-2.0
//
// Hashes, sets, lists and sorted sets against simple models, and under clones, snapshots, the quota
// and the limit on replies.
#include <gmock/gmock.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "core/base/prng.h"
#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/list/list.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"
#include "tests/support/repetitions.h"
#include "tests/unit/plugins/object/kv_collection_fixture.h"

namespace parley::kv::collection_test {
namespace {

using ::testing::StartsWith;

std::string count_text(std::size_t count) {
  return ":" + std::to_string(count);
}

class CollectionsTest : public CollectionTest {
 protected:
  std::string pick(std::uint64_t bound) { return "e" + std::to_string(random.below(bound)); }

  /// Makes the keys h, s, l and z, each with the elements e0 to e(size - 1).
  void fill(std::size_t size) {
    Strings hset{"hset", "h"}, sadd{"sadd", "s"}, rpush{"rpush", "l"}, zadd{"zadd", "z"};
    for (std::size_t i = 0; i < size; ++i) {
      const std::string element = "e" + std::to_string(i);
      hset.insert(hset.end(), {element, element});
      sadd.push_back(element);
      rpush.push_back(element);
      zadd.insert(zadd.end(), {std::to_string(i), element});
    }
    for (const Strings& words : {hset, sadd, rpush, zadd}) {
      ASSERT_EQ(brief(call(words)), count_text(size));
    }
  }

  /// Runs `step` many times. Meanwhile clones must not change, and the object is replaced by what
  /// its snapshot restores.
  template <class Step>
  void run_steps(Step&& step) {
    for (std::uint64_t round = 0; round < repetitions(20) && !HasFailure(); ++round) {
      const std::unique_ptr<Object> clone = object.clone();
      const Bytes before = snapshot_of(object);
      for (int i = 0; i < 150; ++i) step();
      ASSERT_EQ(snapshot_of(*clone), before);
      const std::uint64_t used = object.memory_used();
      const Bytes after = snapshot_of(object);
      ASSERT_TRUE(object.restore(after));
      ASSERT_EQ(snapshot_of(object), after);
      ASSERT_EQ(object.memory_used(), used);
    }
  }

  void expect_refused(const Strings& words, const char* error_start) {
    const Bytes before = snapshot_of(object);
    EXPECT_THAT(brief(call(words)), StartsWith(error_start)) << words[0];
    EXPECT_TRUE(snapshot_of(object) == before) << words[0];
  }

  Prng random{24};
};

TEST_F(CollectionsTest, ASmallHashFollowsItsModelInTheOrderOfInsertion) {
  Strings fields;
  std::map<std::string, std::string> values;
  run_steps([&] {
    const std::string field = pick(200);
    if (random.below(3) == 0) {
      EXPECT_EQ(brief(call({"hdel", "h", field})), count_text(values.erase(field)));
      std::erase(fields, field);
    } else {
      const bool is_new = values.insert_or_assign(field, pick(1000)).second;
      EXPECT_EQ(brief(call({"hset", "h", field, values[field]})), is_new ? ":1" : ":0");
      if (is_new) fields.push_back(field);
    }
    if (random.below(20) > 0) return;
    Strings pairs;
    for (const std::string& name : fields) pairs.insert(pairs.end(), {name, values[name]});
    EXPECT_EQ(ask("hgetall h"), "{" + joined(pairs) + "}");
  });
}

TEST_F(CollectionsTest, SetsAndTheirAlgebraFollowTheirModel) {
  std::map<std::string, std::set<std::string>> sets;
  run_steps([&] {
    const std::string key = pick(4);
    const std::string member = pick(150);
    const std::uint64_t choice = random.below(20);
    if (choice < 15) {
      EXPECT_EQ(brief(call({"sadd", key, member})), sets[key].insert(member).second ? ":1" : ":0");
    } else if (choice < 17) {
      EXPECT_EQ(brief(call({"srem", key, member})), count_text(sets[key].erase(member)));
    } else if (choice < 18) {
      const Strings popped = items_of(call({"spop", key, "3"}));
      EXPECT_EQ(popped.size(), std::min<std::size_t>(3, sets[key].size()));
      for (const std::string& one : popped) EXPECT_EQ(sets[key].erase(one), 1U);
    } else {
      const Strings words{Strings{"sunion", "sinter", "sdiff"}[random.below(3)], key, pick(5),
                          pick(5)};
      std::set<std::string> expected = sets[key];
      for (const std::string& other : {words[2], words[3]}) {
        if (words[0] == "sunion") expected.insert(sets[other].begin(), sets[other].end());
        std::erase_if(expected, [&](const std::string& one) {
          return words[0] == (sets[other].contains(one) ? "sdiff" : "sinter");
        });
      }
      Strings found = items_of(call(words));
      std::ranges::sort(found);
      EXPECT_EQ(found, Strings(expected.begin(), expected.end())) << joined(words);
      EXPECT_EQ(brief(call({words[0] + "store", "e4", key, words[2], words[3]})),
                count_text(expected.size()));
      sets["e4"] = expected;
    }
  });
}

TEST_F(CollectionsTest, AListFollowsItsModel) {
  Strings list;
  run_steps([&] {
    const std::string element = pick(300);
    const auto found = std::ranges::find(list, element);
    const std::uint64_t choice = list.size() < 4 ? 0 : random.below(12);
    if (choice < 6) {
      list.insert(choice < 3 ? list.begin() : list.end(), element);
      EXPECT_EQ(brief(call({choice < 3 ? "lpush" : "rpush", "l", element})),
                count_text(list.size()));
    } else if (choice == 6) {
      EXPECT_EQ(ask("rpop l"), list.back());
      list.pop_back();
    } else if (choice == 7 && found != list.end()) {
      list.insert(found + 1, "new");
      EXPECT_EQ(brief(call({"linsert", "l", "after", element, "new"})), count_text(list.size()));
    } else if (choice == 8) {
      EXPECT_EQ(brief(call({"lrem", "l", "0", element})), count_text(std::erase(list, element)));
    } else if (choice == 9) {
      const std::size_t index = random.below(list.size());
      list[index] = element;
      EXPECT_EQ(brief(call({"lset", "l", std::to_string(index), element})), "OK");
    } else if (choice == 10) {
      EXPECT_EQ(ask("lmove l l left right"), list.front());
      std::ranges::rotate(list, list.begin() + 1);
    } else if (random.below(4) == 0) {
      EXPECT_EQ(ask("ltrim l 1 -2"), "OK");
      list = Strings(list.begin() + 1, list.end() - 1);
      EXPECT_EQ(items("lrange l 0 -1"), list);
    }
  });
}

TEST_F(CollectionsTest, ASortedSetFollowsItsModel) {
  std::set<std::pair<std::int64_t, std::string>> ranked;
  run_steps([&] {
    const std::string member = pick(600);
    const std::int64_t score = random.between(-40, 40);
    const auto erase_member = [&] {
      return std::erase_if(ranked, [&](const auto& one) { return one.second == member; });
    };
    const std::uint64_t choice = random.below(30);
    if (choice < 22) {
      EXPECT_EQ(brief(call({"zadd", "z", std::to_string(score), member})),
                count_text(1 - erase_member()));
      const auto added = ranked.emplace(score, member).first;
      const auto rank = std::distance(ranked.begin(), added);
      EXPECT_EQ(brief(call({"zrank", "z", member})), ":" + std::to_string(rank));
    } else if (choice < 26) {
      EXPECT_EQ(brief(call({"zrem", "z", member})), count_text(erase_member()));
    } else if (choice == 26) {
      EXPECT_EQ(
          brief(call({"zremrangebyscore", "z", std::to_string(score), std::to_string(score)})),
          count_text(std::erase_if(ranked, [&](const auto& one) { return one.first == score; })));
    } else {
      Strings expected;
      for (const auto& [one_score, one] : ranked) {
        if (one_score > score && one_score <= 20) expected.insert(expected.begin(), one);
      }
      EXPECT_EQ(items_of(call({"zrevrangebyscore", "z", "20", "(" + std::to_string(score)})),
                expected);
    }
  });
}

// Goal: some of these members become the first of a leaf, which its parent must learn at once.
TEST_F(CollectionsTest, EveryMemberIsFoundRightAfterItWasAdded) {
  Set set;
  for (int i = 0; i < 20'000; ++i) {
    const std::string member = std::to_string(i);
    ASSERT_TRUE(set.add(member));
    ASSERT_TRUE(CollectionView{set}.find(member).has_value()) << member;
  }
}

TEST_F(CollectionsTest, AScanReturnsEveryElementThatStaysWhileOthersChange) {
  fill(700);
  for (const Strings& names : {Strings{"hscan", "hdel", "h"}, Strings{"sscan", "srem", "s"},
                               Strings{"zscan", "zrem", "z"}}) {
    std::set<std::string> seen;
    std::string cursor = "0";
    int calls = 0;
    do {
      const auto reply = std::get<CommandReply::Array>(call({names[0], names[2], cursor}).value);
      cursor = brief(reply[0]);
      for (const std::string& item : items_of(reply[1])) seen.insert(item);
      call({names[1], names[2], pick(100)});
      ++calls;
    } while (cursor != "0");
    EXPECT_GT(calls, 50) << names[0];
    for (int i = 100; i < 700; ++i) EXPECT_TRUE(seen.contains("e" + std::to_string(i))) << i;
  }
}

TEST_F(CollectionsTest, APageIsBoundedByItsCountAndInBytes) {
  const struct {
    std::uint32_t version;
    std::string scan;
    std::size_t elements;
    std::size_t size;  ///< Of each value of a hash, or else of each member.
    std::string count;
    std::size_t largest_page;
  } cases[] = {
      {6, "hscan", 100, 65, "10", 100},   {6, "zscan", 100, 65, "10", 100},
      {7, "hscan", 512, 64, "10", 512},   {7, "zscan", 128, 64, "10", 128},
      {7, "hscan", 100, 65, "10", 10},    {7, "zscan", 100, 65, "10", 10},
      {7, "hscan", 10, 1 << 20, "99", 3}, {7, "zscan", 10, 1 << 20, "99", 3},
      {7, "sscan", 10, 1 << 20, "99", 3}, {7, "hscan", 2, 5 << 20, "99", 1},
      {8, "hscan", 512, 8000, "10", 512}, {8, "zscan", 128, 70, "10", 128},
      {8, "hscan", 513, 1, "10", 10},     {8, "zscan", 129, 70, "10", 10},
      {8, "hscan", 3, 1 << 20, "1", 3},   {8, "zscan", 3, 1 << 20, "1", 3},
      {8, "hscan", 4, 1 << 20, "99", 3},  {8, "zscan", 4, 1 << 20, "1", 1},
  };
  for (const auto& [version, scan, elements, size, count, largest_page] : cases) {
    SCOPED_TRACE(scan + " of " + std::to_string(size) + " in version " + std::to_string(version));
    object.set_cluster_version(version);
    call({"del", "c"});
    for (std::size_t i = 0; i < elements; ++i) {
      std::string text = std::to_string(i);
      text.resize(size, 'x');
      call(scan == "hscan"   ? Strings{"hset", "c", std::to_string(i), text}
           : scan == "zscan" ? Strings{"zadd", "c", "1", text}
                             : Strings{"sadd", "c", text});
    }
    const std::size_t step = scan == "sscan" ? 1 : 2;
    std::set<std::string> seen;
    std::size_t largest = 0;
    std::string cursor = "0";
    do {
      const auto reply =
          std::get<CommandReply::Array>(call({scan, "c", cursor, "count", count}).value);
      cursor = brief(reply[0]);
      const Strings page = items_of(reply[1]);
      largest = std::max(largest, page.size() / step);
      for (std::size_t i = 0; i < page.size(); i += step) EXPECT_TRUE(seen.insert(page[i]).second);
    } while (cursor != "0");
    EXPECT_EQ(seen.size(), elements);
    EXPECT_EQ(largest, largest_page);
  }
}

TEST_F(CollectionsTest, ASmallHashIsPagedOnlyForWhatTheReplyHolds) {
  object.set_cluster_version(version_with_whole_scans);
  for (const char* const field : {"a1", "a2", "b1", "b2", "b3"})
    call({"hset", "h", field, std::string(2'000'000, 'x')});
  const auto page = [&](Strings options) {
    options.insert(options.begin(), {"hscan", "h", "0", "count", "1"});
    const auto reply = std::get<CommandReply::Array>(call(options).value);
    return std::pair{brief(reply[0]) == "0", items_of(reply[1]).size()};
  };
  EXPECT_EQ(page({}), (std::pair{false, std::size_t{2}}));
  EXPECT_EQ(page({"match", "a*"}), (std::pair{true, std::size_t{4}}));
  EXPECT_EQ(page({"novalues"}), (std::pair{true, std::size_t{5}}));
}

// Goal: the hash is packed, small or paged as its one long value comes and goes.
TEST_F(CollectionsTest, AScanMissesNothingWhenAHashChangesItsFormBetweenPages) {
  object.set_cluster_version(version_with_byte_limits);
  for (const std::size_t size : {std::size_t{20}, std::size_t{100}}) {
    for (std::size_t long_pages = 1; long_pages < 6; ++long_pages) {
      call({"flushall"});
      fill(size);
      std::set<std::string> seen;
      std::string cursor = "0";
      std::size_t pages = 0;
      do {
        const std::size_t length = pages >= long_pages ? 1 : pages % 2 == 0 ? 65 : 3'000;
        call({"hset", "h", "e0", std::string(length, 'x')});
        const auto reply =
            std::get<CommandReply::Array>(call({"hscan", "h", cursor, "count", "3"}).value);
        cursor = brief(reply[0]);
        const Strings page = items_of(reply[1]);
        for (std::size_t i = 0; i < page.size(); i += 2) seen.insert(page[i]);
        ++pages;
      } while (cursor != "0");
      EXPECT_EQ(pages, long_pages + 1);
      EXPECT_EQ(seen.size(), size);
    }
  }
}

TEST_F(CollectionsTest, RandomChoicesAreDistinctOrEvenlySpread) {
  fill(10);
  for (const std::string command : {"hrandfield h", "srandmember s", "zrandmember z"}) {
    const Strings repeated = items(command + " -2000");
    std::map<std::string, int> sampled;
    for (int i = 0; i < 200; ++i, ++now_ms) {
      const Strings sample = items(command + " 5");
      EXPECT_EQ(std::set(sample.begin(), sample.end()).size(), 5U);
      for (const std::string& one : sample) ++sampled[one];
    }
    EXPECT_EQ(sampled.size(), 10U);
    for (const auto& [element, count] : sampled) {
      EXPECT_NEAR(count, 100, 35) << command;
      EXPECT_NEAR(static_cast<double>(std::ranges::count(repeated, element)), 200, 60) << command;
    }
  }
}

TEST_F(CollectionsTest, OnlyAChangeGivesAKeyANewVersion) {
  fill(3);
  const std::string versions = ask("parley.version h s l z");
  for (const char* line : {"hdel h x", "hsetnx h e0 x", "sadd s e0", "srem s x", "spop s 0",
                           "smove s s e0", "lpop l 0", "lrem l 0 x", "linsert l before x y",
                           "zadd z 0 e0", "zadd z xx 1 x", "zpopmin z 0", "zremrangebyscore z 7 9",
                           "lpushx none a", "zadd none xx 1 a", "hdel none a"}) {
    ask(line);
    EXPECT_EQ(ask("parley.version h s l z"), versions) << line;
  }
  EXPECT_EQ(ask("exists none"), ":0");
}

TEST_F(CollectionsTest, AChangeKeepsTheDeadlineAndAStoredResultHasNone) {
  fill(1);
  for (const char* key : {"h", "s", "l", "z"}) call({"pexpire", key, "50"});
  for (const char* line : {"hset h a 1", "rpoplpush l l", "zincrby z 1 e0", "sunionstore s s"}) {
    ask(line);
  }
  now_ms += 50;
  EXPECT_EQ(items("keys *"), Strings{"s"});
  EXPECT_EQ(ask("rpush h a"), ":1");
}

TEST_F(CollectionsTest, ABlockingCommandReturnsNilAtOnce) {
  for (const char* line :
       {"blpop a b 0", "blmpop 0 1 a left", "bzpopmin a 0", "bzmpop 0 1 a max"}) {
    EXPECT_EQ(ask(line), "nil[]") << line;
  }
  EXPECT_EQ(ask("brpoplpush a b 0"), "nil");
}

TEST_F(CollectionsTest, TheQuotaRefusesEveryCommandThatGrowsAndNoneThatShrinks) {
  fill(200);
  object.set_memory_quota(object.memory_used());
  for (const char* line :
       {"hset h new 1", "hsetnx h new 1", "hincrby h new 1", "hincrbyfloat h new 1", "sadd s new",
        "smove s new e1", "sunionstore new s", "sdiffstore new s", "sinterstore new s",
        "lpush l new", "rpushx l new", "lset l 0 longer", "linsert l before e1 new",
        "lmove l new left left", "zadd z 1 new", "zincrby z 1 new", "zunionstore new 2 z s",
        "zrangestore new z 0 -1", "sort l alpha store new"}) {
    expect_refused(*split_words(line), "OOM ");
  }
  for (const char* line : {"hset h e1 xx", "zadd z 7 e1", "rpoplpush l l", "sunionstore s s",
                           "hdel h e1", "spop s", "lpop l", "zpopmin z", "del h s l z"}) {
    EXPECT_FALSE(is_failure(call(*split_words(line)))) << line;
  }
  EXPECT_EQ(object.memory_used(), 0U);
}

TEST_F(CollectionsTest, AResultThatIsTooLargeIsRefusedBeforeItIsBuilt) {
  fill(5000);
  const std::string large(100'000, 'x');
  call({"hset", "large", "f", large});
  call({"sadd", "members", large});
  Strings repeated{"rpush", "names"};
  repeated.resize(5000, "arge");
  call(repeated);
  object.set_memory_quota(std::uint64_t{64} << 20);
  Strings hmget{"hmget", "large"};
  hmget.resize(5000, "f");
  expect_refused(hmget, "ERR reply exceeds");
  for (const char* line : {"srandmember s -9223372036854775807",
                           "zrandmember z -1000000000 withscores", "srandmember members -5000",
                           "hrandfield large -5000 withvalues", "sort names by nosort get l*->f"}) {
    expect_refused(*split_words(line), "ERR reply exceeds");
  }
  expect_refused(*split_words("sort names by nosort get l*->f store new"), "OOM ");
  Strings zunionstore{"zunionstore", "new", "5000"};
  zunionstore.resize(5003, "z");
  expect_refused(zunionstore, "ERR command would visit more than 16777216 elements");
  object.set_cluster_version(version_with_byte_limits);
  expect_refused(zunionstore, "ERR command exceeds its budget");
}

TEST_F(CollectionsTest, APopWhoseReplyHasNoRoomRemovesNothing) {
  State state{.cluster_version = version_with_collections};
  Moment moment;
  const auto run = [&](const std::string& line, std::size_t room) {
    const Strings words = *split_words(line);
    const std::vector<std::string_view> views(words.begin(), words.end());
    moment.meter = Meter{room};
    return run_command(state, moment, views);
  };
  for (const std::string add : {"sadd s ", "rpush l ", "zadd z 1 "}) {
    run(add + std::string(200, 'x'), 1000);
  }
  const std::uint64_t version = state.version;
  for (const char* line :
       {"spop s", "spop s 2", "lpop l", "rpop l 2", "blpop l 0", "lmpop 1 l left", "rpoplpush l m",
        "zpopmin z", "bzpopmax z 0", "zmpop 1 z min"}) {
    EXPECT_EQ(run(line, 100), reply_too_large()) << line;
    EXPECT_EQ(state.version, version) << line;
  }
}

TEST_F(CollectionsTest, ASnapshotInPartsEqualsTheWholeOne) {
  fill(300);
  Bytes cursor, parts;
  for (bool more = true; more;) {
    Bytes part;
    more = object.snapshot_part(cursor, 100, part);
    // A collection that starts at the end of a part adds up to 100 bytes and one element.
    EXPECT_LT(part.size(), 250U);
    parts.insert(parts.end(), part.begin(), part.end());
  }
  EXPECT_EQ(parts, snapshot_of(object));
  std::size_t offset = 0;
  KeyValues restored;
  ASSERT_TRUE(restored.restore_parts(
      [&] { return offset < parts.size() ? ByteView{parts}.subspan(offset++, 1) : ByteView{}; }));
  EXPECT_EQ(snapshot_of(restored), parts);
}

Bytes encoding_of(const Collection& collection) {
  Bytes bytes;
  Writer out{bytes};
  EXPECT_EQ(collection.write(out, 0, SIZE_MAX), 0U);
  return bytes;
}

std::unique_ptr<Collection> decoded(Type type, const Bytes& bytes) {
  const NextPart next = single_part(bytes);
  PartReader in{next};
  std::unique_ptr<Collection> collection = read_collection(type, in, {UINT64_MAX});
  EXPECT_EQ(collection != nullptr, in.ok());
  return in.finished() ? std::move(collection) : nullptr;
}

TEST(CollectionReadersTest, OnlyTheCanonicalEncodingIsAccepted) {
  Hash hash;
  Set set;
  List list;
  SortedSet sorted;
  for (const char* name : {"a", "b", "c"}) {
    hash.put(name, "v");
    set.add(name);
    list.push_back(name);
    sorted.put(name, *name == 'c' ? HUGE_VAL : 0);
  }
  for (const Collection* collection : std::vector<const Collection*>{&hash, &set, &list, &sorted}) {
    const Type type = collection->type();
    const Bytes bytes = encoding_of(*collection);
    ASSERT_NE(decoded(type, bytes), nullptr);
    EXPECT_LE(bytes.size(), collection->charged_bytes());
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      EXPECT_EQ(decoded(type, Bytes(bytes.data(), bytes.data() + i)), nullptr);
      for (const int byte : {0, 1, 2, int{'a'}, int{'b'}, 0x7F, 0x80, 0xFF}) {
        Bytes changed = bytes;
        changed[i] = static_cast<std::uint8_t>(byte);
        const std::unique_ptr<Collection> read = decoded(type, changed);
        EXPECT_TRUE(read == nullptr || encoding_of(*read) == changed) << name_of(type) << ' ' << i;
      }
    }
    const NextPart next = single_part(bytes);
    PartReader in{next};
    EXPECT_EQ(read_collection(type, in, {collection->charged_bytes() - 1}), nullptr);
    EXPECT_TRUE(in.ok());
  }
}

TEST(CollectionReadersTest, ASortedSetHasNoNanNoNegativeZeroAndNoMemberTwice) {
  const auto accepts = [](double score, std::string_view member) {
    Bytes bytes;
    Writer out{bytes};
    out.varint(2);
    out.u64(std::bit_cast<std::uint64_t>(-1.0));
    out.text("a");
    out.u64(std::bit_cast<std::uint64_t>(score));
    out.text(member);
    return decoded(Type::SortedSet, bytes) != nullptr;
  };
  EXPECT_TRUE(accepts(0.0, "b"));
  EXPECT_FALSE(accepts(-0.0, "b"));
  EXPECT_FALSE(accepts(std::nan(""), "b"));
  EXPECT_FALSE(accepts(0.0, "a"));
  EXPECT_FALSE(accepts(-2.0, "b"));
}

}  // namespace
}  // namespace parley::kv::collection_test
