// SPDX-License-Identifier: Apache-2.0
//
// Raft's two calls and their replies. Each message begins with its `kind`.
#pragma once

#include "core/api/message.h"

namespace parley::raft {

/// The bound keeps arithmetic on a peer's numbers from overflowing.
inline constexpr NumberForm as_counter{.most = std::uint64_t{1} << 62};

struct RequestVote {
  static constexpr std::uint8_t kind = 1;

  std::uint64_t term = 0;
  bool is_pre_vote = false;  ///< The candidate has not begun that term yet.
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;

  static void fields(auto& message, auto&& field) {
    field(message.term, as_counter);
    field(message.is_pre_vote, as_flag);
    field(message.last_index, as_counter);
    field(message.last_term, as_counter);
  }
};

struct Vote {
  static constexpr std::uint8_t kind = 2;

  std::uint64_t term = 0;  ///< Of the request if it is granted, and otherwise of the voter.
  bool is_pre_vote = false;
  bool is_granted = false;

  static void fields(auto& message, auto&& field) {
    field(message.term, as_counter);
    field(message.is_pre_vote, as_flag);
    field(message.is_granted, as_flag);
  }
};

/// It has at most one entry, because Parley already puts many commands into each.
struct AppendEntry {
  static constexpr std::uint8_t kind = 3;

  std::uint64_t term = 0;
  std::uint64_t attempt = 0;  ///< The reply repeats it.
  std::uint64_t previous_index = 0;
  std::uint64_t previous_term = 0;
  std::uint64_t committed = 0;
  std::uint64_t compacted = 0;
  std::uint64_t entry_term = 0;  ///< 0 if there is no entry. Its bytes are the rest of the message.

  static void fields(auto& message, auto&& field) {
    for (auto* number :
         {&message.term, &message.attempt, &message.previous_index, &message.previous_term,
          &message.committed, &message.compacted, &message.entry_term})
      field(*number, as_counter);
  }
  bool is_sound() const {
    return entry_term == 0 || (previous_term <= entry_term && entry_term <= term);
  }
};

struct Appended {
  static constexpr std::uint8_t kind = 4;

  std::uint64_t term = 0;
  std::uint64_t attempt = 0;
  bool matches = false;
  /// If the logs match, they do up to here. Otherwise the follower has committed so much.
  std::uint64_t index = 0;

  static void fields(auto& message, auto&& field) {
    field(message.term, as_counter);
    field(message.attempt, as_counter);
    field(message.matches, as_flag);
    field(message.index, as_counter);
  }
};

template <Message T>
SharedBytes bytes_of(const T& message, ByteView entry = {}) {
  return written([&](Writer& out) {
    out.u8(T::kind);
    write_message(out, message);
    out.raw(entry);
  });
}

}  // namespace parley::raft
