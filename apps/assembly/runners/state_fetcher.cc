// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/state_fetcher.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/runners/runner_notes.h"
#include "core/api/part_reader.h"

namespace parley::transfer {
namespace {

constexpr std::uint32_t round_ticks_min = 2;
constexpr std::uint32_t round_ticks_max = 512;
constexpr std::uint64_t window_chunks = 8;
/// A source must deliver a window within so many ticks, or the next source gets its turn.
constexpr std::uint32_t patience_ticks_min = 4;
constexpr std::uint32_t patience_ticks_max = 64;

}  // namespace

std::optional<Bytes> FetchedState::restore(Object& object,
                                           const std::function<void(std::uint64_t)>& on_read) {
  SharedBytes current;
  std::uint64_t read = 0;
  const NextPart next = [&]() -> ByteView {
    if (chunks.empty()) return {};
    if (on_read) on_read(read += current.size());
    current = std::move(chunks.front());
    chunks.pop_front();
    return current;
  };
  PartReader reader{next};
  Bytes head = to_bytes(reader.bytes());
  if (!reader.ok() || !object.restore_parts([&] { return reader.next_part(); })) {
    return std::nullopt;
  }
  return head;
}

void StateFetcher::want(std::uint64_t slot, Effects& effects) {
  if (slot <= wanted_) return;
  if (std::exchange(wanted_, slot) > 0) return;
  effects.push_back(Note{&runner_notes::transfer_begun, {slot}});
  effects.push_back(SetTimer{timer_fetcher, tick, tick});
  round_ticks_ = round_ticks_min;
  begin_round(effects);
}

void StateFetcher::stop(Effects& effects) {
  if (std::exchange(wanted_, 0) == 0) return;
  effects.push_back(CancelTimer{timer_fetcher});
  ask_all(0, effects);
  offers_.clear();
  download_.reset();
}

void StateFetcher::begin_round(Effects& effects) {
  ++round_;
  round_slot_ = wanted_;
  ticks_left_ = round_ticks_;
  offers_.clear();
  convicted_ = {};
  download_.reset();
  ask_all(round_slot_, effects);
}

void StateFetcher::ask_all(std::uint64_t slot, Effects& effects) const {
  sources_.for_each([&](PrincipalId to) { effects.push_back(message_to(to, Ask{round_, slot})); });
}

std::optional<FetchedState> StateFetcher::step(const Input& input, Effects& effects) {
  if (!is_active()) return std::nullopt;
  const auto* deliver = std::get_if<Deliver>(&input);
  if (deliver == nullptr) {
    on_tick(effects);
    return std::nullopt;
  }
  const bool is_source = sources_.contains(deliver->issuer);
  auto offer = deliver->type == type_offer ? decode_offer(deliver->record) : std::nullopt;
  auto chunk = deliver->type == type_chunk ? decode_chunk(deliver->record) : std::nullopt;
  if (is_source && offer) {
    on_offer(deliver->issuer, *std::move(offer), effects);
  } else if (!is_source || !chunk) {
    effects.push_back(
        Note{&runner_notes::transfer_malformed, {deliver->issuer.value, deliver->type.value}});
  } else if (download_) {
    on_chunk(deliver->issuer, *std::move(chunk), *download_, effects);
  }
  if (!download_ || download_->verified.size() < download_->state.chunks) return std::nullopt;
  FetchedState state{download_->state.slot, std::move(download_->verified)};
  stop(effects);
  return state;
}

PrincipalSet StateFetcher::attesters_of(const Attestation& state) const {
  PrincipalSet attesters;
  for (const auto& [source, offer] : offers_) {
    if (std::ranges::find(offer.attestations, state) != offer.attestations.end()) {
      attesters.insert(source);
    }
  }
  return attesters;
}

void StateFetcher::on_offer(PrincipalId from, Offer offer, Effects& effects) {
  const Offer& latest = offers_[from] = std::move(offer);
  if (download_) return;
  std::optional<Attestation> best;
  for (const Attestation& state : latest.attestations) {
    const bool is_usable = state.slot >= round_slot_ && attesters_of(state).size() >= needed_;
    if (is_usable && (!best || state.slot > best->slot)) best = state;
  }
  if (!best) return;
  effects.push_back(Note{&runner_notes::transfer_attested, {best->slot, best->chunks}});
  request_window(download_.emplace(Download{.state = *best,
                                            .source = from,
                                            .link = best->digest,
                                            .patience_ticks = patience_ticks_min}),
                 effects);
}

void StateFetcher::request_window(Download& download, Effects& effects) {
  const std::uint64_t end =
      std::min<std::uint64_t>(download.verified.size() + window_chunks, download.state.chunks);
  for (; download.requested < end; ++download.requested) {
    if (download.early.contains(download.requested)) continue;
    effects.push_back(message_to(download.source, Fetch{download.state.slot, download.requested}));
  }
}

void StateFetcher::on_chunk(PrincipalId from, Chunk chunk, Download& download, Effects& effects) {
  const bool is_awaited = from == download.source && chunk.slot == download.state.slot &&
                          chunk.index >= download.verified.size() &&
                          chunk.index < download.verified.size() + window_chunks &&
                          chunk.index < download.state.chunks;
  if (!is_awaited) return;
  const std::uint64_t index = chunk.index;
  download.early.insert_or_assign(index, std::move(chunk));
  while (!download.early.empty() && download.early.begin()->first == download.verified.size()) {
    Chunk& next = download.early.begin()->second;
    if (chain_link(hash_, hash_(next.bytes), next.next_link) != download.link) {
      effects.push_back(Note{&runner_notes::transfer_bad_chunk, {from.value, next.index}});
      convicted_.insert(from);
      return change_source(download, effects);
    }
    download.link = next.next_link;
    download.verified.push_back(std::move(next.bytes));
    download.early.erase(download.early.begin());
  }
  download.requested = std::max<std::uint64_t>(download.requested, download.verified.size());
  request_window(download, effects);
}

/// Continues at the next replica that attests the state. If none is left, a new round begins.
void StateFetcher::change_source(Download& download, Effects& effects) {
  const PrincipalSet usable = attesters_of(download.state) - convicted_;
  if ((usable - download.failed).empty()) {
    // Every source was too slow, so the network may be the cause.
    download.failed = {};
    download.patience_ticks *= 2;
  }
  if (usable.empty() || download.patience_ticks > patience_ticks_max) return begin_round(effects);
  download.source = (usable - download.failed).members().front();
  download.early.clear();
  download.requested = download.verified.size();
  download.verified_before = download.verified.size();
  download.silent_ticks = 0;
  request_window(download, effects);
}

void StateFetcher::watch_source(Download& download, Effects& effects) {
  if (download.verified.size() >= download.verified_before + window_chunks) {
    download.verified_before = download.verified.size();
    download.silent_ticks = 0;
    download.failed = {};
  }
  // A source that has restarted no longer offers the state.
  const bool is_offered = attesters_of(download.state).contains(download.source);
  if (is_offered && ++download.silent_ticks < download.patience_ticks) {
    // Requests and chunks may be lost. A slow network gets time in proportion to the patience.
    if (download.silent_ticks % (download.patience_ticks / patience_ticks_min) != 0) return;
    download.requested = download.verified.size();
    return request_window(download, effects);
  }
  effects.push_back(Note{&runner_notes::transfer_source_silent,
                         {download.source.value, download.verified.size()}});
  download.failed.insert(download.source);
  // An offer is repeated at every tick, so only a source that is alive is tried again.
  offers_.erase(download.source);
  change_source(download, effects);
}

void StateFetcher::on_tick(Effects& effects) {
  effects.push_back(SetTimer{timer_fetcher, tick, tick});
  if (download_ || --ticks_left_ > 0) {
    // This also keeps the state pinned at the replicas that may have to take over.
    ask_all(round_slot_, effects);
    if (download_) watch_source(*download_, effects);
    return;
  }
  const bool was_too_short =
      std::ranges::any_of(offers_, [](const auto& each) { return each.second.is_hashing; });
  if (was_too_short) round_ticks_ = std::min(2 * round_ticks_, round_ticks_max);
  begin_round(effects);
}

void StateFetcher::encode(StateWriter& out) const {
  out.varint(round_);
  out.varint(wanted_);
  if (!is_active()) return;
  out.varint(round_slot_);
  out.varint(round_ticks_);
  out.varint(ticks_left_);
  out.principals(convicted_);
  out.varint(offers_.size());
  for (const auto& [source, offer] : offers_) {
    out.principal(source);
    out.bytes(message_to(source, offer).record);
  }
  out.flag(download_.has_value());
  if (!download_) return;
  write_attestation(out, download_->state);
  out.principal(download_->source);
  out.principals(download_->failed);
  out.varint(download_->verified.size());
  out.varint(download_->verified_before);
  out.varint(download_->requested);
  out.varint(download_->silent_ticks);
  out.varint(download_->patience_ticks);
  out.varint(download_->early.size());
  for (const auto& [index, chunk] : download_->early) out.bytes(message_to({}, chunk).record);
}

}  // namespace parley::transfer
