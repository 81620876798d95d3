// SPDX-License-Identifier: Apache-2.0
//
// Keeps the callbacks of functions, so that a call need not run its whole library again. A
// library's variables last for one call, so the cache resets all that a callback can reach. It does
// not keep a callback that can reach a writable table or a coroutine, since those cannot be reset:
// even the capacity of a table shows in the order of `pairs`.
#pragma once

#include <map>
#include <string>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {

class CallbackCache {
 public:
  /// What running the library left outside of Lua.
  struct LibraryRun {
    std::uint64_t steps;
    LibraryState state;
  };

  /// Pushes the callback with its variables reset. Returns null and pushes nothing if it is not
  /// kept.
  const LibraryRun* push(lua_State* lua, const std::string& name) const;
  /// Keeps the callback on top of the stack, whose library has just run. False if it cannot be
  /// reset.
  bool keep(lua_State* lua, const std::string& name, const LibraryRun& run);
  void clear(lua_State* lua);
  /// An upper bound of the memory outside of Lua.
  std::size_t bytes() const { return 512 * callbacks_.size(); }

 private:
  struct Callback {
    /// Of a list in the registry. It holds the callback and then the other functions that it can
    /// reach, each followed by the values of its upvalues. LUA_NOREF: it cannot be reset.
    int reference;
    LibraryRun run;
  };

  std::map<std::string, Callback> callbacks_;
};

}  // namespace parley::kv::script
