// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/geo/commands.h"

#include <charconv>
#include <cmath>

#include "plugins/object/kv/numbers.h"

namespace parley::kv::geo {
namespace {

std::string with_decimals(double number, int decimals) {
  std::array<char, 320> digits{};  // Enough for the largest double.
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                       std::chars_format::fixed, decimals)
                             .ptr};
}

CommandReply describe_members(Call& call, CommandReply (*describe)(Position),
                              const CommandReply& absent) {
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  const Words members = call.words.subspan(2);
  if (!call.take_room(2 * reply_item_charge * members.size(), 3 * members.size()))
    return call.no_room();
  CommandReply::Array replies;
  replies.reserve(members.size());
  for (const std::string_view member : members) {
    const std::optional<Position> position = position_of(set, member);
    replies.push_back(position ? describe(*position) : absent);
  }
  return {std::move(replies)};
}

}  // namespace

Refusal parse_position(Words words, Position& position) {
  const std::optional<double> longitude = parse_double(words[0]);
  const std::optional<double> latitude = parse_double(words[1]);
  if (!longitude || !latitude) return not_a_float();
  if (std::abs(*longitude) > longitude_max || std::abs(*latitude) > latitude_max) {
    return error("invalid longitude,latitude pair " + with_decimals(*longitude, 6) + ',' +
                 with_decimals(*latitude, 6));
  }
  position = {*longitude, *latitude};
  return std::nullopt;
}

Refusal parse_unit(std::string_view word, double& unit_m) {
  constexpr std::pair<std::string_view, double> units[] = {
      {"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
  for (const auto& [name, metres] : units) {
    if (!is_word(word, name)) continue;
    unit_m = metres;
    return std::nullopt;
  }
  return error("unsupported unit provided. please use M, KM, FT, MI");
}

std::optional<Position> position_of(const CollectionView& set, std::string_view member) {
  const std::optional<Element> entry = set.find(member);
  if (!entry) return std::nullopt;
  return Position::of_score(SortedSet::score_of(*entry));
}

CommandReply position_reply(Position position) {
  return pair_reply({position.longitude}, {position.latitude});
}

CommandReply distance_reply(double distance) {
  return {with_decimals(distance, 4)};
}

CommandReply run_geoadd(Call& call) {
  bool nx = false;
  bool xx = false;
  bool ch = false;
  Words rest = call.words.subspan(2);
  for (; !rest.empty(); rest = rest.subspan(1)) {
    bool* const option = is_word(rest[0], "nx")   ? &nx
                         : is_word(rest[0], "xx") ? &xx
                         : is_word(rest[0], "ch") ? &ch
                                                  : nullptr;
    if (option == nullptr) break;
    *option = true;
  }
  if (rest.empty() || rest.size() % 3 != 0 || (nx && xx)) return syntax_error();
  std::vector<Position> positions(rest.size() / 3);
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (Refusal refusal = parse_position(rest.subspan(3 * i), positions[i])) return *refusal;
  }
  Edit<SortedSet> set = call.keys.edit<SortedSet>(call.words[1], "zadd");
  if (set.wrong_type()) return wrong_type();
  const std::size_t size_before = set.size();
  std::size_t changed = 0;
  for (std::size_t i = 0; i < positions.size(); ++i) {
    const std::string_view member = rest[3 * i + 2];
    const double score = positions[i].score();
    const std::optional<Element> old = set.find(member);
    if (old ? nx || SortedSet::score_of(*old) == score : xx) continue;
    set.put(member, score);
    ++changed;
  }
  set.set_changed(changed > 0);
  return number_reply(ch ? changed : set.size() - size_before);
}

CommandReply run_geodist(Call& call) {
  if (call.words.size() > 5) return syntax_error();
  double unit_m = 1;
  if (Refusal refusal = parse_unit(call.words.size() == 5 ? call.words[4] : "m", unit_m))
    return *refusal;
  const CollectionView set{call.keys, call.words[1], Type::SortedSet};
  if (set.wrong_type()) return wrong_type();
  const std::optional<Position> from = position_of(set, call.words[2]);
  const std::optional<Position> to = position_of(set, call.words[3]);
  return from && to ? distance_reply(distance_between(*from, *to) / unit_m) : CommandReply{};
}

CommandReply run_geohash(Call& call) {
  return describe_members(call, [](Position position) { return text_reply(position.geohash()); },
                          {});
}

CommandReply run_geopos(Call& call) {
  return describe_members(call, position_reply, null_array_reply());
}

}  // namespace parley::kv::geo
