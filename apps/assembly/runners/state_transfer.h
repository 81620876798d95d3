// SPDX-License-Identifier: Apache-2.0
//
// The messages with which a node fetches an object's state from replicas, outside the program.
//
// The fetcher asks every replica for states that cover a slot. Each replica pins the states that
// it keeps, hashes them and offers their digests. Once enough replicas offer the same one, the
// fetcher downloads it from any of them. The digest is the head of a hash chain,
//
//   link(i) = SHA-256(SHA-256(chunk i) link(i + 1)),   link(count) = zeros
//
// so each chunk is verified on arrival, and a download can continue at another replica.
#pragma once

#include <vector>

#include "core/api/effects.h"
#include "core/api/hash.h"
#include "core/api/input.h"
#include "core/base/codec.h"

namespace parley::transfer {

inline constexpr StatementType type_ask{0xFE00};
inline constexpr StatementType type_offer{0xFE01};
inline constexpr StatementType type_fetch{0xFE02};
inline constexpr StatementType type_chunk{0xFE03};

// A role's timers are below these.
inline constexpr TimerId timer_fetcher{0xFFFFFFF0};
inline constexpr TimerId timer_source{0xFFFFFFF1};
inline constexpr TimerId timer_hash{0xFFFFFFF2};
inline constexpr TimerId timer_restored{0xFFFFFFF3};

inline constexpr Duration tick = 250ms;
inline constexpr std::size_t chunk_size_max = std::size_t{256} << 10;
inline constexpr std::size_t checkpoints_max = 3;
/// The checkpoints and the current state.
inline constexpr std::size_t attestations_max = checkpoints_max + 1;

/// The fetcher wants a state that covers the slots below `slot`. A new `round` makes the replica
/// pin its present states. Slot 0 releases the pinned states.
struct Ask {
  std::uint64_t round = 0;
  std::uint64_t slot = 0;
};

struct Attestation {
  std::uint64_t slot = 0;
  std::uint64_t chunks = 0;
  Digest digest{};
  friend auto operator<=>(const Attestation&, const Attestation&) = default;
};

struct Offer {
  bool is_hashing = false;  ///< More attestations will follow.
  std::vector<Attestation> attestations{};
};

struct Fetch {
  std::uint64_t slot = 0;
  std::uint64_t index = 0;
};

struct Chunk {
  std::uint64_t slot = 0;
  std::uint64_t index = 0;
  Digest next_link{};
  SharedBytes bytes{};
};

Digest chain_link(HashFunction hash, const Digest& of_chunk, const Digest& next_link);

Send message_to(PrincipalId to, const Ask& ask);
Send message_to(PrincipalId to, const Offer& offer);
Send message_to(PrincipalId to, const Fetch& fetch);
Send message_to(PrincipalId to, const Chunk& chunk);
void write_attestation(Writer& out, const Attestation& attestation);

// The decoders accept any bytes.
std::optional<Ask> decode_ask(ByteView record);
std::optional<Offer> decode_offer(ByteView record);
std::optional<Fetch> decode_fetch(ByteView record);
std::optional<Chunk> decode_chunk(ByteView record);

/// Whether the input is a message or a timer of a StateSource, or of a StateFetcher.
bool is_for_source(const Input& input);
bool is_for_fetcher(const Input& input);

}  // namespace parley::transfer
