// SPDX-License-Identifier: Apache-2.0
//
// Replies as Lua values, and Lua values as replies.
#include <algorithm>
#include <charconv>

#include "plugins/object/kv/script/redis_library.h"
#include "plugins/object/kv/script/string_list.h"

namespace parley::kv::script {
namespace {

using Shape = CommandReply::Shape;

/// A batch or a transaction puts one more array around a script's reply.
constexpr std::size_t reply_depth_max = command_depth_max - 2;
constexpr std::size_t verbatim_prefix_size = 4;

/// Replaces the value on top of the stack with the table `{name = value}`.
void wrap_in_field(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

/// Pushes nothing and returns false unless all items are plain strings.
bool push_if_strings(lua_State* lua, const CommandReply::Array& items) {
  std::vector<std::string_view> strings;
  strings.reserve(items.size());
  for (const CommandReply& item : items) {
    const auto* const text = std::get_if<std::string>(&item.value);
    if (text == nullptr || item.shape != Shape::Plain) return false;
    strings.emplace_back(*text);
  }
  push_string_list(lua, strings);
  return true;
}

struct ReplyPusher {
  lua_State* lua;
  Shape shape;
  bool resp3;

  void operator()(CommandReply::Nil /*nil*/) const {
    resp3 ? lua_pushnil(lua) : lua_pushboolean(lua, 0);
  }
  void operator()(std::int64_t number) const { lua_pushnumber(lua, static_cast<double>(number)); }
  void operator()(bool truth) const {
    resp3 ? lua_pushboolean(lua, truth ? 1 : 0) : lua_pushnumber(lua, truth ? 1 : 0);
  }
  void operator()(double number) const {
    if (!resp3) return push_text(lua, exact_text_of(number));
    lua_pushnumber(lua, number);
    wrap_in_field(lua, "double");
  }
  void operator()(const CommandReply::Status& status) const {
    push_field_table(lua, "ok", status.text);
  }
  void operator()(const CommandReply::Failure& failure) const {
    push_field_table(lua, "err", failure.text);
  }
  void operator()(const std::string& whole) const {
    const std::string_view text = whole;
    if (resp3 && shape == Shape::BigNumber) return push_field_table(lua, "big_number", text);
    if (shape != Shape::Verbatim || text.size() < verbatim_prefix_size) return push_text(lua, text);
    push_text(lua, text.substr(verbatim_prefix_size));
    if (!resp3) return;
    wrap_in_field(lua, "string");
    push_text(lua, text.substr(0, verbatim_prefix_size - 1));
    lua_setfield(lua, -2, "format");
    wrap_in_field(lua, "verbatim_string");
  }
  void operator()(const CommandReply::Array& items) const {
    if (resp3 && shape == Shape::Set) {
      lua_newtable(lua);
      for (const CommandReply& item : items) set_entry(item, {true});
      return wrap_in_field(lua, "set");
    }
    if (items.size() >= grouped_strings_min && push_if_strings(lua, items)) return;
    lua_createtable(lua, static_cast<int>(items.size()), 0);
    int length = 0;
    for (const CommandReply& item : items) {
      const auto* const pair = std::get_if<CommandReply::Array>(&item.value);
      if (resp3 || shape != Shape::Pairs || pair == nullptr) {
        set_item(++length, item);
        continue;
      }
      for (const CommandReply& half : *pair) set_item(++length, half);
    }
  }
  void operator()(const CommandReply::Map& entries) const {
    lua_newtable(lua);
    int length = 0;
    for (const auto& [key, value] : entries) {
      if (resp3) {
        set_entry(key, value);
      } else if (shape == Shape::NestedMap) {
        lua_createtable(lua, 2, 0);
        set_item(1, key);
        set_item(2, value);
        lua_rawseti(lua, -2, ++length);
      } else {
        set_item(++length, key);
        set_item(++length, value);
      }
    }
    if (resp3) wrap_in_field(lua, "map");
  }

  void set_item(int index, const CommandReply& item) const {
    push_reply(lua, item, resp3);
    lua_rawseti(lua, -2, index);
  }
  void set_entry(const CommandReply& key, const CommandReply& value) const {
    push_reply(lua, key, resp3);
    push_reply(lua, value, resp3);
    lua_rawset(lua, -3);
  }
};

/// A small table can stand for a huge reply, so the reply counts as the script's memory.
class ReplyBuilder {
 public:
  ReplyBuilder(lua_State* lua, bool resp3) : lua_(lua), resp3_(resp3), held_(lua) {}

  /// Converts the value on top of the stack, and pops it.
  CommandReply take(std::size_t depth) {
    luaL_checkstack(lua_, 8, "reply is nested too deeply");
    charge(lua_, 8);
    held_.add(sizeof(CommandReply));
    const int top = lua_gettop(lua_);
    CommandReply reply = convert(depth);
    lua_settop(lua_, top - 1);
    return reply;
  }

 private:
  /// Pushes the field of the table on top of the stack, if it has that type.
  bool push_field(const char* name, int type) {
    lua_pushstring(lua_, name);
    lua_rawget(lua_, -2);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }
  std::string_view held_text() {
    const std::string_view text = text_at(lua_, -1);
    held_.add(text.size());
    return text;
  }
  std::string held_line() {
    const std::string_view text = held_text();
    return one_line(text.substr(0, text.find('\0')));
  }
  CommandReply convert(std::size_t depth);
  CommandReply convert_table(std::size_t depth);
  std::optional<CommandReply> convert_verbatim();

  lua_State* lua_;
  bool resp3_;
  HeldMemory held_;
};

CommandReply ReplyBuilder::convert(std::size_t depth) {
  switch (lua_type(lua_, -1)) {
    case LUA_TSTRING:
      return text_reply(held_text());
    case LUA_TNUMBER:
      return {to_integer(lua_tonumber(lua_, -1))};
    case LUA_TBOOLEAN:
      if (resp3_) return {lua_toboolean(lua_, -1) != 0};
      return lua_toboolean(lua_, -1) != 0 ? number_reply(1) : CommandReply{};
    case LUA_TTABLE:
      return depth < reply_depth_max ? convert_table(depth + 1) : error("reached lua stack limit");
    default:
      return {};
  }
}

std::optional<CommandReply> ReplyBuilder::convert_verbatim() {
  const int top = lua_gettop(lua_);
  if (push_field("verbatim_string", LUA_TTABLE) && push_field("format", LUA_TSTRING)) {
    std::string text{text_at(lua_, -1).substr(0, verbatim_prefix_size - 1)};
    text.resize(verbatim_prefix_size - 1, ' ');
    text += ':';
    lua_pop(lua_, 1);
    if (push_field("string", LUA_TSTRING)) {
      text += held_text();
      return CommandReply{std::move(text), Shape::Verbatim};
    }
  }
  lua_settop(lua_, top);
  return std::nullopt;
}

CommandReply ReplyBuilder::convert_table(std::size_t depth) {
  charge(lua_, 32);
  if (push_field("err", LUA_TSTRING)) return {CommandReply::Failure{held_line()}};
  if (push_field("ok", LUA_TSTRING)) return {CommandReply::Status{held_line()}};
  if (push_field("double", LUA_TNUMBER)) return {lua_tonumber(lua_, -1), Shape::Score};
  if (push_field("big_number", LUA_TSTRING)) return {held_line(), Shape::BigNumber};
  if (std::optional<CommandReply> verbatim = convert_verbatim()) return *std::move(verbatim);
  if (push_field("map", LUA_TTABLE)) {
    CommandReply::Map entries;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      CommandReply key = take(depth);
      entries.emplace_back(std::move(key), take(depth));
    }
    return {std::move(entries)};
  }
  CommandReply::Array items;
  if (push_field("set", LUA_TTABLE)) {
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      lua_pushvalue(lua_, -2);
      items.push_back(take(depth));
    }
    return {std::move(items), Shape::Set};
  }
  for (int index = 1;; ++index) {
    lua_rawgeti(lua_, -1, index);
    if (lua_isnil(lua_, -1)) return {std::move(items)};
    items.push_back(take(depth));
  }
}

}  // namespace

void push_field_table(lua_State* lua, const char* name, std::string_view text) {
  push_text(lua, text);
  wrap_in_field(lua, name);
}

void push_reply(lua_State* lua, const CommandReply& reply, bool resp3) {
  luaL_checkstack(lua, 6, "reply is nested too deeply");
  charge(lua, 4);
  std::visit(ReplyPusher{lua, reply.shape, resp3}, reply.value);
}

CommandReply reply_of_top(lua_State* lua, bool resp3) {
  return ReplyBuilder{lua, resp3}.take(0);
}

std::string exact_text_of(double number) {
  char text[32];
  const char* const end =
      std::to_chars(text, std::end(text), number, std::chars_format::general, 17).ptr;
  return {text, static_cast<std::size_t>(end - text)};
}

std::string one_line(std::string_view text) {
  std::string line{text};
  std::ranges::replace_if(
      line, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return line;
}

}  // namespace parley::kv::script
