// SPDX-License-Identifier: Apache-2.0
//
// Packed collections and sequences: their content, their charges, and their caches.
#include <gtest/gtest.h>

#include <deque>

#include "core/base/prng.h"
#include "core/objects/cluster_settings.h"
#include "plugins/object/kv/budget.h"
#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/hyperloglog/sketch.h"
#include "plugins/object/kv/packing.h"
#include "plugins/object/kv/sequence.h"
#include "tests/unit/plugins/object/kv_collection_fixture.h"

namespace parley::kv::packing_test {
namespace {

using collection_test::Strings;

void expect_records(const Sequence& sequence, const std::deque<std::string>& model) {
  ASSERT_EQ(sequence.size(), model.size());
  std::uint64_t bytes = 0;
  Sequence::Cursor at = sequence.at(0);
  for (const std::string& record : model) {
    ASSERT_EQ(at->key(), record);
    bytes += record.size();
    at.next();
  }
  EXPECT_FALSE(at);
  EXPECT_EQ(sequence.bytes(), bytes);
  for (std::size_t index = model.size(); index-- > 0;) {
    at.previous();
    ASSERT_EQ(at->key(), model[index]);
  }
}

TEST(SequenceTest, FollowsItsModelAndLeavesCopiesAlone) {
  Prng random{56};
  Sequence sequence;
  std::deque<std::string> model;
  for (const std::uint64_t size_max : {1, 40, 1500, 400, 3}) {
    const Sequence copy = sequence;
    const std::deque<std::string> copied = model;
    for (int step = 0; step < 1500; ++step) {
      const std::array<std::size_t, 3> places{0, model.size(), random.below(model.size() + 1)};
      const std::size_t index = places.at(random.below(places.size()));
      const auto at = model.begin() + static_cast<std::ptrdiff_t>(index);
      if (random.below(8) > 0) {
        sequence.insert(index, *model.emplace(at, random.below(size_max), static_cast<char>(step)));
        continue;
      }
      const std::size_t count =
          std::min<std::size_t>(model.size() - index, step % 50 == 0 ? 200 : 1);
      sequence.erase(index, count);
      model.erase(at, at + static_cast<std::ptrdiff_t>(count));
    }
    expect_records(sequence, model);
    expect_records(copy, copied);
  }
}

TEST(SequenceTest, ASearchFindsEachRankOnThreeLevels) {
  constexpr std::size_t count = 9'000;
  const auto name = [](std::size_t number) { return std::to_string(10'000 + number); };
  Sequence sequence;
  for (std::size_t i = 0; i < count; ++i) sequence.insert(i, name(i), std::string(400, '.'));
  for (std::size_t i = 0; i <= count; i += 3)
    ASSERT_EQ(sequence.partition_point([&](Record each) { return each.key() < name(i); }), i);
  sequence.erase(1, count - 2);
  EXPECT_TRUE(sequence.at(1)->key().starts_with(name(count - 1)));
}

class PackingTest : public collection_test::CollectionTest {
 protected:
  PackingTest() { object.set_cluster_version(version_with_packed_charges); }

  Strings commands_for(const std::string& element) const {
    return {"hset h " + element + " v", "sadd s " + element, "zadd z 1 " + element,
            "rpush l " + element, "xadd x * f " + element};
  }
  void fill(int count) {
    for (int i = 0; i < count; ++i) {
      for (const std::string& command : commands_for(std::to_string(100 + i))) ask(command);
    }
  }
  std::string charges() {
    std::string text;
    for (const std::string key : {"h", "s", "z", "l", "x"}) text += ask("memory usage " + key);
    return text;
  }
};

TEST_F(PackingTest, EachClusterVersionKeepsItsCharges) {
  fill(10);
  EXPECT_EQ(charges(), ":203:183:263:295:641");
  object.set_cluster_version(version_with_budgets);
  EXPECT_EQ(charges(), ":905:895:1535:895:1261");
}

TEST_F(PackingTest, ALongElementStaysWithinTheQuotaAndAFullStoreSortsInPlace) {
  Strings push(50'000, "1");
  push.insert(push.begin(), {"rpush", "l"});
  call(push);
  const std::uint64_t quota = object.memory_used() + 1'020'000;
  object.set_memory_quota(quota);
  EXPECT_EQ(call({"rpush", "l", std::string(1'000'000, 'x')}), number_reply(50'001));
  EXPECT_LE(object.memory_used(), quota);
  EXPECT_EQ(ask("sort l by nosort store l"), ":50001");
}

TEST_F(PackingTest, AFullStoreImportsItsOwnExport) {
  fill(2'000);
  ask("del h s z");
  Bytes exported;
  object.export_snapshot(exported);
  for (const std::uint32_t version : {version_with_budgets, version_with_packed_charges}) {
    State state{.cluster_version = version, .quota = object.memory_used()};
    EXPECT_EQ(read_export(single_part(exported), state, exported.size()),
              state.counts_savings() ? ImportResult::Done : ImportResult::OverQuota);
  }
}

TEST_F(PackingTest, AReplicaWithoutCachesAgreesAroundTheLimitOfPacking) {
  Prng random{57};
  for (int step = 0; step < 2'000 && !HasFailure(); ++step, ++now_ms) {
    const std::string element = std::to_string(random.below(2 * packed_elements_max));
    Strings commands = commands_for(element);
    commands.insert(commands.end(),
                    {"hdel h " + element, "srem s " + element, "zrem z " + element,
                     "hpexpire h 20 fields 1 " + element, "hget h " + element, "hgetall h",
                     "sadd h wrong", "expire s 900", "copy z copy replace", "zpopmin copy",
                     "zunionstore copy 2 s z", "sort s by nosort get h*->1", "dump z", "lpop l",
                     "xtrim x maxlen 9", "pfadd p " + element, "pfcount p"});
    if (step == 0) {
      for (std::size_t i = 0; i < packed_elements_max; ++i)
        for (const std::string& command : commands_for(std::to_string(i))) ask(command);
    }
    const Bytes before = snapshot_of(object);
    KeyValues fresh;
    fresh.set_cluster_version(version_with_packed_charges);
    ASSERT_TRUE(fresh.restore(before));
    ASSERT_EQ(fresh.memory_used(), object.memory_used());
    const std::unique_ptr<Object> clone = step % 2 == 0 ? object.clone() : fresh.clone();
    const std::string& line = commands[random.below(commands.size())];
    const Bytes command = method(split_words(line).value_or(Strings{}));
    EXPECT_EQ(object.apply(command), fresh.apply(command)) << line;
    EXPECT_EQ(snapshot_of(object), snapshot_of(fresh)) << line;
    EXPECT_EQ(snapshot_of(*clone), before) << line;
  }
}

// In these, % is an element, # a small integer, ~ a score and ^ a value.
constexpr const char* growing_commands[] = {
    "hset h % ^", "hset h % ^ % ^ % ^", "sadd s %",           "sadd s % % %",
    "sadd n # #", "zadd z ~ %",         "zadd z ~ % ~ % ~ %", "zadd lex 0 % 0 %"};
constexpr const char* other_commands[] = {"hmset h % ^",
                                          "hsetnx h % ^",
                                          "hincrby h % #",
                                          "hincrbyfloat h % ~",
                                          "hdel h % %",
                                          "hget h %",
                                          "hexists h %",
                                          "hstrlen h %",
                                          "hmget h % % %",
                                          "hkeys h",
                                          "hvals h",
                                          "hgetall h",
                                          "hrandfield h",
                                          "hrandfield h # withvalues",
                                          "hscan h 0",
                                          "hgetdel h fields 2 % %",
                                          "hgetex h persist fields 1 %",
                                          "hsetex h fnx fields 2 % ^ % ^",
                                          "hsetex h keepttl fields 1 % ^",
                                          "hsetex h pxat 1 fields 1 % ^",
                                          "hpexpire h 3 fields 1 %",
                                          "httl h fields 1 %",
                                          "srem s % %",
                                          "sismember s %",
                                          "smismember s % %",
                                          "smembers s",
                                          "smembers n",
                                          "smove s n %",
                                          "smove n s #",
                                          "spop s",
                                          "spop n #",
                                          "srandmember s",
                                          "srandmember n #",
                                          "sscan n 0",
                                          "sunionstore copy s n",
                                          "sort n by h->1 get h->2 alpha",
                                          "zadd z nx ~ %",
                                          "zadd z xx ch ~ % ~ %",
                                          "zadd z gt ch ~ %",
                                          "zincrby z ~ %",
                                          "zrem z % %",
                                          "zscore z %",
                                          "zmscore z % %",
                                          "zrank z % withscore",
                                          "zrevrank z %",
                                          "zpopmin z",
                                          "zpopmax z #",
                                          "bzpopmin none z 0",
                                          "zmpop 2 none lex max count 2",
                                          "zrandmember z",
                                          "zrandmember z # withscores",
                                          "zrange z # # withscores",
                                          "zrevrange z # #",
                                          "zrangebyscore z (~ ~ limit 1 #",
                                          "zrevrangebyscore z ~ (~",
                                          "zrangebylex lex [% (%",
                                          "zlexcount lex (% +",
                                          "zcount z ~ ~",
                                          "zrangestore copy z # #",
                                          "zrangestore lex lex 1 -1",
                                          "zremrangebyrank z # #",
                                          "zremrangebyscore z ~ (~",
                                          "zremrangebylex lex [% [%",
                                          "zscan z 0",
                                          "geoadd z ch # # %",
                                          "geopos z %",
                                          "geodist z % %",
                                          "sadd h %",
                                          "zscore s %",
                                          "lpush z %",
                                          "hset s % ^",
                                          "pexpire s 90",
                                          "pexpire h 400",
                                          "dump h"};

std::string random_element(Prng& random) {
  const std::uint64_t number = random.below(40);
  if (number < 3) return colliding_key(number);
  if (number < 5) return std::string(number == 3 ? 0 : 130, 'e');
  return std::to_string(number - 5);
}

Strings random_command(std::string_view pattern, Prng& random) {
  constexpr const char* scores[] = {"-inf", "-2.5", "-0", "0", "1", "1", "3", "1e300", "inf"};
  constexpr std::size_t value_sizes[] = {0, 1, 1, 1, 1, 9, 127, 128, 400};
  Strings words = split_words(pattern).value();
  for (std::string& word : words) {
    const char symbol = word.back();
    if (std::string_view{"%#~^"}.contains(symbol)) word.pop_back();
    if (symbol == '%') word += random_element(random);
    if (symbol == '#') word += std::to_string(static_cast<int>(random.below(44)) - 8);
    if (symbol == '~') word += scores[random.below(std::size(scores))];
    if (symbol == '^') word.assign(value_sizes[random.below(std::size(value_sizes))], '1');
  }
  return words;
}

State with_trees(const State& state) {
  State unpacked = state;
  for (Tree::Cursor at = state.tree.begin(); at; at.next())
    unpacked.tree.put(at.order(), unpacked_twin(*at));
  return unpacked;
}

/// Runs the command, and returns everything in which replicas must agree.
Strings outcome_of(State& state, const Strings& command, std::int64_t now_ms) {
  const EventCursor events = state.events.end();
  const std::vector<std::string_view> words{command.begin(), command.end()};
  Moment moment{.now_ms = now_ms, .agreed_stamp_ms = now_ms, .meter = meter_for(state)};
  Strings outcome{collection_test::brief(run_command(state, moment, words))};
  for (const std::uint64_t number :
       {moment.meter.steps(), moment.meter.reply_room(), moment.looked_at, state.memory_used(),
        state.unpacked_size(), state.tree.expiring_bytes()})
    outcome.push_back(std::to_string(number));
  EXPECT_TRUE(state.events.read(events, [&](const ObjectEvent& event) {
    outcome.push_back(std::string{event.name} + ' ' + std::string{event.payload});
  }));
  Bytes snapshot;
  write_snapshot(state, snapshot);
  outcome.emplace_back(text_of(snapshot));
  return outcome;
}

/// Returns the number of packed entries.
std::size_t expect_canonical_packing(const State& state) {
  std::size_t count = 0;
  for (Tree::Cursor at = state.tree.begin(); at; at.next()) {
    if (!at->is_packed()) continue;
    const EntryPointer twin = unpacked_twin(*at);
    EXPECT_TRUE(is_packable(*twin) && packed_twin(*twin)->value() == at->value()) << at->key();
    ++count;
  }
  return count;
}

TEST(PackedCommandsTest, EachCommandTreatsPackedBytesAsItTreatsTrees) {
  constexpr int steps = 4'000;
  for (std::uint32_t version = version_with_collections; version <= cluster_version_supported;
       ++version) {
    Prng random{version};
    State state{.cluster_version = version};
    outcome_of(state, {"parley.configure", "notify-keyspace-events", "KEA"}, 1);
    std::size_t packed = 0;
    for (int step = 1; step <= steps && !HasFailure(); ++step) {
      // Phases of growth alternate with phases in which the collections become empty.
      const char* const pattern = random.below(8) < (step / 500 % 2 == 0 ? 6U : 1U)
                                      ? growing_commands[random.below(std::size(growing_commands))]
                                      : other_commands[random.below(std::size(other_commands))];
      const Strings command = random_command(pattern, random);
      SCOPED_TRACE(collection_test::joined(command));
      State trees = with_trees(state);
      EXPECT_EQ(outcome_of(state, command, step), outcome_of(trees, command, step));
      packed += expect_canonical_packing(state);
    }
    EXPECT_GT(packed, std::size_t{2} * steps);
  }
}

TEST(PackedCommandsTest, ADraftEqualsItsHashUpToEachLimitOfPacking) {
  struct Row {
    std::uint64_t first_sequence;
    std::size_t value_size;
    std::size_t packed_fields;
  };
  constexpr Row rows[] = {
      {0, 1, 32}, {60, 62, 32}, {120, 63, 31}, {INT64_MAX - 40, 62, 32}, {INT64_MAX - 3, 1, 3}};
  for (const auto& [first_sequence, value_size, packed_fields] : rows) {
    const std::string value(value_size, 'v');
    Hash hash{first_sequence};
    hash.put("10", value);
    const EntryPointer first = make_collection_entry("h", hash.clone(), 1, no_deadline);
    PackedDraft draft{Type::Hash};
    first_sequence == 0 ? static_cast<void>(draft.put("10", value, 0)) : draft.open(*first);
    for (int field = 11; draft.put(std::to_string(field), value, 0).has_value(); ++field) {
      hash.put(std::to_string(field), value);
      ASSERT_EQ(draft.make_entry("h", 1, no_deadline)->value(),
                make_collection_entry("h", hash.clone(), 1, no_deadline)->value());
    }
    EXPECT_EQ(draft.elements().size(), packed_fields);
    hash.put("99", value);
    EXPECT_EQ(hash.saved_bytes(), 0U);
  }
}

TEST(SparseSketchTest, ASpliceEqualsANewEncodingUntilTheSketchIsDense) {
  using namespace hyperloglog;
  // A narrow range makes runs meet and join, also at both ends of the sketch.
  for (const std::size_t width : {std::size_t{12}, std::size_t{300}, registers_count}) {
    Prng random{width};
    Sketch sketch;
    std::string text = sketch.encode();
    for (int step = 0; step < 2'400 && !is_dense(text); ++step) {
      const Observation observation{(random.below(width) - width / 2) % registers_count,
                                    static_cast<std::uint8_t>(1 + random.below(2 + step / 80))};
      const std::optional<bool> is_raised = observe_sparse(text, observation);
      const bool expected = sketch.observe(observation);
      const std::string encoded = expected ? sketch.encode() : text;
      ASSERT_EQ(is_raised, is_dense(encoded) ? std::nullopt : std::optional{expected});
      if (!is_raised.has_value()) text = encoded;
      ASSERT_EQ(text, encoded);
    }
    EXPECT_EQ(is_dense(text), width == registers_count);
  }
}

TEST(SparseSketchTest, RunsThatParleyWouldNotWriteAreLeftToTheDecoder) {
  using namespace hyperloglog;
  const std::string header = Sketch{}.encode().substr(0, header_size);
  // Split zeros, a long form of few zeros, a split rank, too few, too many, and half of a run.
  for (const char* const runs : {"\x01\x7F\xFD", "\x40\x01\x80\x7F\xFC", "\x80\x80\x7F\xFD",
                                 "\x7F\xFE", "\x7F\xFF\x80", "\x7F\xBD\x80\x40"}) {
    std::string text = header + runs;
    EXPECT_EQ(observe_sparse(text, {5, 1}), std::nullopt);
    EXPECT_EQ(text, header + runs);
  }
}

}  // namespace
}  // namespace parley::kv::packing_test
