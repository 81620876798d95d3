// SPDX-License-Identifier: Apache-2.0
//
// What topologies that work in rounds send from member to member. A token without
// contributors, announcement and fold is a wish: its sender has contributed to this round, and
// has news for the next one.
//
//   token = epoch:varint round:varint contributors:varint announcement:bytes fold:rest
#pragma once

#include <optional>

#include "core/api/topology.h"

namespace parley {

struct RoundToken {
  Version round{};
  Seats contributors = 0;  ///< Whose contributions are in the fold.
  ByteView announcement{};
  ByteView fold{};
};

constexpr Seats seat_bit(std::uint32_t member) {
  return Seats{1} << member;
}

/// Effect: `buffer` holds the token, and is sent.
inline void send(const RoundToken& token, std::uint32_t to, Bytes& buffer, TokenSink& tokens) {
  buffer.clear();
  Writer out{buffer};
  out.varint(token.round.epoch.value);
  out.varint(token.round.round);
  out.varint(token.contributors);
  out.bytes(token.announcement);
  out.raw(token.fold);
  tokens.send(to, buffer);
}

/// Total; nothing where the bytes are no token of this configuration.
inline std::optional<RoundToken> read_token(ByteView bytes, const SeatPlace& place,
                                            TokenSink& tokens) {
  Reader in{bytes};
  RoundToken token;
  token.round.epoch = Epoch{in.varint()};
  token.round.round = in.varint();
  token.contributors = in.varint();
  token.announcement = in.bytes();
  token.fold = in.rest();
  const bool is_ours = token.round.epoch == place.epoch && token.round.round > 0 &&
                       (token.contributors & ~place.everybody()) == 0;
  if (in.finished() && is_ours) return token;
  if (in.ok()) tokens.ignored(token.round);
  return std::nullopt;
}

/// The fold of some contributions to one round.
struct PartialFold {
  Seats contributors = 0;
  Bytes bytes{};

  void clear() {
    contributors = 0;
    bytes.clear();
  }
  /// Effect: has these too. `scratch` is memory to work in.
  void add(const Seat& seat, Seats who, ByteView fold, Bytes& scratch) {
    if (contributors == 0) {
      bytes.assign(fold.begin(), fold.end());
    } else {
      scratch.clear();
      seat.fold(bytes, fold, scratch);
      bytes.swap(scratch);
    }
    contributors |= who;
  }
};

}  // namespace parley
