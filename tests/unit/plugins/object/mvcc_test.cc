// SPDX-License-Identifier: Apache-2.0
#include <fstream>
#include <set>
#include <sstream>

#include "core/base/prng.h"
#include "plugins/object/mvcc/wire/changes.h"
#include "tests/support/directories.h"
#include "tests/unit/plugins/object/mvcc_fixture.h"

namespace parley::mvcc_test {
namespace {

constexpr std::int64_t billion = 1'000'000'000;

struct Answer {
  Code code;
  std::int64_t revision;
  std::string body;
  Fields fields() const { return Fields{body}; }
};

/// An object, and the clock of the node that stamps its methods.
struct Stamped {
  mvcc::VersionedStore object{};
  std::uint64_t now_ms = 1'800'000'000'000;
  mvcc::Progress progress{};

  Answer ask(Op op, const Proto& request) {
    Bytes method;
    Writer{method}.varint(now_ms);
    Writer{method}.raw(ByteView{method_of(op, request)}.subspan(1));
    const Bytes result = object.apply(method);
    const mvcc::Replies replies = mvcc::decode_replies(result).value();
    progress = replies.progress;
    const mvcc::Reply& reply = replies.each.at(0);
    return {reply.code, reply.revision, std::string{reply.body}};
  }
  void tick(std::int64_t later_ms) {
    now_ms += static_cast<std::uint64_t>(later_ms);
    progress = mvcc::decode_replies(object.apply(object.tick_method(now_ms))).value().progress;
  }
  void serve(std::int64_t ms) {
    for (; ms > 0; ms -= 250) tick(250);
  }
  bool has_lease(std::int64_t id) {
    return ask(Op::TimeToLive, Proto{}.add(1, id)).fields().number(3) >= 0;
  }
  Bytes snapshot() const {
    Bytes bytes;
    object.snapshot(bytes);
    return bytes;
  }
};

TEST(MvccTreeTest, ItEqualsASortedSetAndNoCopyChanges) {
  struct Order {
    static bool less(int a, int b) { return a < b; }
    static std::int64_t mark(int item) { return item % 97; }
  };
  Prng prng{1};
  std::vector<std::pair<mvcc::Tree<int, Order>, std::set<int>>> copies(1);
  for (int i = 0; i < 60'000; ++i) {
    if (i % 3'000 == 0) copies.push_back(copies.back());
    auto& [tree, set] = copies.back();
    // The tree grows at its end, then anywhere, and then shrinks to nothing.
    const int item = i < 5'000 ? i : static_cast<int>(prng.below(8'000));
    if (i < 20'000 || (i < 30'000 && i % 2 == 0)) {
      tree.assign(item);
      set.insert(item);
    } else if (const auto next = set.lower_bound(item); next != set.end()) {
      tree.erase(*next);
      set.erase(next);
    }
  }
  for (auto& [tree, set] : copies) {
    std::vector<int> items;
    for (auto at = tree.begin(); at; at.next()) items.push_back(*at);
    ASSERT_TRUE(std::ranges::equal(items, set));
    const int bound = static_cast<int>(prng.below(8'000));
    const auto below = [&](int item) { return item < bound; };
    const auto rank = static_cast<std::size_t>(std::ranges::count_if(set, below));
    EXPECT_EQ(tree.rank(below), rank);
    EXPECT_EQ(tree.last_of(below) == nullptr ? -1 : *tree.last_of(below),
              rank == 0 ? -1 : items[rank - 1]);
    std::ptrdiff_t marked = 0;
    tree.visit_marked(rank, set.size(), 90, [&](int) { ++marked; });
    EXPECT_EQ(marked,
              std::ranges::count_if(set, [&](int at) { return at >= bound && at % 97 > 90; }));
  }
}

/// Keeps the whole content of every revision.
class NaiveHistory {
 public:
  using Content = std::map<std::string, std::string>;

  void write(Stamped& store, Prng& prng) {
    Content next = contents_.back();
    const std::string name = "k" + std::to_string(prng.below(prng.below(4) == 0 ? 60 : 3));
    if (prng.below(5) > 0) {
      next[name] = "v" + std::to_string(contents_.size());
      store.ask(Op::Put, put(name, next[name]));
    } else {
      next.erase(next.lower_bound(name), next.lower_bound(name + "3"));
      store.ask(Op::Delete, key(name).add(2, name + "3"));
    }
    if (next != contents_.back()) contents_.push_back(next);
    ASSERT_EQ(store.progress.revision + 1, std::ssize(contents_));
  }

  void check_page(Stamped& store, std::int64_t revision, const std::string& from) const {
    const Content& all = at(revision);
    const Fields page =
        store.ask(Op::Range, key(from).add(2, "k5").add(3, 4).add(4, revision)).fields();
    const std::vector<std::pair<std::string, std::string>> wanted{all.lower_bound(from),
                                                                  all.lower_bound("k5")};
    ASSERT_EQ(page.number(4), std::ssize(wanted));
    ASSERT_EQ(page.number(3), wanted.size() > 4 ? 1 : 0);
    const std::vector<Fields> pairs = page.parts(2);
    ASSERT_EQ(pairs.size(), std::min<std::size_t>(wanted.size(), 4));
    for (std::size_t i = 0; i < pairs.size(); ++i)
      ASSERT_EQ(std::pair(pairs[i].text(1), pairs[i].text(5)), wanted[i]);
  }

  /// The changes from that revision on lead from the content before it to the latest one.
  void check_changes(Stamped& store, std::int64_t first, const std::string& end) const {
    const Answer page =
        store.ask(Op::Changes, Proto{}.add(1, first).add(2, "k").add(3, end).add(4, 1));
    Content content{at(first - 1).begin(), at(first - 1).lower_bound(end)};
    const std::vector<mvcc::Change> changes = mvcc::decode_changes(page.body).value();
    for (const mvcc::Change& change : changes) {
      const std::string name{change.key};
      if (change.revision > store.progress.compacted) {
        ASSERT_EQ(Fields{change.previous}.text(5), content[name]);
      }
      content[name] = Fields{change.pair}.text(5);
      if (change.is_deletion) content.erase(name);
    }
    ASSERT_EQ(content, Content(contents_.back().begin(), contents_.back().lower_bound(end)));
  }

 private:
  const Content& at(std::int64_t revision) const {
    return contents_.at(static_cast<std::size_t>(revision));
  }
  std::vector<Content> contents_{2};
};

TEST(MvccTest, ThePastAndItsChangesSurviveCompactionsSnapshotsAndHandovers) {
  Prng prng{2};
  Stamped store;
  NaiveHistory naive;
  for (int id = -100; id < 200; ++id) store.ask(Op::Grant, Proto{}.add(1, 600).add(2, id));
  for (int i = 0; i < 3'000 && !HasFailure(); ++i) {
    naive.write(store, prng);
    const std::int64_t oldest = std::max<std::int64_t>(store.progress.compacted, 1);
    const std::int64_t past =
        prng.below(3) == 0 ? oldest : prng.between(oldest, store.progress.revision);
    naive.check_page(store, past, "k" + std::to_string(prng.below(5)));
    if (i % 10 == 0) naive.check_changes(store, past, i % 20 == 0 ? "l" : "k11");
    if (i % 300 == 299) store.ask(Op::Compact, Proto{}.add(1, past));
    if (i % 200 != 0) continue;
    const Bytes whole = store.snapshot();
    const std::unique_ptr<Object> discarding = store.object.clone();
    Bytes parts;
    for (Bytes cursor; discarding->snapshot_part(cursor, 700, parts);)
      discarding->discard_before(cursor);
    ASSERT_EQ(parts, whole);
    const std::unique_ptr<Object> copy = store.object.clone_without_parts();
    Bytes cursor;
    for (bool has_more = true; has_more;) {
      Bytes part;
      has_more = store.object.write_part(cursor, 500, part);
      ASSERT_TRUE(dynamic_cast<DivisibleObject&>(*copy).absorb_part(part));
    }
    const std::uint64_t used = store.object.memory_used();
    i % 400 == 0 ? store.object.adopt_state(*copy) : void(store.object.restore(whole));
    ASSERT_EQ(store.snapshot(), whole);
    ASSERT_EQ(store.object.memory_used(), used);
  }
}

TEST(MvccTest, EveryRefusalHasEtcdsErrorAndNoEffect) {
  Proto long_txn;
  for (int i = 0; i < 129; ++i) long_txn.add(3, step(1, key("a")));
  const auto both = [](const Proto& first, const Proto& second) {
    return Proto{}.add(3, first).add(3, second);
  };
  const Proto put_b = step(2, put("b", "1"));
  const std::vector<std::tuple<Op, Proto, std::string_view>> rows{
      {Op::Range, {}, "etcdserver: key is not provided"},
      {Op::Range, key("a").add(4, 9), "etcdserver: mvcc: required revision is a future revision"},
      {Op::Range, key("a").add(4, 1), "etcdserver: mvcc: required revision has been compacted"},
      {Op::Range, key("a").add(5, 3), "etcdserver: invalid sort option"},
      {Op::Put, key("b").add(5, 1), "etcdserver: key not found"},
      {Op::Put, put("a", "1").add(5, 1), "etcdserver: value is provided"},
      {Op::Put, key("a").add(3, 1).add(6, 1), "etcdserver: lease is provided"},
      {Op::Put, key("a").add(3, 2), "etcdserver: requested lease not found"},
      {Op::Put, put("a", std::string(1536 << 10, 'x')), "etcdserver: request is too large"},
      {Op::Put, key("a").add(3, "1"),
       "grpc: error unmarshalling request: malformed protocol buffer"},
      {Op::Txn, long_txn, "etcdserver: too many operations in txn request"},
      {Op::Txn, both(put_b, put_b), "etcdserver: duplicate key given in txn request"},
      {Op::Txn, both(put_b, step(3, key("a").add(2, "c"))),
       "etcdserver: duplicate key given in txn request"},
      {Op::Txn, both(put_b, step(4, Proto{}.add(2, put_b))),
       "etcdserver: duplicate key given in txn request"},
      {Op::Txn, Proto{}.add(2, put_b).add(2, step(2, key("c").add(3, 2))),
       "etcdserver: requested lease not found"},
      {Op::Compact, Proto{}.add(1, 2), "etcdserver: mvcc: required revision has been compacted"},
      {Op::Compact, Proto{}.add(1, 3), "etcdserver: mvcc: required revision is a future revision"},
      {Op::Grant, Proto{}.add(1, 5).add(2, 1), "etcdserver: lease already exists"},
      {Op::Grant, Proto{}.add(1, 9 * billion + 1), "etcdserver: too large lease TTL"},
      {Op::Revoke, Proto{}.add(1, 2), "etcdserver: requested lease not found"}};
  Stamped store;
  store.ask(Op::Put, put("a", "0"));
  store.ask(Op::Grant, Proto{}.add(1, 5).add(2, 1));
  store.ask(Op::Compact, Proto{}.add(1, 2));
  const std::uint64_t used = store.object.memory_used();
  for (const auto& [op, request, message] : rows) {
    EXPECT_EQ(mvcc::status_of(store.ask(op, request).code).message, message);
    EXPECT_EQ(store.progress.revision, 2) << message;
    EXPECT_EQ(store.object.memory_used(), used) << message;
  }
}

TEST(MvccTest, NestedComparisonsSeeTheStateBeforeTheTransaction) {
  Stamped store;
  const Proto is_absent = Proto{}.add(2, 0).add(3, "a").add(4, 0);
  const Proto nested = Proto{}.add(1, is_absent).add(2, step(1, key("a")));
  const Answer answer =
      store.ask(Op::Txn, Proto{}.add(2, step(2, put("a", "1"))).add(2, step(4, nested)));
  const Fields inner = answer.fields().parts(3).at(1).part(4);
  EXPECT_EQ(inner.number(2), 1);
  EXPECT_EQ(inner.part(3).part(1).part(2).text(5), "1");
  EXPECT_EQ(answer.fields().parts(3).at(0).part(2).revision(), 2);
}

TEST(MvccTest, AFullStoreTakesDeletionsCompactionsAndRenewals) {
  Stamped store;
  store.object.set_memory_quota(500'000);
  store.ask(Op::Grant, Proto{}.add(1, 5).add(2, 1));
  int count = 0;
  while (store.ask(Op::Put, put("k" + std::to_string(count), "v")).code == Code::Ok) ++count;
  EXPECT_LE(store.object.memory_used(), 500'000U);
  EXPECT_EQ(store.ask(Op::Delete, all_keys()).fields().number(2), count);
  EXPECT_EQ(store.ask(Op::Grant, Proto{}.add(1, 5)).code, Code::NoSpace);
  EXPECT_EQ(store.ask(Op::KeepAlive, Proto{}.add(1, 1)).fields().number(3), 5);
  const std::int64_t deleted_at = store.progress.revision;
  EXPECT_EQ(store.ask(Op::Compact, Proto{}.add(1, deleted_at)).code, Code::Ok);
  int ticks = 0;
  for (; store.progress.upkeep == mvcc::Upkeep::Urgent; ++ticks) store.tick(1);
  EXPECT_GT(ticks, 3);
  const Answer page = store.ask(Op::Changes, Proto{}.add(1, deleted_at).add(2, "k").add(3, "l"));
  EXPECT_EQ(std::ssize(mvcc::decode_changes(page.body).value()), count);
  store.ask(Op::Compact, Proto{}.add(1, store.ask(Op::Revoke, Proto{}.add(1, 1)).revision));
  EXPECT_TRUE(store.object.adds_data(method_of(Op::Txn, Proto{}.add(3, step(2, key("a"))))));
  EXPECT_FALSE(store.object.adds_data(method_of(Op::Txn, Proto{}.add(2, step(3, key("a"))))));
}

TEST(MvccTest, ARequestWithTooLargeAReplyOrTooMuchWorkHasNoEffect) {
  Stamped store;
  store.object.set_memory_quota(32 << 20);
  for (int i = 0; i < 9; ++i)
    store.ask(Op::Put, put("k" + std::to_string(i), std::string(1 << 20, 'v')));
  const Proto txn = Proto{}.add(2, step(2, put("a", "1"))).add(2, step(1, all_keys()));
  EXPECT_EQ(store.ask(Op::Txn, txn).code, Code::ReplyTooLarge);
  EXPECT_EQ(store.ask(Op::Delete, all_keys().add(3, 1)).code, Code::ReplyTooLarge);
  EXPECT_EQ(store.ask(Op::Range, all_keys().add(8, 1)).fields().number(4), 9);
  EXPECT_EQ(store.progress.revision, 10);
  const Fields page = store.ask(Op::Range, all_keys().add(3, 10'000)).fields();
  EXPECT_EQ(std::tuple(page.parts(2).size(), page.number(3), page.number(4)), std::tuple(7U, 1, 9));
  Proto sorts;
  for (int i = 0; i < 128; ++i) sorts.add(2, step(1, all_keys().add(3, 1).add(6, 4).add(8, 1)));
  EXPECT_EQ(store.ask(Op::Txn, sorts).code, Code::TooManyOperations);
}

TEST(MvccTest, ALeaseRunsOnlyWhileTheStoreServes) {
  struct Row {
    const char* name;
    std::vector<std::int64_t> jumps_ms;
    std::int64_t left_ms;
  };
  for (const Row& row : {Row{"no jump", {}, 6'500}, Row{"a short outage", {4'000}, 5'500},
                         Row{"a long outage", {60'000}, 6'500},
                         Row{"a timestamp from the future", {billion, -billion}, 6'500},
                         Row{"a late timestamp", {-900, 900}, 6'500}}) {
    Stamped store;
    store.ask(Op::Grant, Proto{}.add(1, 6).add(2, 1));
    for (const char* name : {"b", "a"}) store.ask(Op::Put, key(name).add(3, 1));
    for (const std::int64_t jump : row.jumps_ms) store.tick(jump);
    store.serve(row.left_ms - 250);
    EXPECT_TRUE(store.has_lease(1)) << row.name;
    store.serve(250);
    EXPECT_FALSE(store.has_lease(1)) << row.name;
    const Answer page = store.ask(Op::Changes, Proto{}.add(1, 4).add(2, "a").add(3, "c"));
    const std::vector<mvcc::Change> changes = mvcc::decode_changes(page.body).value();
    ASSERT_EQ(changes.size(), 2U);
    EXPECT_EQ(std::tuple(changes[0].key, changes[1].key, page.revision), std::tuple("a", "b", 4));
    EXPECT_EQ(store.progress.upkeep, mvcc::Upkeep::None);
  }
}

TEST(MvccTest, NoRevisionRepeatsAfterAnImportOrARecovery) {
  Stamped first;
  first.ask(Op::Grant, Proto{}.add(1, 6).add(2, 1));
  for (const char* value : {"older", "old"}) first.ask(Op::Put, put("k", value).add(3, 1));
  first.serve(5'000);
  Bytes exported;
  first.object.export_snapshot(exported);
  EXPECT_EQ(text_of(exported).find("older"), std::string::npos);
  first.ask(Op::Put, put("k", "new"));
  Stamped recovered = first;
  recovered.object.on_writes_lost();
  Stamped second{.now_ms = first.now_ms + 60'000};
  Stamped third{.now_ms = first.now_ms + 120'000};
  std::int64_t highest = first.progress.revision;
  for (Stamped* const each : {&first, &second, &third}) {
    ASSERT_TRUE(each->object.import_snapshot(exported));
    const Bytes read = each->object.apply(each->object.parse_method("get k").value());
    EXPECT_EQ(each->object.describe(read), "old");
    const mvcc::Progress imported = mvcc::decode_replies(read).value().progress;
    EXPECT_GT(imported.revision, billion);
    EXPECT_EQ(imported.compacted, imported.revision);
    each->serve(5'000);
    EXPECT_TRUE(each->has_lease(1));
    EXPECT_GT(each->progress.compacted, highest);
    // Further imports must not take the revision beyond where the next cluster continues.
    for (int i = 0; i < 3; ++i) {
      ASSERT_TRUE(each->object.import_snapshot(exported));
      const std::int64_t before =
          std::exchange(highest, each->ask(Op::Put, put("k", "v")).revision);
      EXPECT_GT(each->progress.compacted, before);
    }
  }
  EXPECT_EQ(recovered.ask(Op::Changes, Proto{}.add(1, 500).add(2, "k")).code, Code::Compacted);
  third.object.set_memory_quota(100);
  EXPECT_EQ(third.object.import_parts(single_part(exported)), ImportResult::OverQuota);
}

TEST(MvccTest, AnUncommittedWriteThatIsKeptNeverHasTheRevisionOfALostOne) {
  Stamped committed;
  committed.ask(Op::Grant, Proto{}.add(1, 60).add(2, 1));
  for (const char* key : {"gone", "k", "other"}) committed.ask(Op::Put, put(key, "old"));
  const auto pair_of = [](Stamped& store, const char* key) {
    const Answer answer = store.ask(Op::Range, Proto{}.add(1, key));
    const Fields pair = answer.fields().part(2);
    return std::tuple{pair.number(3), pair.number(2), pair.text(5), pair.number(6)};
  };
  std::set<std::int64_t> seen{committed.progress.revision + 1};
  // Two survivors are recovered one after the other, and each has another write at that revision.
  for (const char* value : {"first", "second"}) {
    Stamped survivor = committed;
    survivor.now_ms += seen.size();
    survivor.ask(Op::Put, put("k", value).add(3, 1));
    survivor.ask(Op::Put, put("gone", value));
    survivor.ask(Op::Delete, Proto{}.add(1, "gone"));
    survivor.ask(Op::Put, put("lock", value));
    survivor.object.on_uncommitted_kept(committed.object);
    Stamped installed{.now_ms = survivor.now_ms};
    ASSERT_TRUE(installed.object.restore(survivor.snapshot()));
    installed.object.on_writes_lost();
    installed.serve(500);
    const auto [modified, created, kept, lease] = pair_of(installed, "k");
    EXPECT_TRUE(seen.insert(modified).second) << modified;
    EXPECT_EQ(std::tuple(created, kept, lease), std::tuple(3, value, 1));
    EXPECT_EQ(std::get<1>(pair_of(installed, "lock")), modified) << "its creation may be lost too";
    EXPECT_EQ(pair_of(installed, "other"), pair_of(committed, "other"));
    EXPECT_EQ(installed.ask(Op::Range, Proto{}.add(1, "gone")).fields().number(4), 0);
  }
  Stamped whole = committed;
  whole.object.on_uncommitted_kept(committed.object);
  EXPECT_EQ(whole.snapshot(), committed.snapshot());
}

TEST(MvccTest, WhatOnlyACloneOwnedIsFreedInSlices) {
  Stamped store;
  Bytes cursor;
  const auto free_slice = [&] {
    return store.object.defragment(cursor, [](const void*) { return false; });
  };
  EXPECT_FALSE(free_slice());
  for (int i = 0; i < 20'000; ++i) store.ask(Op::Put, put("k" + std::to_string(i % 50), "v"));
  store.object.clone();
  EXPECT_FALSE(free_slice());
  std::unique_ptr<Object> earlier = store.object.clone();
  store.ask(Op::Compact, Proto{}.add(1, 15'000));
  while (store.progress.upkeep == mvcc::Upkeep::Urgent) store.tick(1);
  const Bytes before = store.snapshot();
  earlier.reset();
  int slices = 0;
  while (free_slice()) ++slices;
  EXPECT_GT(slices, 3);
  EXPECT_EQ(store.snapshot(), before);
}

TEST(MvccTest, KeepHistoryCompactsWhatIsOlder) {
  Stamped store{mvcc::VersionedStore{100s}};
  for (int second = 0; second < 500; ++second) {
    store.tick(1'000);
    store.ask(Op::Put, put("k", "v"));
  }
  EXPECT_GE(store.progress.revision - store.progress.compacted, 100);
  EXPECT_LE(store.progress.revision - store.progress.compacted, 112);
}

Bytes format_fixture(const char* name) {
  std::ostringstream bytes;
  bytes << std::ifstream{source_root() + "/tests/fixtures/format_21/" + name}.rdbuf();
  return to_bytes(bytes.str());
}

TEST(MvccTest, ASnapshotAndALogOfFormat21KeepTheirMeaning) {
  Stamped replayed;
  const Bytes log = format_fixture("mvcc.methods");
  for (Reader in{log}; in.remaining() > 0;) replayed.object.apply(in.bytes());
  Stamped restored;
  ASSERT_TRUE(restored.object.restore(format_fixture("mvcc.snapshot")));
  for (Stamped* const each : {&replayed, &restored}) {
    EXPECT_EQ(each->snapshot(), format_fixture("mvcc.snapshot"));
    EXPECT_EQ(each->object.memory_used(), 647U);
    EXPECT_EQ(each->ask(Op::Range, key("a").add(4, 3)).fields().part(2).text(5), "2");
    EXPECT_EQ(each->ask(Op::TimeToLive, Proto{}.add(1, 7).add(2, 1)).fields().text(5), "b");
  }
}

}  // namespace
}  // namespace parley::mvcc_test
