// SPDX-License-Identifier: Apache-2.0
//
// The library `redis`, and the conversions between replies and Lua values, by the rules of
// Redis 7.0 or Valkey 9.
#pragma once

#include "plugins/object/kv/script/interpreter.h"
#include "plugins/object/kv/script/meter.h"

namespace parley::kv::script {

/// Of the script that is running.
struct RedisState {
  CommandRunner* commands = nullptr;  ///< Null while a library runs.
  /// Not null while a library runs. The table `callbacks_key` of the registry gets the callbacks.
  std::vector<Function>* functions = nullptr;
  bool resp3 = false;               ///< Set by `redis.setresp`.
  bool has_earlier_errors = false;  ///< As in Script.
  bool like_valkey = false;
  bool checks_library = false;  ///< As strictly as Valkey does.
};

inline constexpr const char* callbacks_key = "parley.callbacks";

void push_redis_library(lua_State* lua, RedisState& state);

/// Pushes the table `{name = text}`.
void push_field_table(lua_State* lua, const char* name, std::string_view text);
void push_reply(lua_State* lua, const CommandReply& reply, bool resp3);
/// Converts the value on top of the stack. No code of the script runs.
CommandReply reply_of_top(lua_State* lua, bool resp3);

/// With 17 significant digits, which is how numbers reach commands.
std::string exact_text_of(double number);
/// Without the line breaks that would end a status or an error.
std::string one_line(std::string_view text);

}  // namespace parley::kv::script
