// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/script/meter.h"

#include <algorithm>
#include <cstdlib>

namespace parley::kv::script {
namespace {

constexpr std::size_t hook_interval_max = 128;
constexpr std::size_t hook_interval_min = 4;
constexpr std::size_t large_block_size = std::size_t{1} << 20;
constexpr std::uint64_t steps_per_allocation = 8;

}  // namespace

void* Meter::allocate(void* meter, void* block, std::size_t old_size, std::size_t size) {
  Meter& self = *static_cast<Meter*>(meter);
  if (size <= old_size) {
    self.release(old_size - size);
    if (size == 0) {
      std::free(block);
      return nullptr;
    }
    // Lua relies on a block that shrinks.
    void* const smaller = std::realloc(block, size);
    return smaller != nullptr ? smaller : block;
  }
  if (!self.hold(size - old_size)) return nullptr;
  void* const larger = std::realloc(block, size);
  if (larger == nullptr) {
    self.release(size - old_size);
    if (self.budget_ != nullptr) self.budget_->exceed(Excess::Memory);
  }
  return larger;
}

void Meter::start(lua_State* lua, Budget& budget) {
  budget_ = &budget;
  bytes_at_start_ = bytes_;
  switch_to(lua);
}

void Meter::switch_to(lua_State* thread) {
  thread_ = thread;
  // Setting the hook drops its count.
  budget_->steps += hook_interval_max;
  set_hook();
}

/// One instruction may compare or copy as much as the script holds. The more that is, the sooner
/// the hook looks at the clock.
void Meter::set_hook() {
  const std::size_t interval =
      is_exceeded() ? 1
                    : std::clamp(memory_max / (growth() + 1), hook_interval_min, hook_interval_max);
  lua_sethook(thread_, on_instructions, LUA_MASKCOUNT, static_cast<int>(interval));
}

void Meter::on_instructions(lua_State* lua, lua_Debug* /*event*/) {
  Meter& self = of(lua);
  const auto instructions = static_cast<std::uint64_t>(lua_gethookcount(lua));
  self.steps_since_clock_ = hook_interval_max;
  self.set_hook();
  charge(lua, instructions);
}

bool Meter::spend(std::uint64_t steps) {
  if (budget_ == nullptr) return true;
  steps = std::min(steps, budget_->steps_allowed + 1);
  budget_->steps += steps;
  if (budget_->steps + budget_->allocation_steps > budget_->steps_allowed)
    budget_->exceed(Excess::Steps);
  steps_since_clock_ += steps;
  if (steps_since_clock_ >= hook_interval_max) {
    steps_since_clock_ = 0;
    if (budget_->elapsed() > budget_->time_allowed) budget_->exceed(Excess::Time);
  }
  return !budget_->is_exceeded();
}

bool Meter::hold(std::size_t bytes) {
  if (budget_ != nullptr) {
    const std::size_t allowed = budget_->memory;
    if (bytes > allowed - std::min(growth(), allowed)) budget_->exceed(Excess::Memory);
    budget_->allocation_steps += steps_per_allocation + bytes / (2 * bytes_per_step);
    if (!spend(0)) return false;
  }
  bytes_ += bytes;
  if (budget_ != nullptr && bytes >= large_block_size) set_hook();
  return true;
}

bool Meter::succeeded(int status) {
  // Lua catches every C++ exception, and has no code for those that are not its own.
  const bool is_foreign = status < 0 || status > LUA_ERRERR;
  if (is_foreign && budget_ != nullptr) budget_->exceed(Excess::Memory);
  return status == 0;
}

void raise_top(lua_State* lua) {
  lua_error(lua);
  __builtin_unreachable();
}

void raise_error(lua_State* lua, std::string_view message) {
  luaL_where(lua, 1);
  lua_pushlstring(lua, message.data(), message.size());
  lua_concat(lua, 2);
  raise_top(lua);
}

void charge(lua_State* lua, std::uint64_t steps) {
  if (Meter::of(lua).spend(steps)) return;
  // The budget tells what was exceeded, and a message could not be allocated.
  lua_pushnil(lua);
  raise_top(lua);
}

void HeldMemory::add(std::size_t bytes) {
  if (!meter_.hold(bytes)) charge(lua_, 0);
  bytes_ += bytes;
}

void TextBuffer::reserve(std::size_t size) {
  if (size <= held_.bytes()) return;
  size = std::max({size, held_.bytes() + held_.bytes() / 2, std::size_t{128}});
  held_.add(size - held_.bytes());
  text_.reserve(size);
}

}  // namespace parley::kv::script
