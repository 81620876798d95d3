// SPDX-License-Identifier: Apache-2.0
//
// The commands of sorted sets that take a range of ranks, of scores or of members. Every range is
// first turned into ranks, so counting it and skipping an offset take logarithmic time.
#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/overloaded.h"
#include "plugins/object/kv/sorted_set/commands.h"

namespace parley::kv::sorted_sets {
namespace {

enum class By : std::uint8_t { Rank, Score, Lex };

struct ScoreBound {
  double score;
  bool exclusive;
};

struct LexBound {
  char kind;  ///< One of - + ( [
  std::string_view member;
};

template <class Bound>
struct Between {
  Bound min;
  Bound max;
};

using Range = std::variant<Between<std::int64_t>, Between<ScoreBound>, Between<LexBound>>;

std::optional<ScoreBound> parse_score_bound(std::string_view word) {
  const bool exclusive = word.starts_with('(');
  const std::optional<double> score = parse_lenient_double(word.substr(exclusive ? 1 : 0), true);
  if (!score) return std::nullopt;
  return ScoreBound{*score, exclusive};
}

std::optional<LexBound> parse_lex_bound(std::string_view word) {
  if (word != "-" && word != "+" && !word.starts_with('(') && !word.starts_with('[')) {
    return std::nullopt;
  }
  return LexBound{word.front(), word.substr(1)};
}

Refusal parse_range(By by, std::string_view min, std::string_view max, Range& range) {
  const auto parse_with = [&]<class Bound>(std::optional<Bound> (*parse)(std::string_view)) {
    const std::optional<Bound> low = parse(min);
    const std::optional<Bound> high = parse(max);
    if (low && high) range = Between<Bound>{*low, *high};
    return low && high;
  };
  if (by == By::Rank && !parse_with(parse_integer)) return not_an_integer();
  if (by == By::Score && !parse_with(parse_score_bound)) return error("min or max is not a float");
  if (by == By::Lex && !parse_with(parse_lex_bound)) {
    return error("min or max not valid string range item");
  }
  return std::nullopt;
}

/// Like SortedSet::count_below. As in Redis, it is unspecified unless all scores are equal.
std::size_t count_before(const CollectionView& set, const LexBound& bound, bool or_equal) {
  std::size_t low = bound.kind == '+' ? set.size() : 0;
  std::size_t high = bound.kind == '-' ? 0 : set.size();
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    const int order = set.at(middle).key().compare(bound.member);
    if (order < 0 || (order == 0 && or_equal)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

/// `reversed`: a range of ranks counts from the highest score.
IndexRange ranks_of(const CollectionView& set, const Range& range, bool reversed = false) {
  const auto from_to = [](std::size_t first, std::size_t end) {
    return IndexRange{first, std::max(first, end) - first};
  };
  return std::visit(overloaded{
                        [&](const Between<std::int64_t>& ranks) {
                          const IndexRange found = clamp_range(ranks.min, ranks.max, set.size());
                          return reversed ? found.mirrored(set.size()) : found;
                        },
                        [&](const Between<ScoreBound>& scores) {
                          return from_to(set.count_below(scores.min.score, scores.min.exclusive),
                                         set.count_below(scores.max.score, !scores.max.exclusive));
                        },
                        [&](const Between<LexBound>& members) {
                          return from_to(count_before(set, members.min, members.min.kind == '('),
                                         count_before(set, members.max, members.max.kind == '['));
                        },
                    },
                    range);
}

/// The arguments of ZRANGE and its relatives. A command that fixes `by` or `reversed` does not take
/// the option for it.
struct RangeQuery {
  std::optional<By> by{};
  std::optional<bool> reversed{};
  bool stores = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t limit = -1;

  Refusal parse_options(Words words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      if (!stores && is_word(words[i], "withscores")) {
        with_scores = true;
      } else if (is_word(words[i], "limit") && i + 2 < words.size()) {
        if (!parse_limit(words.subspan(i + 1), offset, limit)) return not_an_integer();
        i += 2;
      } else if (!reversed.has_value() && is_word(words[i], "rev")) {
        reversed = true;
      } else if (!by && is_word(words[i], "byscore")) {
        by = By::Score;
      } else if (!by && is_word(words[i], "bylex")) {
        by = By::Lex;
      } else {
        return syntax_error();
      }
    }
    if (limit != -1 && by.value_or(By::Rank) == By::Rank) {
      return error(
          "syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    }
    if (with_scores && by == By::Lex) {
      return error("syntax error, WITHSCORES not supported in combination with BYLEX");
    }
    return std::nullopt;
  }

  /// Calls `reply` with pointers to the selected members. `words` start with the key.
  template <class Reply>
  CommandReply select(const Call& call, Words words, const Reply& reply) {
    if (Refusal refusal = parse_options(words.subspan(3))) return *refusal;
    const By kind = by.value_or(By::Rank);
    const bool descends = reversed.value_or(false);
    const bool max_first = descends && kind != By::Rank;
    Range range;
    if (Refusal refusal =
            parse_range(kind, words[max_first ? 2 : 1], words[max_first ? 1 : 2], range)) {
      return *refusal;
    }
    const CollectionView set{call.keys, words[0], Type::SortedSet};
    if (set.wrong_type()) return wrong_type();
    if (set.empty()) return reply(Elements{});
    IndexRange ranks = ranks_of(set, range, descends);
    if (kind != By::Rank) {
      // As unsigned numbers, a negative offset skips all members and a negative limit is none.
      const std::size_t skipped = std::min(static_cast<std::size_t>(offset), ranks.count);
      IndexRange page{skipped, std::min(static_cast<std::size_t>(limit), ranks.count - skipped)};
      if (descends) page = page.mirrored(ranks.count);
      ranks = {ranks.first + page.first, page.count};
    }
    return set.with_elements([&](const auto& members) {
      return reply(elements_of(call.meter, members, ranks, descends));
    });
  }
};

CommandReply reply_range(Call& call, RangeQuery query) {
  return query.select(call, call.words.subspan(1), [&](const auto& members) {
    return elements_reply(call, members, query.with_scores ? Shown::KeyAndScore : Shown::Key);
  });
}

CommandReply count_range(Call& call, By by, bool removes) {
  Range range;
  if (Refusal refusal = parse_range(by, call.words[2], call.words[3], range)) return *refusal;
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  const IndexRange ranks = set.empty() ? IndexRange{} : ranks_of(set, range);
  if (removes && ranks.count > 0) {
    call.keys.edit<SortedSet>(call.words[1], call.name).erase_ranks(ranks.first, ranks.count);
  }
  return number_reply(ranks.count);
}

}  // namespace

CommandReply run_zrange(Call& call) {
  return reply_range(call, {});
}

CommandReply run_zrevrange(Call& call) {
  return reply_range(call, {By::Rank, true});
}

CommandReply run_zrangebyscore(Call& call) {
  return reply_range(call, {By::Score, false});
}

CommandReply run_zrevrangebyscore(Call& call) {
  return reply_range(call, {By::Score, true});
}

CommandReply run_zrangebylex(Call& call) {
  return reply_range(call, {By::Lex, false});
}

CommandReply run_zrevrangebylex(Call& call) {
  return reply_range(call, {By::Lex, true});
}

CommandReply run_zrangestore(Call& call) {
  return RangeQuery{.stores = true}.select(call, call.words.subspan(2), [&](const auto& members) {
    std::uint64_t charge = 0;
    for (const auto* const member : members) charge += SortedSet::member_charge + member->bytes();
    return store_result(call, call.words[1], charge, [&] {
      auto set = std::make_unique<SortedSet>();
      for (const auto* const member : members)
        set->put(member->key(), SortedSet::score_of(*member));
      return set;
    });
  });
}

CommandReply run_zcount(Call& call) {
  return count_range(call, By::Score, false);
}

CommandReply run_zlexcount(Call& call) {
  return count_range(call, By::Lex, false);
}

CommandReply run_zremrangebyrank(Call& call) {
  return count_range(call, By::Rank, true);
}

CommandReply run_zremrangebyscore(Call& call) {
  return count_range(call, By::Score, true);
}

CommandReply run_zremrangebylex(Call& call) {
  return count_range(call, By::Lex, true);
}

}  // namespace parley::kv::sorted_sets
