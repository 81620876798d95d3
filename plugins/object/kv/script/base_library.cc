// SPDX-License-Identifier: Apache-2.0
//
// Lua's global functions and coroutines, as far as scripts get them.
#include <algorithm>
#include <cstdio>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

/// A Lua error is a C++ exception.
constexpr std::uint64_t steps_per_error = 1'000;
constexpr const char* object_names_key = "parley.object_names";

int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool ok = Meter::of(lua).succeeded(lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0));
  luaL_checkstack(lua, 2, "too many results");
  charge(lua, ok ? 8 : steps_per_error);
  // Scripts that were written before Redis 7 expect the error of a command as a string.
  if (!ok && lua_istable(lua, -1)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
    lua_isstring(lua, -1) != 0 ? lua_replace(lua, -2) : lua_pop(lua, 1);
  }
  lua_pushboolean(lua, ok ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

/// Lua runs a handler without hooks if the error came from a hook, so it could loop for ever.
int handle_unless_exceeded(lua_State* lua) {
  if (!Meter::of(lua).spend(steps_per_error)) return 1;
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, lua_gettop(lua) - 1, 1);
  return 1;
}

int protected_call_with_handler(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_pushcclosure(lua, handle_unless_exceeded, 1);
  lua_insert(lua, 1);
  const bool ok = Meter::of(lua).succeeded(lua_pcall(lua, 0, LUA_MULTRET, 1));
  luaL_checkstack(lua, 2, "too many results");
  charge(lua, 8);
  lua_pushboolean(lua, ok ? 1 : 0);
  lua_replace(lua, 1);
  return lua_gettop(lua);
}

int load_text(lua_State* lua, std::string_view source, const char* name) {
  if (compile(lua, source, name)) return 1;
  charge(lua, steps_per_error);
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int load_string(lua_State* lua) {
  const std::string_view source = text_argument(lua, 1);
  return load_text(lua, source, luaL_optstring(lua, 2, lua_tostring(lua, 1)));
}

int load_pieces(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* const name = luaL_optstring(lua, 2, "=(load)");
  TextBuffer source{lua};
  for (;; lua_pop(lua, 1)) {
    charge(lua, 8);
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (lua_isnil(lua, -1)) break;
    if (lua_isstring(lua, -1) == 0) raise_error(lua, "reader function must return a string");
    if (text_at(lua, -1).empty()) break;
    source.add(text_at(lua, -1));
  }
  return load_text(lua, source.view(), name);
}

int writing_table(lua_State* lua) {
  check_writable(lua, 1);
  return call_wrapped(lua);
}

int raw_get(lua_State* lua) {
  unwrap_read_only(lua, 1);
  return call_wrapped(lua);
}

int next_pair(lua_State* lua) {
  unwrap_read_only(lua, 1);
  lua_settop(lua, 2);
  if (lua_next(lua, 1) != 0) return 2;
  lua_pushnil(lua);
  return 1;
}

int all_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

int unpack_table(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(lua, 2, 1);
  const std::int64_t last = luaL_optint(lua, 3, static_cast<int>(lua_objlen(lua, 1)));
  if (first > last) return 0;
  const std::int64_t count = last - first + 1;
  if (count > LUAI_MAXCSTACK) raise_error(lua, "too many results to unpack");
  charge(lua, static_cast<std::uint64_t>(count));
  if (lua_checkstack(lua, static_cast<int>(count)) == 0) {
    raise_error(lua, "too many results to unpack");
  }
  for (std::int64_t i = first; i <= last; ++i) lua_rawgeti(lua, 1, static_cast<int>(i));
  return static_cast<int>(count);
}

/// Numbers objects in the order in which the script names them, because addresses differ by run.
void push_object_name(lua_State* lua, LibraryState& state) {
  if (state.objects_named == 0) {
    lua_newtable(lua);
    lua_setfield(lua, LUA_REGISTRYINDEX, object_names_key);
  }
  lua_getfield(lua, LUA_REGISTRYINDEX, object_names_key);
  lua_pushvalue(lua, 1);
  lua_rawget(lua, -2);
  if (!lua_isnil(lua, -1)) return;
  char name[40];
  static_cast<void>(std::snprintf(name, sizeof(name), "%s: 0x%08x", luaL_typename(lua, 1),
                                  static_cast<unsigned>(++state.objects_named)));
  lua_pushstring(lua, name);
  lua_pushvalue(lua, 1);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, -5);
}

int to_text(lua_State* lua) {
  luaL_checkany(lua, 1);
  charge(lua, 32);
  if (luaL_callmeta(lua, 1, "__tostring") != 0) return 1;
  if (lua_isstring(lua, 1) != 0) {
    lua_settop(lua, 1);
    static_cast<void>(text_at(lua, 1));
  } else if (lua_isnil(lua, 1)) {
    lua_pushliteral(lua, "nil");
  } else if (lua_isboolean(lua, 1)) {
    lua_pushstring(lua, lua_toboolean(lua, 1) != 0 ? "true" : "false");
  } else if (lua_islightuserdata(lua, 1)) {
    lua_pushliteral(lua, "userdata: (nil)");  // cjson.null is the only one.
  } else {
    push_object_name(lua, upvalue_of<LibraryState>(lua));
  }
  return 1;
}

int memory_in_use(lua_State* lua) {
  lua_pushnumber(lua, static_cast<double>(Meter::of(lua).growth() >> 10));
  return 1;
}

/// Scripts share the collector, so they cannot stop or tune it.
int collect_garbage(lua_State* lua) {
  static constexpr const char* options[] = {"collect", "count",    "step",       "stop",
                                            "restart", "setpause", "setstepmul", nullptr};
  const int option = luaL_checkoption(lua, 1, "collect", options);
  if (option == 1) return memory_in_use(lua);
  if (option == 0) {
    charge(lua, 20'000 + Meter::of(lua).growth() / bytes_per_step);
    lua_gc(lua, LUA_GCCOLLECT, 0);
  }
  option == 2 ? lua_pushboolean(lua, 1) : lua_pushnumber(lua, 0);
  return 1;
}

/// Points the meter at a coroutine while that runs.
class RunningCoroutine {
 public:
  RunningCoroutine(lua_State* lua, lua_State* coroutine) : lua_(lua) {
    Meter::of(lua_).switch_to(coroutine);
  }
  RunningCoroutine(const RunningCoroutine&) = delete;
  RunningCoroutine& operator=(const RunningCoroutine&) = delete;
  ~RunningCoroutine() { Meter::of(lua_).switch_to(lua_); }

 private:
  lua_State* lua_;
};

int resume_coroutine(lua_State* lua) {
  luaL_argcheck(lua, lua_isthread(lua, 1), 1, "coroutine expected");
  int results = 0;
  {
    lua_State* const coroutine = lua_tothread(lua, 1);
    const RunningCoroutine running{lua, coroutine};
    results = call_wrapped(lua);
    Meter::of(lua).succeeded(lua_status(coroutine));
  }
  luaL_checkstack(lua, 2, "too many results");
  charge(lua, lua_toboolean(lua, -results) != 0 ? 0 : steps_per_error);
  return results;
}

/// The upvalues are Lua's `resume` and the coroutine.
int resume_wrapped_coroutine(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(2));
  lua_insert(lua, 1);
  const int results = resume_coroutine(lua);
  if (lua_toboolean(lua, -results) != 0) return results - 1;
  if (lua_isstring(lua, -1) != 0) raise_error(lua, text_at(lua, -1));
  raise_top(lua);
}

/// The upvalue is Lua's `resume`.
int wrap_coroutine(lua_State* lua) {
  luaL_argcheck(lua, lua_isfunction(lua, 1) && lua_iscfunction(lua, 1) == 0, 1,
                "Lua function expected");
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_State* const coroutine = lua_newthread(lua);
  lua_pushvalue(lua, 1);
  lua_xmove(lua, coroutine, 1);
  lua_pushcclosure(lua, resume_wrapped_coroutine, 2);
  return 1;
}

void push_coroutine_library(lua_State* lua) {
  lua_getglobal(lua, "coroutine");
  lua_getfield(lua, -1, "resume");
  lua_pushcclosure(lua, wrap_coroutine, 1);
  lua_setfield(lua, -2, "wrap");
  wrap_functions(lua, {{"resume", resume_coroutine}});
}

}  // namespace

void push_base_library(lua_State* lua, LibraryState& state) {
  lua_pushcfunction(lua, luaopen_base);
  lua_call(lua, 0, 0);
  lua_newtable(lua);
  // Among those that are left out, `newproxy` would give scripts finalizers, which run unmetered.
  for (const char* name : {"_VERSION", "assert", "error", "getmetatable", "ipairs", "rawequal",
                           "rawget", "rawset", "select", "setmetatable", "tonumber", "type"}) {
    lua_getglobal(lua, name);
    lua_setfield(lua, -2, name);
  }
  wrap_functions(lua, {{"rawget", raw_get},
                       {"rawset", writing_table},
                       {"setmetatable", writing_table},
                       {"tonumber", charging_arguments}});
  set_functions(lua,
                {{"collectgarbage", collect_garbage},
                 {"gcinfo", memory_in_use},
                 {"load", load_pieces},
                 {"loadstring", load_string},
                 {"next", next_pair},
                 {"pcall", protected_call},
                 {"tostring", to_text},
                 {"unpack", unpack_table},
                 {"xpcall", protected_call_with_handler}},
                &state);
  lua_getfield(lua, -1, "next");
  lua_pushcclosure(lua, all_pairs, 1);
  lua_setfield(lua, -2, "pairs");
  push_coroutine_library(lua);
  make_read_only(lua);
  lua_setfield(lua, -2, "coroutine");
}

void forget_object_names(lua_State* lua) {
  lua_pushnil(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, object_names_key);
}

}  // namespace parley::kv::script
