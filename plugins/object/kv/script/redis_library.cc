// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/script/redis_library.h"

#include <algorithm>
#include <vector>

#include "core/api/valkey_compatibility.h"
#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

constexpr std::size_t description_size_max = 1'024;
constexpr int log_level_max = 3;
constexpr int replication_flags_max = 3;

/// How errors begin in Redis 7.0, and in Valkey 9.
constexpr std::pair<std::string_view, std::string_view> valkey_wordings[] = {
    {"ERR Unknown Redis command", "ERR Unknown command"},
    {"ERR Wrong number of args calling Redis", "ERR Wrong number of args calling"},
    {"ERR This Redis command", "ERR This Valkey command"},
    {"ERR Lua redis lib command", "ERR Command"},
    {"ERR Please specify at least one argument for this redis lib",
     "ERR Please specify at least one argument for this"},
    {"ERR Invalid debug level", "ERR Invalid log level"},
    {"ERR Library names", "ERR Function names"},
    {"ERR redis.set_repl() requires two arguments", "ERR redis.set_repl() requires one argument"}};

void use_valkey_wording(std::string& text) {
  for (const auto& [earlier, later] : valkey_wordings) {
    if (text.starts_with(earlier)) text.replace(0, earlier.size(), later);
  }
}

/// A script that uses RESP2 gets scores as text.
void print_scores(CommandReply& reply) {
  if (const double* const score = std::get_if<double>(&reply.value)) {
    reply = {valkey::number_text(*score)};
  } else if (auto* const items = std::get_if<CommandReply::Array>(&reply.value)) {
    std::ranges::for_each(*items, print_scores);
  }
}

/// Raises an error table, which reaches the client without a position in front of its code.
[[noreturn]] void raise_reply(lua_State* lua, const std::string& text) {
  std::string whole = "ERR " + text;
  if (upvalue_of<RedisState>(lua).like_valkey) {
    use_valkey_wording(whole);
    constexpr std::string_view table = "redis.";
    if (const std::size_t at = whole.find(table); at != std::string::npos)
      whole.replace(at, table.size(), "server.");
  }
  push_field_table(lua, "err", whole);
  raise_top(lua);
}

CommandRunner& runner_of(lua_State* lua) {
  CommandRunner* const commands = upvalue_of<RedisState>(lua).commands;
  if (commands == nullptr) raise_reply(lua, "a library cannot call commands while it is loaded");
  return *commands;
}

CommandReply run_arguments(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return error("Please specify at least one argument for this redis lib call");
  std::vector<std::string_view> words;
  words.reserve(static_cast<std::size_t>(count));
  std::size_t size = 0;
  for (int i = 1; i <= count; ++i) {
    if (lua_type(lua, i) == LUA_TNUMBER) {
      const double number = lua_tonumber(lua, i);
      // Adding zero turns -0 into 0.
      push_text(lua, upvalue_of<RedisState>(lua).like_valkey ? valkey::number_text(number + 0.0)
                                                             : exact_text_of(number));
      lua_replace(lua, i);
    } else if (lua_type(lua, i) != LUA_TSTRING) {
      return error("Lua redis lib command arguments must be strings or integers");
    }
    size += words.emplace_back(text_at(lua, i)).size();
  }
  charge(lua, steps_per_command + 16 * words.size() + size / bytes_per_step);
  return runner_of(lua).run(words);
}

template <bool Raises>
int call_command(lua_State* lua) {
  CommandReply reply = run_arguments(lua);
  if (const RedisState& state = upvalue_of<RedisState>(lua); state.like_valkey) {
    if (auto* const failure = std::get_if<CommandReply::Failure>(&reply.value))
      use_valkey_wording(failure->text);
    if (!state.resp3) print_scores(reply);
  }
  lua_settop(lua, 0);
  push_reply(lua, reply, upvalue_of<RedisState>(lua).resp3);
  if (Raises && std::holds_alternative<CommandReply::Failure>(reply.value)) raise_top(lua);
  return 1;
}

/// Pushes an error table unless the only argument is a string.
bool has_one_text(lua_State* lua) {
  if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING) return true;
  push_field_table(lua, "err", "ERR wrong number or type of arguments");
  return false;
}

int make_error_reply(lua_State* lua) {
  if (!has_one_text(lua)) return 1;
  std::string_view text = text_at(lua, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  // The first word of several is the error's code.
  const bool has_code = text.contains(' ');
  push_field_table(lua, "err", has_code ? std::string{text} : "ERR " + std::string{text});
  return 1;
}

int make_status_reply(lua_State* lua) {
  if (has_one_text(lua)) push_field_table(lua, "ok", text_at(lua, 1));
  return 1;
}

int hash_text(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "wrong number of arguments");
  const std::string_view text = text_at(lua, 1);
  charge(lua, 100 + text.size() / 2);
  push_text(lua, sha1_hex(text));
  return 1;
}

/// Checks its arguments and writes nothing, because an object does no I/O.
int log_message(lua_State* lua) {
  if (lua_gettop(lua) < 2) raise_reply(lua, "redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) raise_reply(lua, "First argument must be a number (log level).");
  const std::int64_t level = to_integer(lua_tonumber(lua, 1));
  if (level < 0 || level > log_level_max) raise_reply(lua, "Invalid debug level.");
  return 0;
}

int set_protocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "redis.setresp() requires one argument.");
  const std::int64_t version = to_integer(lua_tonumber(lua, 1));
  if (version != 2 && version != 3) raise_reply(lua, "RESP version must be 2 or 3.");
  upvalue_of<RedisState>(lua).resp3 = version == 3;
  return 0;
}

/// Checks its argument and changes nothing, because replicas must not differ.
int set_replication(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "redis.set_repl() requires two arguments.");
  const std::int64_t flags = to_integer(lua_tonumber(lua, 1));
  if (flags < 0 || flags > replication_flags_max) {
    raise_reply(lua,
                "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  }
  return 0;
}

int check_permission(lua_State* lua) {
  if (lua_gettop(lua) == 0) {
    raise_reply(lua, "Please specify at least one argument for this redis lib call");
  }
  if (!runner_of(lua).knows(text_argument(lua, 1))) {
    raise_reply(lua, "Invalid command passed to redis.acl_check_cmd()");
  }
  if (!runner_of(lua).has_users()) return lua_pushboolean(lua, 1), 1;
  std::vector<std::string_view> words;
  for (int i = 1; i <= lua_gettop(lua); ++i) words.push_back(text_argument(lua, i));
  charge(lua, steps_per_command + 16 * words.size());
  lua_pushboolean(lua, runner_of(lua).permits(words) ? 1 : 0);
  return 1;
}

/// The name and the callback are the second and third values on the stack.
void check_named_arguments(lua_State* lua) {
  if (lua_isnil(lua, 2))
    raise_reply(lua, "redis.register_function must get a function name argument");
  if (lua_isstring(lua, 2) == 0)
    raise_reply(lua, "function_name argument given to redis.register_function must be a string");
  if (lua_isnil(lua, 3)) raise_reply(lua, "redis.register_function must get a callback argument");
  if (!lua_isfunction(lua, 3))
    raise_reply(lua, "callback argument given to redis.register_function must be a function");
}

void check_argument_names(lua_State* lua) {
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) {
    const std::string_view name = lua_type(lua, -2) == LUA_TSTRING ? text_at(lua, -2) : "";
    if (name != "function_name" && name != "callback" && name != "description" && name != "flags")
      raise_reply(lua, "unknown argument given to redis.register_function");
    if (name == "description" && lua_isstring(lua, -1) == 0)
      raise_reply(lua, "description argument given to redis.register_function must be a string");
  }
}

/// Reads the description and the flags from the table of named arguments, and replaces that with
/// the name and the callback.
void take_named_arguments(lua_State* lua, Function& function) {
  const auto push_field = [&](const char* name) {
    lua_pushstring(lua, name);
    lua_rawget(lua, 1);
  };
  if (upvalue_of<RedisState>(lua).checks_library) check_argument_names(lua);
  push_field("function_name");
  push_field("callback");
  const bool has_earlier_errors = upvalue_of<RedisState>(lua).has_earlier_errors;
  if (!has_earlier_errors) check_named_arguments(lua);
  push_field("description");
  if (lua_isstring(lua, 4) != 0)
    function.description = text_at(lua, 4).substr(0, description_size_max);
  push_field("flags");
  if (!lua_isnil(lua, 5) && !lua_istable(lua, 5)) {
    if (has_earlier_errors) raise_reply(lua, "flags must be a table");
    raise_reply(
        lua,
        "flags argument to redis.register_function must be a table representing function flags");
  }
  for (int i = 1; lua_istable(lua, 5); ++i, lua_pop(lua, 1)) {
    charge(lua, 16);
    lua_rawgeti(lua, 5, i);
    if (lua_isnil(lua, -1)) break;
    if (!function.flags.add(text_at(lua, -1))) raise_reply(lua, "unknown flag given");
  }
  lua_settop(lua, 3);
  lua_remove(lua, 1);
}

void check_registration(lua_State* lua) {
  if (lua_gettop(lua) == 1)
    raise_reply(lua,
                "calling redis.register_function with a single argument is only applicable to Lua "
                "table (representing named arguments).");
  if (lua_gettop(lua) != 2)
    raise_reply(lua, "wrong number of arguments to redis.register_function");
  if (lua_isstring(lua, 1) == 0)
    raise_reply(lua, "first argument to redis.register_function must be a string");
  if (!lua_isfunction(lua, 2))
    raise_reply(lua, "second argument to redis.register_function must be a function");
  if (!is_valid_name(text_at(lua, 1))) raise_reply(lua, invalid_name_error);
}

/// Refuses the same arguments as check_registration.
void check_registration_as_version_4(lua_State* lua) {
  if (lua_gettop(lua) != 2 || lua_isstring(lua, 1) == 0 || !lua_isfunction(lua, 2))
    raise_reply(lua, "redis.register_function takes a name and a function");
  if (!is_valid_name(text_at(lua, 1)))
    raise_reply(lua, "a function's name must have 1 to 256 letters, digits or underscores");
}

int register_function(lua_State* lua) {
  std::vector<Function>* const functions = upvalue_of<RedisState>(lua).functions;
  if (functions == nullptr) {
    raise_reply(lua, "redis.register_function can only be called on FUNCTION LOAD command");
  }
  charge(lua, 1'000);
  Function function;
  if (lua_gettop(lua) == 1 && lua_istable(lua, 1)) take_named_arguments(lua, function);
  if (upvalue_of<RedisState>(lua).has_earlier_errors) check_registration_as_version_4(lua);
  check_registration(lua);
  function.name = text_at(lua, 1);
  lua_getfield(lua, LUA_REGISTRYINDEX, callbacks_key);
  push_text(lua, lower_case(function.name));
  lua_pushvalue(lua, -1);
  lua_rawget(lua, 3);
  if (!lua_isnil(lua, -1)) raise_reply(lua, "Function already exists in the library");
  lua_pop(lua, 1);
  lua_pushvalue(lua, 2);
  lua_rawset(lua, 3);
  functions->push_back(std::move(function));
  return 0;
}

template <bool Value>
int return_constant(lua_State* lua) {
  lua_pushboolean(lua, Value ? 1 : 0);
  return 1;
}

int return_nothing(lua_State* /*lua*/) {
  return 0;
}

}  // namespace

bool is_valid_name(std::string_view name) {
  return !name.empty() && name.size() <= 256 && std::ranges::all_of(name, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  });
}

void push_redis_library(lua_State* lua, RedisState& state) {
  lua_newtable(lua);
  // `breakpoint` and `debug` behave as they do in Redis outside of its debugger.
  set_functions(lua,
                {{"acl_check_cmd", check_permission},
                 {"breakpoint", return_constant<false>},
                 {"call", call_command<true>},
                 {"debug", return_nothing},
                 {"error_reply", make_error_reply},
                 {"log", log_message},
                 {"pcall", call_command<false>},
                 {"register_function", register_function},
                 {"replicate_commands", return_constant<true>},
                 {"set_repl", set_replication},
                 {"setresp", set_protocol},
                 {"sha1hex", hash_text},
                 {"status_reply", make_status_reply}},
                &state);
  constexpr std::pair<const char*, int> constants[] = {
      {"LOG_DEBUG", 0},   {"LOG_VERBOSE", 1},  {"LOG_NOTICE", 2},
      {"LOG_WARNING", 3}, {"REPL_NONE", 0},    {"REPL_AOF", 1},
      {"REPL_SLAVE", 2},  {"REPL_REPLICA", 2}, {"REPL_ALL", 3}};
  for (const auto& [name, value] : constants) {
    lua_pushnumber(lua, value);
    lua_setfield(lua, -2, name);
  }
  const auto set_version = [&](const std::string& name, const char* text, int number) {
    lua_pushnumber(lua, number);
    lua_setfield(lua, -2, (name + "_NUM").c_str());
    lua_pushstring(lua, text);
    lua_setfield(lua, -2, name.c_str());
  };
  if (!state.like_valkey) return set_version("REDIS_VERSION", "7.0.0", 0x070000);
  set_version("REDIS_VERSION", valkey::redis_version, valkey::redis_version_number);
  set_version("VALKEY_VERSION", valkey::version, valkey::version_number);
  lua_pushliteral(lua, "valkey");
  lua_setfield(lua, -2, "SERVER_NAME");
}

}  // namespace parley::kv::script
