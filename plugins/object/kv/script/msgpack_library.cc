// SPDX-License-Identifier: Apache-2.0
//
// `cmsgpack`: MessagePack as Redis writes and reads it, without the binary and extension types.
#include <algorithm>
#include <bit>
#include <cfloat>
#include <cmath>
#include <optional>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

/// Deeper tables are packed as nil, which also ends cycles.
constexpr int packed_depth_max = 16;
constexpr int unpacked_depth_max = 1'000;

class MessagePacker {
 public:
  explicit MessagePacker(lua_State* lua) : lua_(lua), out_(lua) {}

  /// Packs the value on top of the stack, and pops it.
  void add_value(int depth);
  int push() const { return out_.push(); }

 private:
  /// A type byte and a big-endian number of `size` bytes.
  void add_head(std::uint64_t type, std::uint64_t number = 0, unsigned size = 0) {
    out_.add(static_cast<char>(type));
    while (size > 0) out_.add(static_cast<char>(number >> (8 * --size)));
  }
  /// `type_16` is the type with a 16-bit count, which the one with 32 bits follows.
  void add_count(std::uint64_t type_16, std::uint64_t count) {
    count <= UINT16_MAX ? add_head(type_16, count, 2) : add_head(type_16 + 1, count, 4);
  }
  void add_integer(std::int64_t number);
  void add_number(double number);
  void add_text(std::string_view text);
  void add_table(int depth);

  lua_State* lua_;
  TextBuffer out_;
};

void MessagePacker::add_integer(std::int64_t number) {
  const auto bits = static_cast<std::uint64_t>(number);
  if (number >= -32 && number <= 127) return add_head(bits);
  const auto needed =
      static_cast<unsigned>(number > 0 ? std::bit_width(bits) : std::bit_width(~bits) + 1);
  const unsigned size = std::bit_ceil((needed + 7) / 8);
  add_head((number > 0 ? 0xCCu : 0xD0u) + static_cast<unsigned>(std::countr_zero(size)), bits,
           size);
}

void MessagePacker::add_number(double number) {
  if (static_cast<double>(to_integer(number)) == number) return add_integer(to_integer(number));
  if (std::isinf(number) || (std::abs(number) <= FLT_MAX && static_cast<float>(number) == number)) {
    return add_head(0xCA, std::bit_cast<std::uint32_t>(static_cast<float>(number)), 4);
  }
  add_head(0xCB, std::bit_cast<std::uint64_t>(number), 8);
}

void MessagePacker::add_text(std::string_view text) {
  if (text.size() < 32) {
    add_head(0xA0 | text.size());
  } else if (text.size() <= UINT8_MAX) {
    add_head(0xD9, text.size(), 1);
  } else {
    add_count(0xDA, text.size());
  }
  out_.add(text);
}

void MessagePacker::add_table(int depth) {
  luaL_checkstack(lua_, 6, "table is nested too deeply");
  std::uint64_t count = 0;
  double largest_key = 0;
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
    charge(lua_, 4);
    ++count;
    const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
    largest_key = key >= 1 && std::floor(key) == key ? std::max(largest_key, key) : HUGE_VAL;
  }
  if (largest_key == static_cast<double>(count)) {
    count < 16 ? add_head(0x90 | count) : add_count(0xDC, count);
    for (std::uint64_t i = 1; i <= count; ++i) {
      lua_rawgeti(lua_, -1, static_cast<int>(i));
      add_value(depth);
    }
    return;
  }
  count < 16 ? add_head(0x80 | count) : add_count(0xDE, count);
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
    lua_pushvalue(lua_, -2);
    add_value(depth);
    add_value(depth);
  }
}

void MessagePacker::add_value(int depth) {
  charge(lua_, 8);
  const int type = lua_type(lua_, -1);
  if (type == LUA_TSTRING) {
    add_text(text_at(lua_, -1));
  } else if (type == LUA_TNUMBER) {
    add_number(lua_tonumber(lua_, -1));
  } else if (type == LUA_TBOOLEAN) {
    add_head(lua_toboolean(lua_, -1) != 0 ? 0xC3 : 0xC2);
  } else if (type == LUA_TTABLE && depth < packed_depth_max) {
    add_table(depth + 1);
  } else {
    add_head(0xC0);
  }
  lua_pop(lua_, 1);
}

class MessageUnpacker {
 public:
  MessageUnpacker(lua_State* lua, std::string_view bytes) : lua_(lua), left_(bytes) {}

  void push_value(int depth);
  std::size_t left() const { return left_.size(); }

 private:
  std::string_view take(std::uint64_t size) {
    if (size > left_.size()) raise_error(lua_, "Missing bytes in input.");
    const std::string_view taken = left_.substr(0, size);
    left_.remove_prefix(size);
    return taken;
  }
  std::uint64_t take_number(unsigned size) {
    std::uint64_t number = 0;
    for (const char c : take(size)) number = number << 8 | static_cast<unsigned char>(c);
    return number;
  }
  std::optional<double> number_of(unsigned type);
  void push_table(std::uint64_t count, bool is_map, int depth);

  lua_State* lua_;
  std::string_view left_;
};

/// Reads the number that begins with this byte. nullopt: the byte begins something else.
std::optional<double> MessageUnpacker::number_of(unsigned type) {
  if (type < 0x80 || type >= 0xE0) return static_cast<std::int8_t>(type);
  if (type == 0xCA) return std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4)));
  if (type == 0xCB) return std::bit_cast<double>(take_number(8));
  if (type < 0xCC || type > 0xD3) return std::nullopt;
  const unsigned size = 1u << (type & 3);
  const std::uint64_t bits = take_number(size);
  if (type < 0xD0) return static_cast<double>(bits);
  const unsigned unused = 64 - 8 * size;
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

void MessageUnpacker::push_table(std::uint64_t count, bool is_map, int depth) {
  if (depth > unpacked_depth_max) raise_error(lua_, "Input is nested too deeply.");
  lua_newtable(lua_);
  for (std::uint64_t i = 1; i <= count; ++i) {
    is_map ? push_value(depth) : lua_pushnumber(lua_, static_cast<double>(i));
    push_value(depth);
    lua_rawset(lua_, -3);
  }
}

void MessageUnpacker::push_value(int depth) {
  luaL_checkstack(lua_, 6, "too many return values at once; use unpack_one or unpack_limit");
  charge(lua_, 8);
  const auto type = static_cast<unsigned>(take_number(1));
  if (const std::optional<double> number = number_of(type)) return lua_pushnumber(lua_, *number);
  if (type < 0xA0) return push_table(type & 0x0F, type < 0x90, depth + 1);
  if (type < 0xC0) return push_text(lua_, take(type & 0x1F));
  if (type == 0xC0) return lua_pushnil(lua_);
  if (type == 0xC2 || type == 0xC3) return lua_pushboolean(lua_, type == 0xC3 ? 1 : 0);
  if (type < 0xD9) raise_error(lua_, "Bad data format in input.");
  if (type < 0xDC) return push_text(lua_, take(take_number(1u << (type - 0xD9))));
  push_table(take_number(2u << (type & 1)), type >= 0xDE, depth + 1);
}

int msgpack_pack(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return luaL_argerror(lua, 0, "MessagePack pack needs input.");
  MessagePacker packer{lua};
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    packer.add_value(0);
  }
  return packer.push();
}

/// Returns the offset of the next value, or -1, and at most `limit` values. With neither a limit
/// nor an offset, it returns all values and nothing else.
int unpack_values(lua_State* lua, int limit, int offset) {
  const std::string_view bytes = text_argument(lua, 1);
  const auto size = static_cast<int>(bytes.size());
  if (limit < 0 || offset < 0) {
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.", offset,
                      limit);
  }
  if (offset > size) {
    return luaL_error(lua, "Start offset %d greater than input length %d.", offset, size);
  }
  const bool all = limit == 0 && offset == 0;
  lua_settop(lua, 1);
  MessageUnpacker unpacker{lua, bytes.substr(static_cast<std::size_t>(offset))};
  for (int count = 0; unpacker.left() > 0 && (all || count < limit); ++count)
    unpacker.push_value(0);
  if (all) return lua_gettop(lua) - 1;
  lua_pushnumber(lua, unpacker.left() == 0 ? -1 : size - static_cast<int>(unpacker.left()));
  lua_replace(lua, 1);
  return lua_gettop(lua);
}

int msgpack_unpack(lua_State* lua) {
  return unpack_values(lua, 0, 0);
}

int msgpack_unpack_one(lua_State* lua) {
  return unpack_values(lua, 1, luaL_optint(lua, 2, 0));
}

int msgpack_unpack_limit(lua_State* lua) {
  const int limit = luaL_checkint(lua, 2);
  return unpack_values(lua, limit, luaL_optint(lua, 3, 0));
}

}  // namespace

void push_msgpack_library(lua_State* lua) {
  lua_newtable(lua);
  set_functions(lua, {{"pack", msgpack_pack},
                      {"unpack", msgpack_unpack},
                      {"unpack_limit", msgpack_unpack_limit},
                      {"unpack_one", msgpack_unpack_one}});
}

}  // namespace parley::kv::script
