// SPDX-License-Identifier: Apache-2.0
//
// ZUNION, ZINTER and ZDIFF, with their STORE forms and ZINTERCARD. An input may also be a set,
// whose members have the score 1.
#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "plugins/object/kv/numbers.h"
#include "plugins/object/kv/set/algebra.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/commands.h"

namespace parley::kv::sorted_sets {
namespace {

using sets::Occurrence;
using sets::Operand;
using sets::Operation;

enum class Outcome : std::uint8_t { Reply, Store, Count };
enum class Aggregate : std::uint8_t { Sum, Min, Max };

/// Pairs compare in the order of a sorted set.
using Scored = std::vector<std::pair<double, std::string_view>>;
constexpr std::uint64_t scored_size = 24;

double nan_to_zero(double score) {
  return std::isnan(score) ? 0 : score;
}

double weighted_score(const Occurrence& occurrence) {
  const double score = occurrence.operand->has_scores ? SortedSet::score_of(*occurrence.entry) : 1;
  // A fused multiply-add would round differently on the replicas whose processors have one.
  const volatile double product = score * occurrence.operand->weight;
  return product;
}

struct Combination {
  Operation operation;
  Outcome outcome;
  std::vector<Operand> operands{};
  Aggregate aggregate = Aggregate::Sum;
  bool with_scores = false;
  std::size_t limit = 0;  ///< 0: none.

  /// `words` start with the number of keys.
  Refusal parse(const Call& call, Words words) {
    const std::optional<std::int64_t> count = parse_integer(words[0]);
    if (!count) return not_an_integer();
    if (*count < 1) {
      return error("at least 1 input key is needed for '" + std::string{call.name} + "' command");
    }
    if (magnitude_of(*count) >= words.size()) return syntax_error();
    if (!call.meter.hold(sets::operand_memory * magnitude_of(*count))) return CommandReply{};
    operands.reserve(magnitude_of(*count));
    for (const std::string_view key : words.subspan(1, magnitude_of(*count))) {
      if (!call.keys.hold_unpacked(key)) return CommandReply{};
      if (const SortedSet* const sorted = call.keys.find_as<SortedSet>(key).value) {
        operands.push_back({sorted->by_member(), true});
        continue;
      }
      const Found<Set> set = call.keys.find_as<Set>(key);
      if (set.wrong_type) return wrong_type();
      operands.push_back({set.value == nullptr ? Tree{} : set.value->tree()});
    }
    for (words = words.subspan(1 + operands.size()); !words.empty();) {
      if (Refusal refusal = take_option(words)) return refusal;
    }
    return std::nullopt;
  }

  Refusal take_option(Words& words) {
    const auto take = [&] { return std::exchange(words, words.subspan(1)).front(); };
    const std::string_view option = take();
    const bool aggregates = operation != Operation::Difference && outcome != Outcome::Count;
    if (aggregates && is_word(option, "weights") && words.size() >= operands.size()) {
      for (Operand& operand : operands) {
        const std::optional<double> weight = parse_double(take());
        if (!weight) return error("weight value is not a float");
        operand.weight = *weight;
      }
    } else if (aggregates && is_word(option, "aggregate") && !words.empty()) {
      const std::string name = lower_case(take());
      if (name != "sum" && name != "min" && name != "max") return syntax_error();
      aggregate = name == "sum" ? Aggregate::Sum : name == "min" ? Aggregate::Min : Aggregate::Max;
    } else if (outcome == Outcome::Reply && is_word(option, "withscores")) {
      with_scores = true;
    } else if (outcome == Outcome::Count && is_word(option, "limit") && !words.empty()) {
      const std::optional<std::size_t> count = parse_count(take());
      if (!count) return error("LIMIT can't be negative");
      limit = *count;
    } else {
      return syntax_error();
    }
    return std::nullopt;
  }

  double score_of(std::span<const Occurrence> occurrences) const {
    double total = nan_to_zero(weighted_score(occurrences.front()));
    for (const Occurrence& occurrence : occurrences.subspan(1)) {
      double score = weighted_score(occurrence);
      // Redis 7.0 keeps the NaN of 0 * inf in the later inputs of an intersection.
      if (operation == Operation::Union) score = nan_to_zero(score);
      if (aggregate == Aggregate::Sum) {
        total = nan_to_zero(total + score);
      } else if (aggregate == Aggregate::Min ? score < total : score > total) {
        total = score;
      }
    }
    return total;
  }
};

CommandReply scored_reply(Call& call, Scored members, std::size_t bytes, bool with_scores) {
  const std::size_t items_count = members.size() * (with_scores ? 2 : 1);
  if (!call.take_room(bytes + reply_item_charge * items_count,
                      members.size() * (with_scores ? 3 : 1)))
    return call.no_room();
  if (!call.meter.spend(cost::of_sorting(members.size(), bytes))) return {};
  std::ranges::sort(members);
  CommandReply::Array items;
  items.reserve(members.size());
  for (const auto& [score, member] : members) {
    CommandReply name = text_reply(member);
    items.push_back(with_scores ? pair_reply(std::move(name), score_reply(score))
                                : std::move(name));
  }
  return {std::move(items), with_scores ? CommandReply::Shape::Pairs : CommandReply::Shape::Plain};
}

CommandReply run_combination(Call& call, Operation operation, Outcome outcome) {
  Combination combination{operation, outcome};
  const Words words = call.words.subspan(outcome == Outcome::Store ? 2 : 1);
  if (Refusal refusal = combination.parse(call, words)) return *refusal;
  Scored members;
  std::size_t bytes = 0;
  const auto add = [&](std::span<const Occurrence> occurrences) {
    if (!call.meter.hold(cost::growing(scored_size))) return false;
    members.emplace_back(combination.score_of(occurrences), occurrences.front().entry->key());
    bytes += members.back().second.size();
    return members.size() != combination.limit;
  };
  if (!sets::combine(call, operation, combination.operands, add)) return too_many_elements();
  if (outcome == Outcome::Count) return number_reply(members.size());
  if (outcome == Outcome::Reply) {
    return scored_reply(call, std::move(members), bytes, combination.with_scores);
  }
  return store_result(call, call.words[1], bytes + SortedSet::member_charge * members.size(), [&] {
    auto set = std::make_unique<SortedSet>();
    for (const auto& [score, member] : members) set->put(member, score);
    return set;
  });
}

}  // namespace

CommandReply run_zunion(Call& call) {
  return run_combination(call, Operation::Union, Outcome::Reply);
}

CommandReply run_zunionstore(Call& call) {
  return run_combination(call, Operation::Union, Outcome::Store);
}

CommandReply run_zinter(Call& call) {
  return run_combination(call, Operation::Intersection, Outcome::Reply);
}

CommandReply run_zinterstore(Call& call) {
  return run_combination(call, Operation::Intersection, Outcome::Store);
}

CommandReply run_zintercard(Call& call) {
  return run_combination(call, Operation::Intersection, Outcome::Count);
}

CommandReply run_zdiff(Call& call) {
  return run_combination(call, Operation::Difference, Outcome::Reply);
}

CommandReply run_zdiffstore(Call& call) {
  return run_combination(call, Operation::Difference, Outcome::Store);
}

}  // namespace parley::kv::sorted_sets
