// SPDX-License-Identifier: Apache-2.0
//
// The budget of a command or a transaction: its temporary memory, its reply and its work. A command
// charges each of them before it spends it, and before it changes anything. After a charge has
// failed, all later ones fail too, and run_metered (budget.h) replaces the reply with the error.
//
// Replicas must reach the same verdict. A charge is therefore computed from counts and logical
// sizes, never from sizeof, a capacity or the shape of a tree. Changing a charge or a limit needs a
// new cluster version.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace parley::kv {

namespace cost {

// Work is counted in steps. One step visits the next element of a tree.
inline constexpr std::uint64_t lookup = 8;
inline constexpr std::uint64_t insertion = 16;
/// To copy, compare or hash these bytes.
constexpr std::uint64_t of_bytes(std::uint64_t bytes) {
  return bytes / 32;
}
/// To interpret them one by one.
constexpr std::uint64_t of_parsing(std::uint64_t bytes) {
  return bytes / 8;
}
/// `bytes` is the size of all items together.
constexpr std::uint64_t of_sorting(std::uint64_t count, std::uint64_t bytes) {
  return (2 * count + of_bytes(bytes)) * static_cast<std::uint64_t>(std::bit_width(count));
}

// Memory is counted in bytes.
inline constexpr std::uint64_t pointer = 8;
/// A CommandReply without its text.
inline constexpr std::uint64_t reply_item = 48;
/// What any command may use for each of its words without a further charge.
inline constexpr std::uint64_t word = 64;
/// A Glob takes this much for each byte of its pattern.
inline constexpr std::uint64_t pattern_byte = 64;
/// A vector that grows holds up to three times its content.
constexpr std::uint64_t growing(std::uint64_t bytes) {
  return 3 * bytes;
}

}  // namespace cost

class Meter {
 public:
  static constexpr std::uint64_t unlimited = std::uint64_t{1} << 62;
  enum class Excess : std::uint8_t { None, Memory, Work };

  explicit Meter(std::size_t reply_size = unlimited, std::uint64_t memory_max = unlimited,
                 std::uint64_t steps_max = unlimited)
      : reply_room_(reply_size), memory_max_(memory_max), steps_max_(steps_max) {}

  /// Charges memory until the command ends.
  [[nodiscard]] bool hold(std::uint64_t bytes) {
    held_ += bytes;
    if (held_ > memory_max_ && !is_exceeded()) excess_ = Excess::Memory;
    return !is_exceeded();
  }
  [[nodiscard]] bool spend(std::uint64_t steps) {
    steps_ += steps;
    if (steps_ > steps_max_ && !is_exceeded()) excess_ = Excess::Work;
    return !is_exceeded();
  }
  /// Counts work that is known only afterwards, and that one pass over the data bounds. It can make
  /// the next charge fail.
  void record(std::uint64_t steps) { steps_ += steps; }
  /// Charges a part of the reply. A lack of room is no excess, because the port repeats the command
  /// with more.
  [[nodiscard]] bool take_reply(std::size_t bytes, std::size_t items) {
    if (bytes > reply_room_ || !hold(items * cost::reply_item) ||
        !spend(items + cost::of_bytes(bytes)))
      return false;
    reply_room_ -= bytes;
    return true;
  }

  void release_to(std::uint64_t held) { held_ = held; }
  void set_reply_room(std::size_t bytes) { reply_room_ = bytes; }
  /// Gives the next command its own memory and work. The reply stays shared.
  void restart() { *this = Meter{reply_room_, memory_max_, steps_max_}; }

  bool is_limited() const { return steps_max_ != unlimited; }
  bool is_exceeded() const { return excess_ != Excess::None; }
  Excess excess() const { return excess_; }
  std::size_t reply_room() const { return reply_room_; }
  std::uint64_t held() const { return held_; }
  std::uint64_t steps() const { return steps_; }
  std::uint64_t memory_max() const { return memory_max_; }
  std::uint64_t steps_max() const { return steps_max_; }

 private:
  std::size_t reply_room_;
  std::uint64_t memory_max_;
  std::uint64_t steps_max_;
  std::uint64_t held_ = 0;
  std::uint64_t steps_ = 0;
  Excess excess_ = Excess::None;
};

}  // namespace parley::kv
