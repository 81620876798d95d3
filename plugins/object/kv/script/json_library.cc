// SPDX-License-Identifier: Apache-2.0
//
// `cjson`: its options and its encoder. Debian's lua-cjson allocates outside of Lua and cannot be
// interrupted, so a small table that refers to another one many times would exhaust the node.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <new>
#include <utility>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

class JsonEncoder {
 public:
  JsonEncoder(lua_State* lua, const JsonOptions& options)
      : lua_(lua), options_(options), out_(lua) {}

  /// Encodes the value on top of the stack.
  void add_value(int depth);
  int push() const { return out_.push(); }

 private:
  [[noreturn]] void refuse(int index, const std::string& reason) const {
    raise_error(lua_,
                "Cannot serialise " + std::string{luaL_typename(lua_, index)} + ": " + reason);
  }
  void add_text(std::string_view text);
  void add_number(int index);
  /// 0 if the table is encoded as an object.
  int array_length();
  void add_table(int depth);

  lua_State* lua_;
  JsonOptions options_;
  TextBuffer out_;
};

void JsonEncoder::add_text(std::string_view text) {
  constexpr std::string_view escaped = "\"\\/\b\t\n\f\r";
  constexpr std::string_view letters = "\"\\/btnfr";
  constexpr std::string_view digits = "0123456789abcdef";
  const auto is_special = [](char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\' || c == '/' || c == 0x7F;
  };
  charge(lua_, text.size() / 4);
  out_.add('"');
  while (!text.empty()) {
    const auto plain =
        static_cast<std::size_t>(std::ranges::find_if(text, is_special) - text.begin());
    out_.add(text.substr(0, plain));
    if (plain == text.size()) break;
    charge(lua_, 4);
    const auto c = static_cast<unsigned char>(text[plain]);
    if (const std::size_t known = escaped.find(text[plain]); known != std::string_view::npos) {
      out_.add('\\');
      out_.add(letters[known]);
    } else {
      out_.add("\\u00");
      out_.add(digits[c >> 4]);
      out_.add(digits[c & 15]);
    }
    text.remove_prefix(plain + 1);
  }
  out_.add('"');
}

void JsonEncoder::add_number(int index) {
  const double number = lua_tonumber(lua_, index);
  if (!std::isfinite(number)) {
    if (options_.encodes_invalid_numbers == 0) refuse(index, "must not be NaN or Inf");
    if (options_.encodes_invalid_numbers == 2) return out_.add("null");
    if (std::isnan(number)) return out_.add("nan");
  }
  charge(lua_, 16);
  char text[32];
  const char* const end =
      std::to_chars(text, std::end(text), number, std::chars_format::general, options_.precision)
          .ptr;
  out_.add({text, static_cast<std::size_t>(end - text)});
}

int JsonEncoder::array_length() {
  double length = 0;
  double count = 0;
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
    charge(lua_, 4);
    const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
    if (key < 1 || key >= INT32_MAX || std::floor(key) != key) {
      lua_pop(lua_, 2);
      return 0;
    }
    length = std::max(length, key);
    ++count;
  }
  const bool sparse = options_.sparse_ratio > 0 && length > count * options_.sparse_ratio &&
                      length > options_.sparse_safe;
  if (sparse && options_.sparse_converts == 0) refuse(-1, "excessively sparse array");
  return sparse ? 0 : static_cast<int>(length);
}

void JsonEncoder::add_table(int depth) {
  if (depth > options_.encode_depth_max || lua_checkstack(lua_, 6) == 0) {
    lua_settop(lua_, 0);
    raise_error(lua_, "Cannot serialise, excessive nesting (" + std::to_string(depth) + ")");
  }
  if (const int length = array_length(); length > 0) {
    for (int i = 1; i <= length; ++i) {
      out_.add(i == 1 ? '[' : ',');
      lua_rawgeti(lua_, -1, i);
      add_value(depth);
      lua_pop(lua_, 1);
    }
    return out_.add(']');
  }
  out_.add('{');
  bool first = true;
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
    if (!std::exchange(first, false)) out_.add(',');
    if (lua_type(lua_, -2) == LUA_TSTRING) {
      add_text(text_at(lua_, -2));
    } else if (lua_type(lua_, -2) == LUA_TNUMBER) {
      out_.add('"');
      add_number(-2);
      out_.add('"');
    } else {
      refuse(-2, "table key must be a number or string");
    }
    out_.add(':');
    add_value(depth);
  }
  out_.add('}');
}

void JsonEncoder::add_value(int depth) {
  charge(lua_, 8);
  switch (lua_type(lua_, -1)) {
    case LUA_TSTRING:
      return add_text(text_at(lua_, -1));
    case LUA_TNUMBER:
      return add_number(-1);
    case LUA_TBOOLEAN:
      return out_.add(lua_toboolean(lua_, -1) != 0 ? "true" : "false");
    case LUA_TTABLE:
      return add_table(depth + 1);
    case LUA_TNIL:
    case LUA_TLIGHTUSERDATA:
      return out_.add("null");
    default:
      refuse(-1, "type not supported");
  }
}

int json_encode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  JsonEncoder encoder{lua, upvalue_of<JsonOptions>(lua)};
  encoder.add_value(0);
  return encoder.push();
}

int json_decode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  return decode_json(lua, text_argument(lua, 1), upvalue_of<JsonOptions>(lua));
}

// An option function sets the options that it is given, and returns all of its options.

JsonOptions& json_options(lua_State* lua, int count) {
  luaL_argcheck(lua, lua_gettop(lua) <= count, count + 1, "found too many arguments");
  lua_settop(lua, count);
  return upvalue_of<JsonOptions>(lua);
}

int number_option(lua_State* lua, int index, int& option, int least, int most) {
  if (!lua_isnil(lua, index)) {
    const int value = luaL_checkint(lua, index);
    if (value < least || value > most) {
      luaL_argerror(lua, 1,
                    lua_pushfstring(lua, "expected integer between %d and %d", least, most));
    }
    option = value;
  }
  lua_pushnumber(lua, option);
  return 1;
}

int switch_option(lua_State* lua, int& option, bool takes_null = false) {
  const char* const names[] = {"off", "on", takes_null ? "null" : nullptr, nullptr};
  if (lua_isboolean(lua, 1)) {
    option = lua_toboolean(lua, 1);
  } else if (!lua_isnil(lua, 1)) {
    option = luaL_checkoption(lua, 1, nullptr, names);
  }
  option == 2 ? lua_pushstring(lua, "null") : lua_pushboolean(lua, option);
  return 1;
}

template <int JsonOptions::*Option, int Most>
int json_limit(lua_State* lua) {
  return number_option(lua, 1, json_options(lua, 1).*Option, 1, Most);
}

template <int JsonOptions::*Option, bool TakesNull = false>
int json_switch(lua_State* lua) {
  return switch_option(lua, json_options(lua, 1).*Option, TakesNull);
}

int json_sparse_arrays(lua_State* lua) {
  JsonOptions& options = json_options(lua, 3);
  switch_option(lua, options.sparse_converts);
  number_option(lua, 2, options.sparse_ratio, 0, INT32_MAX);
  number_option(lua, 3, options.sparse_safe, 0, INT32_MAX);
  return 3;
}

int json_new(lua_State* lua);

/// Replaces the options on top of the stack, which are user data, with a library that uses them.
int make_json_library(lua_State* lua) {
  constexpr luaL_Reg functions[] = {
      {"decode", json_decode},
      {"decode_invalid_numbers", json_switch<&JsonOptions::decodes_invalid_numbers>},
      {"decode_max_depth", json_limit<&JsonOptions::decode_depth_max, INT32_MAX>},
      {"encode", json_encode},
      {"encode_invalid_numbers", json_switch<&JsonOptions::encodes_invalid_numbers, true>},
      {"encode_keep_buffer", json_switch<&JsonOptions::keeps_buffer>},
      {"encode_max_depth", json_limit<&JsonOptions::encode_depth_max, INT32_MAX>},
      {"encode_number_precision", json_limit<&JsonOptions::precision, 14>},
      {"encode_sparse_array", json_sparse_arrays},
      {"new", json_new}};
  lua_newtable(lua);
  for (const luaL_Reg& function : functions) {
    lua_pushvalue(lua, -2);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
  lua_pushliteral(lua, "cjson");
  lua_setfield(lua, -2, "_NAME");
  lua_pushliteral(lua, "2.1.0");
  lua_setfield(lua, -2, "_VERSION");
  lua_remove(lua, -2);
  return 1;
}

int json_new(lua_State* lua) {
  new (lua_newuserdata(lua, sizeof(JsonOptions))) JsonOptions{};
  return make_json_library(lua);
}

}  // namespace

void push_json_library(lua_State* lua, JsonOptions& options) {
  lua_pushlightuserdata(lua, &options);
  make_json_library(lua);
}

}  // namespace parley::kv::script
