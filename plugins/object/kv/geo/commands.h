// SPDX-License-Identifier: Apache-2.0
//
// The geospatial commands, and the arguments and replies that they share. They work on sorted sets
// whose scores encode positions (sphere.h). command_table.cc merges this table with the others.
#pragma once

#include <array>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/geo/sphere.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv::geo {

CommandReply run_geoadd(Call& call);
CommandReply run_geodist(Call& call);
CommandReply run_geohash(Call& call);
CommandReply run_geopos(Call& call);
CommandReply run_geosearch(Call& call);
/// The key after the last STORE or STOREDIST of GEORADIUS or GEORADIUSBYMEMBER, if there is one.
Words stored_key(Words words);

inline constexpr const char* group = "geo";
inline constexpr std::string_view of_searches =
    "Unsorted results are in the order of their scores.";

inline constexpr std::array commands = std::to_array<CommandSpec>({
    {"geoadd", -5, writes | grows, 1, 1, 1, run_geoadd, group, "Adds members with their positions.",
     5},
    {"geodist", -4, reads, 1, 1, 1, run_geodist, group, "Returns the distance between two members.",
     5},
    {"geohash", -2, reads, 1, 1, 1, run_geohash, group, "Returns the geohashes of members.", 5},
    {"geopos", -2, reads, 1, 1, 1, run_geopos, group, "Returns the positions of members.", 5,
     "Coordinates have at most 17 significant digits, as in Redis 8."},
    {"georadius", -6, writes | grows | amplifies, 1, 1, 1, run_geosearch, group,
     "Returns or stores the members near a position.", 5, of_searches, 0, stored_key},
    {"georadius_ro", -6, reads, 1, 1, 1, run_geosearch, group,
     "Returns the members near a position.", 5, of_searches},
    {"georadiusbymember", -5, writes | grows | amplifies, 1, 1, 1, run_geosearch, group,
     "Returns or stores the members near a member.", 5, of_searches, 0, stored_key},
    {"georadiusbymember_ro", -5, reads, 1, 1, 1, run_geosearch, group,
     "Returns the members near a member.", 5, of_searches},
    {"geosearch", -7, reads, 1, 1, 1, run_geosearch, group,
     "Returns the members in a circle or a box.", 5, of_searches},
    {"geosearchstore", -8, writes | grows | amplifies, 1, 2, 1, run_geosearch, group,
     "Stores the members in a circle or a box.", 5,
     "A stored distance may differ in its last digits."},
});

/// Reads a longitude and a latitude from the first two words.
Refusal parse_position(Words words, Position& position);
Refusal parse_unit(std::string_view word, double& unit_m);
/// Returns nullopt if the set lacks the member.
std::optional<Position> position_of(const CollectionView& set, std::string_view member);
CommandReply position_reply(Position position);
CommandReply distance_reply(double distance);

}  // namespace parley::kv::geo
