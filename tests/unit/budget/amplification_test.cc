// SPDX-License-Identifier: Apache-2.0
//
// Runs every command with amplifying arguments, and compares the bytes that it really allocates
// with its budget. Lua has an allocator of its own, which kv_script_test.cc covers.
#include <gtest/gtest.h>
#include <malloc.h>

#include <cstdlib>
#include <set>

#include "core/base/prng.h"
#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/quota.h"
#include "tests/support/repetitions.h"
#include "tests/unit/budget/allocations.h"
#include "tests/unit/budget/command_examples.h"
#include "tests/unit/kv/fake_store.h"

void* operator new(std::size_t size) {
  void* const block = std::malloc(size);
  if (block == nullptr) std::abort();
  allocated_now += malloc_usable_size(block);
  allocated_total += size;
  ++allocated_blocks;
  if (allocated_now > allocated_peak) allocated_peak = allocated_now;
  return block;
}
void* operator new(std::size_t size, const std::nothrow_t& /*tag*/) noexcept {
  return operator new(size);
}
void operator delete(void* block) noexcept {
  allocated_now -= malloc_usable_size(block);
  std::free(block);
}
void operator delete(void* block, std::size_t /*size*/) noexcept {
  operator delete(block);
}

namespace parley::kv::examples {
namespace {

constexpr std::size_t elements = 10'000;
constexpr std::size_t kibibyte = 1'024;
/// For what does not depend on the arguments, such as the copied path of a tree.
constexpr std::size_t overhead = 48 * kibibyte;

Store& store() {
  static Store shared{elements};
  return shared;
}

std::vector<std::string_view> all_examples() {
  std::vector<std::string_view> all{std::begin(constant), std::end(constant)};
  all.insert(all.end(), std::begin(linear), std::end(linear));
  return all;
}

void repeat(Line& words, std::size_t first, std::size_t count, std::size_t times) {
  const auto at = words.begin() + static_cast<std::ptrdiff_t>(first);
  Line copies;
  for (std::size_t bytes = 0; times > 0 && bytes < 256 * kibibyte; --times) {
    for (const std::string& word : std::span{at, count}) bytes += copies.emplace_back(word).size();
  }
  words.insert(at, copies.begin(), copies.end());
}

/// Makes numbers extreme or a word long, and repeats keys, options or nested commands.
Line amplified(Line words, const CommandSpec& spec, Prng& random) {
  constexpr const char* extremes[] = {"-1",       "9999",      "-9999",
                                      "60000000", "-60000000", "4611686018427387903"};
  constexpr std::size_t repeats[] = {3, 100, 1'500};
  if (words.size() == 1) return words;
  for (std::string& word : words) {
    if (parse_integer(word) && random.below(word == "9" ? 2 : 10) == 0)
      word = extremes[random.below(std::size(extremes))];
  }
  if (random.below(4) == 0) {
    std::string& word = words[1 + random.below(words.size() - 1)];
    for (word = "[]"; word.size() < 16 * kibibyte;) word += word;
  }
  if (spec.arity > 0 || random.below(3) == 0) return words;
  const std::size_t times = repeats[random.below(std::size(repeats))];
  const std::size_t size = words.size();
  if (size > 3 && words[size - 3] == "streams") {
    repeat(words, size - 1, 1, times);
    repeat(words, size - 2, 1, times);
  } else if (spec.key_count_at > 0 && random.below(2) == 0) {
    const std::size_t count_at = static_cast<std::uint8_t>(spec.key_count_at);
    repeat(words, count_at + 1, 1, times);
    words[count_at] = std::to_string(1 + words.size() - size);
  } else {
    const std::size_t first = 1 + random.below(size - 1);
    repeat(words, first,
           random.below(2) == 0 ? size - first
                                : std::min<std::size_t>(1 + random.below(2), size - first),
           times);
  }
  return words;
}

/// The budget, two copies of the reply and of the request, and what a write may store.
std::size_t allowance(const Meter& meter, const CommandSpec& spec, const Line& words) {
  std::size_t bytes = overhead + meter.memory_max() + 2 * meter.reply_room();
  for (const std::string& word : words)
    bytes += 2 * word.size() + ((spec.flags & nests) != 0 ? cost::word : 0);
  if ((spec.flags & reads) != 0) return bytes;
  const std::size_t copied_nodes = 48 * elements;
  const bool stores = (spec.flags & (amplifies | nests)) != 0;
  return bytes + copied_nodes +
         (stores
              ? ceiling_of({.cluster_version = version_with_budgets, .quota = 1024 * kibibyte}, 0)
              : 0);
}

/// Runs variants of one example under small budgets, and reports the first that breaks a rule.
class Walk {
 public:
  Walk() {
    Bytes snapshot;
    write_snapshot(logged_, snapshot);
    logged_.quota = restored_.quota = logged_.memory_used() + 512 * kibibyte;
    EXPECT_TRUE(read_snapshot(single_part(snapshot), restored_));
  }

  std::string first_fault(const CommandSpec& spec, std::string_view example, std::size_t seeds) {
    for (std::uint64_t seed = 0; seed < seeds; ++seed) {
      Prng random = Prng{hash_of(example) + seed}.fork();
      const Line words = amplified(store().words_of(example), spec, random);
      const Meter limits{4 * kibibyte << 3 * random.below(3), 16 * kibibyte << 3 * random.below(3),
                         random.below(5) == 0 ? 8 * words.size() + random.below(200) : 1'000'000};
      const std::string fault = fault_of(spec, words, limits);
      if (!fault.empty())
        return fault + " with seed " + std::to_string(seed) + ": " +
               testing::PrintToString(words).substr(0, 200);
    }
    return {};
  }

  std::map<Meter::Excess, std::size_t> verdicts;

 private:
  static CommandReply run(const CommandSpec& spec, State& state, const CommandView& command,
                          Meter& meter) {
    if (find_command(spec.name) != nullptr) return store().run(state, command, meter);
    Moment moment{.meter = meter};
    kv::Call call{state, moment, Keys{state, moment}, command.words, spec.name};
    CommandReply reply = run_metered(call, spec);
    meter = moment.meter;
    return reply;
  }

  std::string fault_of(const CommandSpec& spec, const Line& words, const Meter& limits) {
    const CommandView command = Store::view(words);
    State state = logged_;
    Meter meter = limits;
    CommandReply reply;
    const std::size_t peak = peak_of([&] { reply = run(spec, state, command, meter); });
    ++verdicts[meter.excess()];
    const std::size_t allowed = allowance(limits, spec, words);
    if (peak > allowed)
      return "allocated " + std::to_string(peak) + " of " + std::to_string(allowed) + " bytes";
    const bool has_changed =
        state.version != logged_.version || state.memory_used() != logged_.memory_used();
    if (meter.is_exceeded() && is_failure(reply) && has_changed) return "applied although refused";
    State replica = restored_;
    Meter other = limits;
    const bool agrees = run(spec, replica, command, other) == reply &&
                        other.steps() == meter.steps() && replica.version == state.version;
    return agrees ? "" : "a restored replica differs";
  }

  State logged_ = store().state;
  State restored_{.cluster_version = version_with_budgets};
};

TEST(AmplificationTest, NoCommandOfTheTableEscapesItsBudget) {
  Walk walk;
  std::set<std::string_view> walked;
  for (const std::string_view example : all_examples()) {
    const CommandSpec& spec = *find_command(example.substr(0, example.find(' ')));
    walked.insert(spec.name);
    EXPECT_EQ(walk.first_fault(spec, example, repetitions(150)), "") << example;
  }
  for (const CommandSpec& spec : command_table()) {
    EXPECT_TRUE(walked.contains(spec.name)) << "add " << spec.name << " to command_examples.h";
  }
  for (const auto excess : {Meter::Excess::None, Meter::Excess::Memory, Meter::Excess::Work}) {
    EXPECT_GT(walk.verdicts[excess], 50U);
  }
}

TEST(AmplificationTest, TheWalkCatchesCommandsThatChargeNothingOrTooLate) {
  const auto copies_values = [](kv::Call& call) {
    Line values;
    for (const std::string_view key : call.words)
      values.push_back(string_of(call.keys.find(key)).copy());
    return number_reply(values.size());
  };
  const auto charges_afterwards = [](kv::Call& call) {
    const std::string value = string_of(call.keys.find(call.words[1])).copy();
    return number_reply(call.meter.hold(value.size()) ? 1 : 0);
  };
  const auto writes_first = [](kv::Call& call) {
    call.keys.put("out", "v");
    return number_reply(call.meter.spend(elements) ? 1 : 0);
  };
  Walk walk;
  const auto fault = [&](CommandReply (*run)(kv::Call&), std::string_view example) {
    return walk.first_fault({"mutant", -2, reads, 1, -1, 1, run}, example, 40);
  };
  EXPECT_TRUE(fault(copies_values, "mutant text").starts_with("allocated"));
  EXPECT_TRUE(fault(charges_afterwards, "mutant string").starts_with("allocated"));
  EXPECT_TRUE(fault(writes_first, "mutant text").starts_with("applied"));
}

TEST(AmplificationTest, ConstantCommandsCopyNoValueAndLinearOnesChargeTheirWork) {
  for (const std::string_view example : all_examples()) {
    const Line words = store().words_of(example);
    State state = store().state;
    Meter meter = meter_for(state);
    CommandReply reply;
    const std::size_t peak =
        peak_of([&] { reply = store().run(state, Store::view(words), meter); });
    EXPECT_FALSE(is_failure(reply)) << example << ": " << print_reply(reply);
    if (std::ranges::contains(linear, example)) {
      EXPECT_GE(meter.steps(), elements) << example;
    } else {
      EXPECT_LE(peak, overhead) << example;
    }
  }
}

TEST(AmplificationTest, AScriptIsRefusedBeforeItsCommandIsBuilt) {
  for (const std::string script :
       {"local s, t = ('x'):rep(2^20), {} for i = 1, 99 do t[i] = s end redis.pcall('rpush', "
        "'list', unpack(t))",
        "local t = {} for i = 1, 400 do t[i] = 'get' end redis.pcall('sort', 'list', unpack(t))",
        "redis.pcall('keys', ('[]'):rep(2^20))"}) {
    const Line words{"eval", "redis.call('del', 'k:1') " + script, "0"};
    State state = store().state;
    state.quota = budget_memory_min;
    Meter meter = meter_for(state);
    CommandReply reply;
    EXPECT_LE(peak_of([&] { reply = store().run(state, Store::view(words), meter); }),
              script::effects_budget(state.quota));
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "exceeded its budget", print_reply(reply));
    EXPECT_EQ(state.memory_used(), store().state.memory_used());
  }
}

TEST(AmplificationTest, NoCommandOfThePortAllocatesMoreThanItIsCharged) {
  KeyValues object;
  object.set_cluster_version(version_with_budgets);
  std::vector<Line> starts{
      {"command", "info"}, {"command", "docs"}, {"config", "get"}, {"pubsub", "numsub"}};
  for (const resp::OwnCommand& command : resp::own_commands())
    starts.push_back({std::string{command.name}});
  for (Line& words : starts) {
    const std::size_t weight = resp::find_own_command(words[0])->weight;
    resp::test::Client client{object};
    words.resize(5'000, "set");
    const std::string request = resp::test::request(words);
    EXPECT_LE(peak_of([&] { client.say(request); }), 256 * weight * words.size() + overhead)
        << words[0] << ' ' << words[1];
  }
  resp::test::Client client{object};
  client.host.subscriptions.subscribe(2, resp::Subscriptions::channels, std::string(2 << 20, 'a'),
                                      0);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "budget",
                      client.say("pubsub channels *" + std::string(1'000, 'a') + "b\r\n"));
  Line words{"command", "info"};
  words.resize(10'000, "set");
  EXPECT_TRUE(client.say(resp::test::request(words)).starts_with("-OOM "));
}

TEST(AmplificationTest, SubscribersOfPatternsAreDroppedWhenMatchingExceedsItsBudget) {
  using resp::Subscriptions;
  const std::string channel(key_size_max, 'a');
  Subscriptions all;
  all.subscribe(1, Subscriptions::channels, channel);
  all.subscribe(2, Subscriptions::patterns, "a*");
  for (int i = 0; i < 5'000; ++i) ASSERT_EQ(all.receivers_of(channel), 2U);
  EXPECT_TRUE(all.renew_matching().empty());
  for (int i = 0; i < 5'000; ++i) {
    all.subscribe(3, Subscriptions::patterns, '*' + std::string(1'000, 'a') + std::to_string(i));
  }
  all.post(channel, "message");
  EXPECT_EQ(all.renew_matching(), (std::vector<Subscriptions::Client>{2, 3}));
  EXPECT_EQ(all.take(all.posted(), SIZE_MAX).by_client.at(1).size(), 1U);
  EXPECT_EQ(all.count(Subscriptions::patterns), 0U);
}

}  // namespace
}  // namespace parley::kv::examples
