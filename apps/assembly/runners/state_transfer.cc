// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/state_transfer.h"

#include <algorithm>

namespace parley::transfer {
namespace {

Digest read_digest(Reader& in) {
  Digest digest;
  const ByteView bytes = in.raw(digest.bytes.size());
  std::copy(bytes.begin(), bytes.end(), digest.bytes.begin());
  return digest;
}

SharedBytes two_numbers(std::uint64_t first, std::uint64_t second) {
  return written([&](Writer& out) {
    out.varint(first);
    out.varint(second);
  });
}

}  // namespace

Digest chain_link(HashFunction hash, const Digest& of_chunk, const Digest& next_link) {
  Bytes both = to_bytes(ByteView{of_chunk.bytes});
  Writer{both}.raw(next_link.bytes);
  return hash(both);
}

void write_attestation(Writer& out, const Attestation& attestation) {
  out.varint(attestation.slot);
  out.varint(attestation.chunks);
  out.raw(attestation.digest.bytes);
}

Send message_to(PrincipalId to, const Ask& ask) {
  return {to, type_ask, two_numbers(ask.round, ask.slot)};
}

Send message_to(PrincipalId to, const Offer& offer) {
  return {to, type_offer, written([&](Writer& out) {
            out.flag(offer.is_hashing);
            out.varint(offer.attestations.size());
            for (const Attestation& each : offer.attestations) write_attestation(out, each);
          })};
}

Send message_to(PrincipalId to, const Fetch& fetch) {
  return {to, type_fetch, two_numbers(fetch.slot, fetch.index)};
}

Send message_to(PrincipalId to, const Chunk& chunk) {
  return {to, type_chunk, written([&](Writer& out) {
            out.varint(chunk.slot);
            out.varint(chunk.index);
            out.raw(chunk.next_link.bytes);
            out.raw(chunk.bytes);
          })};
}

std::optional<Ask> decode_ask(ByteView record) {
  Reader in{record};
  return in.finished(Ask{in.varint(), in.varint()});
}

std::optional<Offer> decode_offer(ByteView record) {
  Reader in{record};
  Offer offer{.is_hashing = in.flag()};
  const std::uint64_t count = in.varint();
  if (count > attestations_max) return std::nullopt;
  for (std::uint64_t i = 0; i < count; ++i) {
    offer.attestations.push_back({in.varint(), in.varint(), read_digest(in)});
    if (offer.attestations.back().chunks == 0) return std::nullopt;
  }
  return in.finished(std::move(offer));
}

std::optional<Fetch> decode_fetch(ByteView record) {
  Reader in{record};
  return in.finished(Fetch{in.varint(), in.varint()});
}

std::optional<Chunk> decode_chunk(ByteView record) {
  Reader in{record};
  Chunk chunk{in.varint(), in.varint(), read_digest(in)};
  if (in.remaining() == 0 || in.remaining() > chunk_size_max) return std::nullopt;
  chunk.bytes = SharedBytes{in.rest()};
  return chunk;
}

bool is_for_source(const Input& input) {
  if (const auto* deliver = std::get_if<Deliver>(&input)) {
    return deliver->type == type_ask || deliver->type == type_fetch;
  }
  const auto* fired = std::get_if<TimerFired>(&input);
  return fired != nullptr && (fired->timer == timer_source || fired->timer == timer_hash);
}

bool is_for_fetcher(const Input& input) {
  if (const auto* deliver = std::get_if<Deliver>(&input)) {
    return deliver->type == type_offer || deliver->type == type_chunk;
  }
  const auto* fired = std::get_if<TimerFired>(&input);
  return fired != nullptr && fired->timer == timer_fetcher;
}

}  // namespace parley::transfer
