// SPDX-License-Identifier: Apache-2.0
//
// The libraries that scripts can use. Each `push_` function leaves a library's table on the stack.
// Lua's own functions are replaced wherever they could run for long without being charged, reach
// outside the script or leave something behind for the next one.
#pragma once

#include <initializer_list>

#include "plugins/object/kv/script/meter.h"

namespace parley::kv::script {

struct JsonOptions {
  int encode_depth_max = 1'000;
  int decode_depth_max = 1'000;
  int precision = 14;
  int sparse_converts = 0;
  int sparse_ratio = 2;
  int sparse_safe = 10;
  int keeps_buffer = 1;
  int encodes_invalid_numbers = 0;  ///< 2: as null.
  int decodes_invalid_numbers = 1;
};

/// What the libraries remember during one script. It is reset before the next.
struct LibraryState {
  std::uint64_t random = 0;
  int objects_named = 0;  ///< By `tostring`.
  JsonOptions json{};
};

/// Adds functions to the table on top of the stack. `upvalue` is their first upvalue.
void set_functions(lua_State* lua, std::initializer_list<luaL_Reg> functions,
                   void* upvalue = nullptr);
template <class T>
T& upvalue_of(lua_State* lua) {
  return *static_cast<T*>(lua_touserdata(lua, lua_upvalueindex(1)));
}
/// Replaces functions of the table on top of the stack. Each gets the one that it replaces as its
/// first upvalue.
void wrap_functions(lua_State* lua, std::initializer_list<luaL_Reg> functions);
/// Runs the replaced function on the present arguments.
inline int call_wrapped(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}
/// For wrap_functions: charges the size of the results, or of the arguments as well.
int charging_results(lua_State* lua);
int charging_arguments(lua_State* lua);

// Read-only tables.

/// Replaces the table on top of the stack with an empty one that reads from it and refuses writes.
void make_read_only(lua_State* lua);
bool is_read_only(lua_State* lua, int index);
/// Raises an error unless the argument is a table that scripts may change.
void check_writable(lua_State* lua, int index);
/// Replaces a read-only table at this index with the table behind it, which must not be returned.
void unwrap_read_only(lua_State* lua, int index);

/// Compiles source code, never bytecode. Pushes the function, or the message and returns false.
bool compile(lua_State* lua, std::string_view source, const char* name);

/// The global functions. It also has `coroutine`.
void push_base_library(lua_State* lua, LibraryState& state);
void push_table_library(lua_State* lua);
void push_string_library(lua_State* lua);
/// Adds `find`, `match`, `gmatch` and `gsub` to the table on top of the stack.
void set_pattern_functions(lua_State* lua);
void push_math_library(lua_State* lua, LibraryState& state);
void push_os_library(lua_State* lua);
void push_bit_library(lua_State* lua);
void push_struct_library(lua_State* lua);
void push_json_library(lua_State* lua, JsonOptions& options);
int decode_json(lua_State* lua, std::string_view text, const JsonOptions& options);
void push_msgpack_library(lua_State* lua);

/// Releases the objects that `tostring` has named.
void forget_object_names(lua_State* lua);

}  // namespace parley::kv::script
