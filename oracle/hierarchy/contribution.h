// SPDX-License-Identifier: Apache-2.0
//
// What a member of an entity says in a round, and folds of it. Beside the values of full members
// there are two things that most rounds lack. Candidates send their values apart, in both forms,
// since only the leader knows whether they are full by now. Entities whose host is new have no
// values until all of their own members have spoken, full or not. And where a leader is new,
// each full member sends the latest announcement that it remembers.
//
//   contribution = head:varint [memory] candidate* [values:rest]
//   head         = candidates * 4 + (has a memory) * 2 + (has values)
//   memory       = incarnation:varint epoch:varint round:varint announcement:bytes
//   candidate    = seat * 4 + (has values) * 2 + (caught up):varint [follows:bytes joins:bytes]
//                  by seat
#pragma once

#include <memory>
#include <vector>

#include "core/api/agent.h"

namespace parley {

struct Memory {
  /// Of the root: the epoch in which it was renewed last. What is of an earlier one is void.
  std::uint64_t incarnation = 0;
  Version version{};  ///< Of the announcement; epoch 0: none.
  ByteView announcement{};
};

struct Candidate {
  std::uint32_t seat = 0;
  bool caught_up = false;
  bool has_values = true;
  ByteView follows{};  ///< Its values for aggregates that take candidates.
  ByteView joins{};    ///< Its values if it is full.
};

struct Contribution {
  std::uint64_t candidates = 0;
  Memory memory{};
  ByteView all_candidates{};  ///< As they are written.
  bool has_values = false;
  ByteView values{};

  template <class Visit>
  void for_each_candidate(Visit&& visit) const;
};

Candidate read_candidate(Reader& in);
void write_candidate(Writer& out, const Candidate& candidate);
void write_memory(Writer& out, const Memory& memory);

/// Of full members without a memory, and their folds: by far the most.
inline constexpr std::uint8_t head_of_values = 1;

/// Total; nothing if malformed.
std::optional<Contribution> read_contribution(ByteView bytes);

/// Whether folding one contribution twice changes nothing.
bool fold_repeatedly(const Protocols& protocols);
/// Appends the fold of two contributions. If one of them is malformed, so is the fold: without it
/// this would pass for what all have said.
void fold_contributions(const Protocols& protocols, ByteView left, ByteView right, Bytes& out);
/// The same of the values alone.
void fold_values(const Protocols& protocols, ByteView left, ByteView right, Bytes& out);

template <class Visit>
void Contribution::for_each_candidate(Visit&& visit) const {
  Reader in{all_candidates};
  for (std::uint64_t i = 0; i < candidates; ++i) visit(read_candidate(in));
}

}  // namespace parley
