// SPDX-License-Identifier: Apache-2.0
//
// Charges what a Lua state does to a Budget: instructions through a hook, memory through the
// allocator, and the work of library functions through `charge`. An exceeded budget raises a Lua
// error at every later charge, so a script cannot continue by catching it.
//
// Lua is built as C++, so its errors unwind the stack and run destructors.
#pragma once

#include <lua.hpp>
#include <string>
#include <string_view>

#include "plugins/object/kv/script/budget.h"

namespace parley::kv::script {

class Meter {
 public:
  /// The allocator of a state whose user data is a Meter.
  static void* allocate(void* meter, void* block, std::size_t old_size, std::size_t size);
  static Meter& of(lua_State* lua) {
    void* meter = nullptr;
    lua_getallocf(lua, &meter);
    return *static_cast<Meter*>(meter);
  }

  /// Charges `budget` until `stop`. Nothing is limited outside of that.
  void start(lua_State* lua, Budget& budget);
  void stop() { budget_ = nullptr; }
  /// Names the coroutine that runs from now on.
  void switch_to(lua_State* thread);

  /// Returns false if the budget is exceeded.
  bool spend(std::uint64_t steps);
  /// Counts memory that is held outside of Lua. Returns false, and counts none, if it is too much.
  bool hold(std::size_t bytes);
  void release(std::size_t bytes) { bytes_ -= bytes; }

  /// Takes the status of a protected call or a coroutine. If the process ran out of memory in it,
  /// the budget is exceeded, so that the script applies nothing.
  bool succeeded(int status);

  bool is_exceeded() const { return budget_ != nullptr && budget_->is_exceeded(); }
  /// The script's processor time. Without a clock, as in simulation, it is derived from the steps.
  Duration elapsed() const {
    constexpr std::uint64_t steps_per_microsecond = 100;
    if (budget_ == nullptr) return {};
    if (budget_->clock != nullptr) return budget_->elapsed();
    return std::chrono::microseconds{budget_->steps / steps_per_microsecond};
  }
  std::size_t bytes() const { return bytes_; }
  std::size_t growth() const { return bytes_ > bytes_at_start_ ? bytes_ - bytes_at_start_ : 0; }

 private:
  static void on_instructions(lua_State* lua, lua_Debug* event);
  void set_hook();

  Budget* budget_ = nullptr;
  lua_State* thread_ = nullptr;
  std::size_t bytes_ = 0;
  std::size_t bytes_at_start_ = 0;
  std::uint64_t steps_since_clock_ = 0;
};

/// Raises the value on top of the stack as a Lua error.
[[noreturn]] void raise_top(lua_State* lua);
/// Raises the message, after the position in the script.
[[noreturn]] void raise_error(lua_State* lua, std::string_view message);

/// Raises an error if the budget is exceeded.
void charge(lua_State* lua, std::uint64_t steps);

inline std::string_view text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const data = lua_tolstring(lua, index, &size);
  return {data, size};
}

inline std::string_view text_argument(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const data = luaL_checklstring(lua, index, &size);
  return {data, size};
}

inline void push_text(lua_State* lua, std::string_view text) {
  charge(lua, 4 + text.size() / bytes_per_step);
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

/// Truncates as x86-64 does: a number that does not fit becomes the smallest integer.
inline std::int64_t to_integer(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

/// Memory outside of Lua that counts towards the budget while this object lives.
class HeldMemory {
 public:
  explicit HeldMemory(lua_State* lua) : lua_(lua), meter_(Meter::of(lua)) {}
  HeldMemory(const HeldMemory&) = delete;
  HeldMemory& operator=(const HeldMemory&) = delete;
  ~HeldMemory() { meter_.release(bytes_); }

  /// Raises an error if the budget is exceeded.
  void add(std::size_t bytes);
  std::size_t bytes() const { return bytes_; }

 private:
  lua_State* lua_;
  Meter& meter_;
  std::size_t bytes_ = 0;
};

/// A string that a library function builds.
class TextBuffer {
 public:
  explicit TextBuffer(lua_State* lua) : lua_(lua), held_(lua) {}

  void reserve(std::size_t size);
  void add(std::string_view text) {
    reserve(text_.size() + text.size());
    text_ += text;
  }
  void add(char c) {
    reserve(text_.size() + 1);
    text_ += c;
  }
  std::string_view view() const { return text_; }
  /// Pushes the string and returns 1.
  int push() const {
    push_text(lua_, text_);
    return 1;
  }

 private:
  lua_State* lua_;
  HeldMemory held_;
  std::string text_;
};

}  // namespace parley::kv::script
