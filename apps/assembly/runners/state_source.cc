// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/state_source.h"

#include <algorithm>

#include "apps/assembly/runners/runner_notes.h"

namespace parley::transfer {
namespace {

/// The pause between two parts leaves most of the event loop to the protocol.
constexpr Duration hash_pause = 2ms;
constexpr std::uint32_t pin_idle_ticks_max = 20;
constexpr std::uint32_t chunks_per_tick_max = 128;
/// An object ends a part after the entry that reaches this size. Most parts then fit one chunk.
constexpr std::size_t part_size_wanted = chunk_size_max - chunk_size_max / 8;

}  // namespace

std::optional<Bytes> StateSource::Image::load(std::size_t part) {
  part_.clear();
  loaded_ = part;
  if (part == 0) Writer{part_}.bytes(state_.head);
  Bytes cursor = cursors_[part];
  if (!state_.object->snapshot_part(cursor, part_size_wanted, part_)) return std::nullopt;
  return cursor;
}

ByteView StateSource::Image::piece(std::size_t offset) const {
  return ByteView{part_}.subspan(offset, std::min(part_.size() - offset, chunk_size_max));
}

void StateSource::Image::hash_next_part(HashFunction hash) {
  const std::size_t part = cursors_.size() - 1;
  std::optional<Bytes> next = load(part);
  for (std::size_t offset = 0; offset < part_.size(); offset += chunk_size_max) {
    places_.push_back({part, offset, hash(piece(offset))});
  }
  if (next) return cursors_.push_back(*std::move(next));
  links_.resize(places_.size() + 1);
  for (std::size_t i = places_.size(); i > 0; --i) {
    links_[i - 1] = chain_link(hash, places_[i - 1].digest, links_[i]);
  }
}

std::optional<Chunk> StateSource::Image::chunk(std::uint64_t index) {
  if (index >= places_.size()) return std::nullopt;
  const Place& place = places_[index];
  if (loaded_ != place.part) static_cast<void>(load(place.part));
  return Chunk{state_.slot, index, links_[index + 1], SharedBytes{piece(place.offset)}};
}

void StateSource::keep(KeptState checkpoint) {
  if (!checkpoints_.empty() && checkpoints_.front().slot >= checkpoint.slot) return;
  checkpoints_.push_front(std::move(checkpoint));
  if (checkpoints_.size() > checkpoints_max) checkpoints_.pop_back();
}

void StateSource::step(const Input& input, const CurrentState& current, Effects& effects) {
  if (const auto* fired = std::get_if<TimerFired>(&input)) {
    return fired->timer == timer_hash ? on_hash_timer(effects) : on_tick(effects);
  }
  const auto& deliver = std::get<Deliver>(input);
  if (fetchers_.contains(deliver.issuer)) {
    if (deliver.type == type_ask) {
      const std::optional<Ask> ask = decode_ask(deliver.record);
      if (ask) return on_ask(deliver.issuer, *ask, current, effects);
    } else if (const std::optional<Fetch> fetch = decode_fetch(deliver.record)) {
      return on_fetch(deliver.issuer, *fetch, effects);
    }
  }
  effects.push_back(
      Note{&runner_notes::transfer_malformed, {deliver.issuer.value, deliver.type.value}});
}

void StateSource::on_ask(PrincipalId from, const Ask& ask, const CurrentState& current,
                         Effects& effects) {
  if (pins_.empty()) effects.push_back(SetTimer{timer_source, tick, tick});
  Pin& pin = pins_[from];
  pin.idle_ticks = 0;
  if (ask.slot == 0) {
    if (ask.round == pin.round) pin.slots.clear();
    return release_unpinned();
  }
  if ((ask.round != pin.round || pin.slots.empty()) && !std::exchange(pin.renewed, true)) {
    pin.round = ask.round;
    pin.slots = pin_states(ask.slot, current);
    release_unpinned();
  }
  const Offer offer = offer_for(pin);
  if (offer.is_hashing && !std::exchange(is_hashing_, true)) {
    effects.push_back(SetTimer{timer_hash, Duration{0}, Duration{0}});
  }
  effects.push_back(message_to(from, offer));
}

/// Under load only checkpoints are equal on different replicas, so the newest one is hashed first.
/// The current state comes next, because an idle cluster may have no checkpoint that is new enough.
std::vector<std::uint64_t> StateSource::pin_states(std::uint64_t slot,
                                                   const CurrentState& current) {
  std::vector<std::uint64_t> slots;
  const auto add = [&](const KeptState& state) {
    if (state.slot < slot || std::ranges::find(slots, state.slot) != slots.end()) return;
    slots.push_back(state.slot);
    images_.try_emplace(state.slot, state);
  };
  if (!checkpoints_.empty()) add(checkpoints_.front());
  if (const std::optional<KeptState> state = current()) add(*state);
  for (const KeptState& checkpoint : checkpoints_) add(checkpoint);
  return slots;
}

Offer StateSource::offer_for(const Pin& pin) const {
  Offer offer;
  for (const std::uint64_t slot : pin.slots) {
    const Image& image = images_.at(slot);
    if (image.is_hashed()) offer.attestations.push_back(image.attestation());
  }
  offer.is_hashing = offer.attestations.size() < pin.slots.size();
  return offer;
}

/// Hashes one part for each fetcher, so that none can starve another.
void StateSource::on_hash_timer(Effects& effects) {
  is_hashing_ = false;
  for (const auto& [fetcher, pin] : pins_) {
    const auto next = std::ranges::find_if(
        pin.slots, [&](std::uint64_t slot) { return !images_.at(slot).is_hashed(); });
    if (next == pin.slots.end()) continue;
    is_hashing_ = true;
    Image& image = images_.at(*next);
    image.hash_next_part(hash_);
    if (image.is_hashed()) effects.push_back(message_to(fetcher, offer_for(pin)));
  }
  if (is_hashing_) effects.push_back(SetTimer{timer_hash, hash_pause, hash_pause});
}

void StateSource::on_fetch(PrincipalId from, const Fetch& fetch, Effects& effects) {
  const auto found = pins_.find(from);
  if (found == pins_.end()) return;
  Pin& pin = found->second;
  if (std::ranges::find(pin.slots, fetch.slot) == pin.slots.end()) return;
  Image& image = images_.at(fetch.slot);
  if (!image.is_hashed() || pin.chunks_sent == chunks_per_tick_max) return;
  ++pin.chunks_sent;
  pin.idle_ticks = 0;
  // The fetcher has chosen, so the other states need not be hashed or kept.
  pin.slots = {fetch.slot};
  if (const std::optional<Chunk> chunk = image.chunk(fetch.index)) {
    effects.push_back(message_to(from, *chunk));
  }
  release_unpinned();
}

void StateSource::on_tick(Effects& effects) {
  for (auto& [fetcher, pin] : pins_) {
    ++pin.idle_ticks;
    pin.chunks_sent = 0;
    pin.renewed = false;
  }
  std::erase_if(pins_, [](const auto& each) {
    return each.second.slots.empty() || each.second.idle_ticks > pin_idle_ticks_max;
  });
  release_unpinned();
  if (!pins_.empty()) effects.push_back(SetTimer{timer_source, tick, tick});
}

void StateSource::release_unpinned() {
  std::erase_if(images_, [&](const auto& image) {
    return std::ranges::none_of(pins_, [&](const auto& each) {
      return std::ranges::find(each.second.slots, image.first) != each.second.slots.end();
    });
  });
}

/// A slot determines its state, so the states are not written.
void StateSource::encode(StateWriter& out) const {
  out.flag(is_hashing_);
  out.varint(checkpoints_.size());
  for (const KeptState& checkpoint : checkpoints_) out.varint(checkpoint.slot);
  out.varint(pins_.size());
  for (const auto& [fetcher, pin] : pins_) {
    out.principal(fetcher);
    out.varint(pin.round);
    out.varint(pin.idle_ticks);
    out.varint(pin.chunks_sent);
    out.flag(pin.renewed);
    out.varint(pin.slots.size());
    for (const std::uint64_t slot : pin.slots) {
      out.varint(slot);
      out.varint(images_.at(slot).chunks_count());
      out.flag(images_.at(slot).is_hashed());
    }
  }
}

}  // namespace parley::transfer
