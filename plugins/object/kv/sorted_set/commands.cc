// SPDX-License-Identifier: Apache-2.0
//
// The commands of sorted sets that add, look up and pop members.
#include "plugins/object/kv/sorted_set/commands.h"

#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "plugins/object/kv/numbers.h"
#include "plugins/object/kv/returning.h"

namespace parley::kv::sorted_sets {
namespace {

struct AddOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;

  /// False if the word is no option.
  bool take(std::string_view word) {
    const auto sets = [&](std::string_view name, bool& option) {
      const bool is_named = is_word(word, name);
      option = option || is_named;
      return is_named;
    };
    return sets("nx", nx) || sets("xx", xx) || sets("gt", gt) || sets("lt", lt) || sets("ch", ch) ||
           sets("incr", incr);
  }

  Refusal check(std::size_t words_left) const {
    if (words_left == 0 || words_left % 2 != 0) return syntax_error();
    if (nx && xx) return error("XX and NX options at the same time are not compatible");
    if ((nx && (gt || lt)) || (gt && lt)) {
      return error("GT, LT, and/or NX options at the same time are not compatible");
    }
    if (incr && words_left > 2)
      return error("INCR option supports a single increment-element pair");
    return std::nullopt;
  }
};

/// Precondition: `pairs` has a score and a member for each of `scores`.
CommandReply add_members(Call& call, const AddOptions& options, Words pairs,
                         const std::vector<double>& scores) {
  Edit<SortedSet> set = call.keys.edit<SortedSet>(call.words[1], options.incr ? "zincr" : "zadd");
  if (set.wrong_type()) return wrong_type();
  set.set_changed(false);
  std::size_t counted = 0;
  std::optional<double> accepted;
  for (std::size_t i = 0; i < scores.size(); ++i) {
    const std::string_view member = pairs[2 * i + 1];
    const std::optional<Element> entry = set.find(member);
    if (entry ? options.nx : options.xx) continue;
    double score = scores[i];
    if (entry) {
      const double old = SortedSet::score_of(*entry);
      if (options.incr) score += old;
      // INCR has only one pair, so nothing has changed yet.
      if (std::isnan(score)) return error("resulting score is not a number (NaN)");
      if ((options.gt && score <= old) || (options.lt && score >= old)) continue;
    }
    accepted = score;
    if (entry && score == SortedSet::score_of(*entry)) continue;
    if (set.put(member, score) || options.ch) ++counted;
    set.set_changed(true);
  }
  if (!options.incr) return number_reply(counted);
  return accepted ? score_reply(*accepted) : CommandReply{};
}

CommandReply member_score_reply(const CollectionView& set, std::string_view member) {
  const std::optional<Element> entry = set.find(member);
  return entry ? score_reply(SortedSet::score_of(*entry)) : CommandReply{};
}

CommandReply rank_reply(const Call& call, bool reversed) {
  if (call.words.size() > 4) return wrong_arity(call.name);
  const bool with_score = call.words.size() == 4;
  if (with_score && !is_word(call.words[3], "withscore")) return syntax_error();
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  const std::optional<Element> entry = set.find(call.words[2]);
  if (!entry) return with_score ? null_array_reply() : CommandReply{};
  const std::size_t rank = set.rank_of(*entry);
  CommandReply reply = number_reply(reversed ? set.size() - 1 - rank : rank);
  if (!with_score) return reply;
  return pair_reply(std::move(reply), score_reply(SortedSet::score_of(*entry)));
}

/// Removes members from the key's set, and replies with them as pairs.
CommandReply take_members(Call& call, std::string_view key, const CollectionView& set, bool lowest,
                          std::size_t count) {
  const IndexRange range = range_at_end(lowest, count, set.size());
  CommandReply reply = set.with_elements([&](const auto& members) {
    return elements_reply(call, elements_of(call.meter, members, range, !lowest),
                          Shown::KeyAndScore);
  });
  if (!is_failure(reply) && range.count > 0) {
    note_pop(call, key, Pops::Source::SortedSet, reply);
    call.keys.edit<SortedSet>(key, lowest ? "zpopmin" : "zpopmax")
        .erase_ranks(range.first, range.count);
  }
  return reply;
}

CommandReply::Array& items_of(CommandReply& array) {
  return std::get<CommandReply::Array>(array.value);
}

CommandReply pop_members(Call& call, bool lowest) {
  if (call.words.size() > 3) return syntax_error();
  const bool has_count = call.words.size() == 3;
  const std::optional<std::size_t> count = has_count ? parse_count(call.words[2]) : 1;
  if (!count) return count_not_positive();
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  if (set.empty()) return {CommandReply::Array{}};
  CommandReply pairs = take_members(call, call.words[1], set, lowest, *count);
  if (has_count || is_failure(pairs)) return pairs;
  return std::move(items_of(pairs).front());
}

CommandReply blocking_pop_member(Call& call, bool lowest) {
  if (Refusal refusal = check_timeout(call.words.back(), call.keys.now_ms())) return *refusal;
  const Words keys = call.words.subspan(1, call.words.size() - 2);
  return pop_from_first<SortedSet>(
      call, keys, [&](std::string_view key, const CollectionView& set) {
        CommandReply pairs = take_members(call, key, set, lowest, 1);
        if (is_failure(pairs)) return pairs;
        CommandReply::Array items = std::move(items_of(items_of(pairs).front()));
        items.insert(items.begin(), text_reply(key));
        return CommandReply{std::move(items)};
      });
}

/// ZSCAN returns scores as strings. Of a small set, Redis prints large integers in full.
std::string scanned_score(const Call& call, const Entry& member, bool is_small) {
  const double score = SortedSet::score_of(member);
  if (call.moment.like_valkey) return valkey::number_text(score);
  const bool in_full = is_small && std::abs(score) <= 0x1p62 && score == std::trunc(score);
  return in_full ? std::to_string(static_cast<std::int64_t>(score)) : format_double(score);
}

}  // namespace

CommandReply run_zadd(Call& call) {
  AddOptions options{.incr = call.name == "zincrby"};
  Words pairs = call.words.subspan(2);
  while (!pairs.empty() && options.take(pairs.front())) pairs = pairs.subspan(1);
  if (Refusal refusal = options.check(pairs.size())) return *refusal;
  std::vector<double> scores;
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    const std::optional<double> score = parse_double(pairs[i]);
    if (!score) return not_a_float();
    scores.push_back(*score);
  }
  return add_members(call, options, pairs, scores);
}

CommandReply run_zscore(Call& call) {
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  return set.wrong_type() ? wrong_type() : member_score_reply(set, call.words[2]);
}

CommandReply run_zmscore(Call& call) {
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  if (!call.take_room(reply_item_charge * (call.words.size() - 2))) return call.no_room();
  CommandReply::Array scores;
  scores.reserve(call.words.size() - 2);
  for (const std::string_view member : call.words.subspan(2)) {
    scores.push_back(member_score_reply(set, member));
  }
  return {std::move(scores)};
}

CommandReply run_zrank(Call& call) {
  return rank_reply(call, false);
}

CommandReply run_zrevrank(Call& call) {
  return rank_reply(call, true);
}

CommandReply run_zpopmin(Call& call) {
  return pop_members(call, true);
}

CommandReply run_zpopmax(Call& call) {
  return pop_members(call, false);
}

CommandReply run_bzpopmin(Call& call) {
  return blocking_pop_member(call, true);
}

CommandReply run_bzpopmax(Call& call) {
  return blocking_pop_member(call, false);
}

CommandReply run_zmpop(Call& call) {
  MultiPop wanted;
  if (Refusal refusal = wanted.parse(call, "min", "max")) return *refusal;
  const auto pop = [&](std::string_view key, const CollectionView& set) {
    CommandReply pairs = take_members(call, key, set, wanted.from_front, wanted.count);
    if (is_failure(pairs)) return pairs;
    pairs.shape = CommandReply::Shape::Plain;  // They are nested in RESP2 as well.
    return pair_reply(text_reply(key), std::move(pairs));
  };
  return pop_from_first<SortedSet>(call, wanted.keys, pop);
}

CommandReply run_zrandmember(Call& call) {
  RandomChoice choice;
  if (Refusal refusal = choice.parse(call.words, "withscores", Shown::KeyAndScore)) return *refusal;
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  if (set.empty() || !choice.takes_all(set.size())) return choice.reply(call, set);
  return set.with_elements([&](const auto& members) {
    return elements_reply(call, elements_of(call.meter, members, {0, members.size()}, true),
                          choice.shown);
  });
}

CommandReply run_zscan(Call& call) {
  const Found<SortedSet> set = call.keys.find_as<SortedSet>(call.words[1]);
  if (set.value == nullptr) return scan_elements(call, {.wrong_type = set.wrong_type});
  const std::size_t size = set.value->size();
  const bool is_small = size <= SortedSet::small_size_max;
  return scan_elements(
      call, {.by_hash = &set.value->by_member(),
             .all = elements_of(call.meter, set.value->tree(), {0, is_small ? size : 0}),
             .second = [&](const Entry& member) { return scanned_score(call, member, is_small); },
             .keys_only_option = "noscores"});
}

}  // namespace parley::kv::sorted_sets
