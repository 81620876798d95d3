// SPDX-License-Identifier: Apache-2.0
//
// GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS commands, which differ only in their syntax.
#include <algorithm>

#include "plugins/object/kv/geo/commands.h"
#include "plugins/object/kv/numbers.h"

namespace parley::kv::geo {
namespace {

constexpr std::uint64_t steps_per_distance = 16;

struct Query {
  Area area{};
  double unit_m = 1;
  bool with_distance = false;
  bool with_score = false;
  bool with_position = false;
  bool takes_any = false;  ///< The search ends at `count` matches, which need not be the nearest.
  std::optional<bool> ascends{};
  std::optional<std::size_t> count{};
  std::optional<std::string_view> destination{};
  bool stores_distance = false;

  bool has_details() const { return with_distance || with_score || with_position; }
};

class QueryParser {
 public:
  /// `set` is null if the key is absent.
  QueryParser(const Call& call, const SortedSet* set, Query& query)
      : call_(call), set_(set), query_(query) {}

  Refusal parse() {
    if (call_.name == "geosearchstore") {
      query_.destination = call_.words[1];
      take(1);
    } else if (!is_search_) {
      const bool by_member = call_.name.starts_with("georadiusbymember");
      if (Refusal refusal = take_centre(by_member)) return refusal;
      if (by_member && set_ == nullptr) {
        take(2);  // Redis does not check the radius in this case.
        has_extent_ = true;
      } else if (Refusal refusal = take_extent(false)) {
        return refusal;
      }
    }
    while (!rest_.empty()) {
      if (Refusal refusal = take_option()) return refusal;
    }
    return check();
  }

 private:
  Words take(std::size_t count) { return std::exchange(rest_, rest_.subspan(count)).first(count); }

  /// Skips the next word if it is this option and enough arguments follow.
  bool accept(std::string_view option, std::size_t arguments = 0) {
    if (rest_.size() <= arguments || !is_word(rest_[0], option)) return false;
    take(1);
    return true;
  }

  Refusal take_centre(bool by_member) {
    if (std::exchange(by_member_, by_member) == !by_member) return syntax_error();
    if (!by_member) return parse_position(take(2), query_.area.centre);
    const std::string_view member = take(1)[0];
    const std::optional<Position> centre =
        set_ == nullptr ? std::nullopt : position_of(CollectionView{*set_}, member);
    if (!centre && set_ != nullptr) {
      return error(call_.moment.like_valkey ? "member " + printable(member) + " does not exist"
                                            : "could not decode requested zset member");
    }
    query_.area.centre = centre.value_or(Position{});
    return std::nullopt;
  }

  Refusal take_extent(bool is_box) {
    if (std::exchange(has_extent_, true) && query_.area.is_box != is_box) return syntax_error();
    const std::optional<double> width = parse_double(take(1)[0]);
    const std::optional<double> height = is_box ? parse_double(take(1)[0]) : width;
    if (!width) return error(is_box ? "need numeric width" : "need numeric radius");
    if (!height) return error("need numeric height");
    if (*width < 0 || *height < 0)
      return error(is_box ? "height or width cannot be negative" : "radius cannot be negative");
    if (Refusal refusal = parse_unit(take(1)[0], query_.unit_m)) return refusal;
    const double scale = is_box ? query_.unit_m / 2 : query_.unit_m;
    query_.area = {query_.area.centre, is_box, *width * scale, *height * scale};
    return std::nullopt;
  }

  Refusal take_option() {
    if (is_search_ && accept("frommember", 1)) return take_centre(true);
    if (is_search_ && accept("fromlonlat", 2)) return take_centre(false);
    if (is_search_ && accept("byradius", 2)) return take_extent(false);
    if (is_search_ && accept("bybox", 3)) return take_extent(true);
    const std::string_view option = rest_[0];
    if (accept("withdist")) {
      query_.with_distance = true;
    } else if (accept("withhash")) {
      query_.with_score = true;
    } else if (accept("withcoord")) {
      query_.with_position = true;
    } else if (accept("any")) {
      query_.takes_any = true;
    } else if (accept("asc") || accept("desc")) {
      query_.ascends = is_word(option, "asc");
    } else if (accept("count", 1)) {
      if (!parse_integer(rest_[0])) return not_an_integer();
      query_.count = parse_count(take(1)[0], 1);
      if (!query_.count) return error("COUNT must be > 0");
    } else if (is_search_ && query_.destination && accept("storedist")) {
      query_.stores_distance = true;
    } else if (!is_search_ && !call_.name.ends_with("_ro") &&
               (accept("store", 1) || accept("storedist", 1))) {
      query_.destination = take(1)[0];
      query_.stores_distance = is_word(option, "storedist");
    } else {
      return syntax_error();
    }
    return std::nullopt;
  }

  Refusal check() const {
    if (query_.destination && query_.has_details()) {
      return error(std::string{is_search_ ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"} +
                   " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    }
    if (!by_member_.has_value())
      return error("exactly one of FROMMEMBER or FROMLONLAT can be specified for " +
                   printable(call_.words[0]));
    if (!has_extent_)
      return error("exactly one of BYRADIUS and BYBOX can be specified for " +
                   printable(call_.words[0]));
    if (query_.takes_any && !query_.count) return error("the ANY argument requires COUNT argument");
    return std::nullopt;
  }

  const Call& call_;
  const SortedSet* set_;
  Query& query_;
  Words rest_ = call_.words.subspan(2);
  bool is_search_ = call_.name.starts_with("geosearch");
  std::optional<bool> by_member_;
  bool has_extent_ = false;
};

struct Match {
  const Entry* member;
  double distance;  ///< In the unit of the query.
};

/// In the order of their scores. There are none if the budget is exceeded.
std::vector<Match> members_within(Meter& meter, const SortedSet& set, const Query& query) {
  std::vector<Match> matches;
  for (const ScoreRange range : query.area.cover()) {
    if (!meter.spend(2 * cost::lookup)) return {};
    for (Tree::Cursor at = set.tree().at(set.count_below(range.first, false));
         at && SortedSet::score_of(*at) < range.end; at.next()) {
      if (!meter.spend(steps_per_distance)) return {};
      const std::optional<double> distance_m =
          query.area.distance_within(Position::of_score(SortedSet::score_of(*at)));
      if (!distance_m) continue;
      if (!meter.hold(cost::growing(2 * cost::pointer))) return {};
      matches.push_back({&*at, *distance_m / query.unit_m});
      if (query.takes_any && matches.size() == query.count) return matches;
    }
  }
  return matches;
}

void sort_and_limit(Meter& meter, const Query& query, std::vector<Match>& matches) {
  const bool sorts = query.ascends.has_value() || (query.count && !query.takes_any);
  if (!sorts || !meter.spend(cost::of_sorting(matches.size(), 0))) return;
  const double sign = query.ascends.value_or(true) ? 1 : -1;
  // A stable sort orders equal distances in the same way on every replica.
  std::ranges::stable_sort(matches, {}, [&](const Match& match) { return sign * match.distance; });
  matches.resize(std::min(matches.size(), query.count.value_or(SIZE_MAX)));
}

CommandReply match_reply(const Query& query, const Match& match) {
  if (!query.has_details()) return text_reply(match.member->key());
  const double score = SortedSet::score_of(*match.member);
  CommandReply::Array details;
  details.reserve(4);
  details.push_back(text_reply(match.member->key()));
  if (query.with_distance) details.push_back(distance_reply(match.distance));
  if (query.with_score) details.push_back({static_cast<std::int64_t>(score)});
  if (query.with_position) details.push_back(position_reply(Position::of_score(score)));
  return {std::move(details)};
}

}  // namespace

Words stored_key(Words words) {
  Words key;
  for (std::size_t i = 5; i + 1 < words.size(); ++i) {
    if (is_word(words[i], "store") || is_word(words[i], "storedist")) key = words.subspan(++i, 1);
  }
  return key;
}

CommandReply run_geosearch(Call& call) {
  const bool has_destination_first = call.name == "geosearchstore";
  const Found<SortedSet> set =
      call.keys.find_as<SortedSet>(call.words[has_destination_first ? 2 : 1]);
  if (set.wrong_type) return wrong_type();
  Query query;
  if (Refusal refusal = QueryParser{call, set.value, query}.parse()) return *refusal;
  std::vector<Match> matches;
  if (set.value != nullptr) matches = members_within(call.meter, *set.value, query);
  sort_and_limit(call.meter, query, matches);
  if (call.meter.is_exceeded()) return {};
  std::size_t bytes = 0;
  for (const Match& match : matches) bytes += match.member->key().size();
  if (query.destination) {
    const auto make = [&] {
      auto stored = std::make_unique<SortedSet>();
      for (const auto& [member, distance] : matches)
        stored->put(member->key(), query.stores_distance ? distance : SortedSet::score_of(*member));
      return stored;
    };
    return store_result(call, *query.destination, bytes + SortedSet::member_charge * matches.size(),
                        make, has_destination_first ? call.name : "georadiusstore");
  }
  const std::size_t items = matches.size() * (query.has_details() ? 7 : 1);
  if (!call.take_room(bytes + reply_item_charge * items, items)) return call.no_room();
  CommandReply::Array replies;
  replies.reserve(matches.size());
  for (const Match& match : matches) replies.push_back(match_reply(query, match));
  return {std::move(replies)};
}

}  // namespace parley::kv::geo
