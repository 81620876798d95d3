// SPDX-License-Identifier: Apache-2.0
//
// Repair of a log that lost records in its middle (damaged_log.h). The member starts with an empty
// log and recovers like one that lost its disk. Only if a quorum has lost data, so that this cannot
// succeed, it asks the others for what lies in its gaps. With a whole log it counts as a member
// that lost at most its last append, and restores its promise from the answers of all others.
#include <algorithm>

#include "core/base/digest.h"
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

/// Rounds of recovery without a part, after which the member asks all others again.
constexpr std::uint64_t repair_idle_rounds_max = 20;
/// An offer is as large as the state, so it is dropped when no member has asked for this long.
constexpr Duration offer_lifetime = 10s;

bool is_restorable(const LogReplica& replica, const Object& initial) {
  ImageParts image{replica.place(), replica.state()};
  SharedBytes part;
  const auto next_part = [&]() -> ByteView {
    part = image.finished() ? SharedBytes{} : image.next();
    return part;
  };
  return restore_image(next_part, ballots, *initial.clone()).has_value();
}

}  // namespace

/// Returns the facts.
Bytes MultiPaxos::recover_log(const Start& start, Effects& effects) {
  if (!DamagedLog::has_gaps(start.recovered))
    return replica_.recover(start.recovered, start.membership, effects);
  const DamagedLog& damaged = damaged_.emplace(initial_, start.recovered, start.membership);
  replica_.recover({.snapshot_index = damaged.last_record()}, start.membership, effects);
  return damaged.facts();
}

/// Called after each round of recovery in which a quorum had lost data.
void MultiPaxos::continue_repair(Effects& effects) {
  if (damaged_->is_whole()) return adopt_repaired_log(effects);
  if (download_ && ++download_->idle_rounds > repair_idle_rounds_max) download_.reset();
  if (!download_ || download_->idle_rounds > 1) ask_repair(effects);
}

void MultiPaxos::ask_repair(Effects& effects) const {
  AskRepair message{damaged_->runs()};
  if (message.runs.empty()) return;
  if (download_) {
    message.offer = download_->offer;
    message.offset = download_->bytes.size();
  }
  (download_ ? PrincipalSet{download_->source} : recovery_->peers).for_each([&](PrincipalId to) {
    if (to != self_) effects.push_back(message_to(to, message));
  });
}

void MultiPaxos::on_ask_repair(PrincipalId issuer, AskRepair message, Effects& effects) {
  Offer& offer = offers_[issuer];
  if (offer.bytes.empty() || offer.runs != message.runs) {
    offer.bytes = DamagedLog::make_offer(damaged_ ? damaged_->prefix() : replica_, message.runs);
    offer.runs = std::move(message.runs);
    offer.fingerprint = fingerprint(offer.bytes);
  }
  effects.push_back(SetTimer{timer_offers, offer_lifetime, offer_lifetime});
  const std::uint64_t offset = message.offer == offer.fingerprint ? message.offset : 0;
  if (offset >= offer.bytes.size()) return;
  const ByteView rest = offer.bytes.view().subspan(offset);
  const SharedBytes part{rest.first(std::min(rest.size(), ImageParts::part_size))};
  effects.push_back(
      message_to(issuer, RepairPart{offer.fingerprint, offset, part.size() == rest.size(), part}));
}

void MultiPaxos::on_repair_part(PrincipalId issuer, RepairPart message, Effects& effects) {
  if (damaged_ && !download_ && message.offset == 0) download_ = Download{issuer, message.offer};
  if (!download_ || message.offer != download_->offer ||
      message.offset != download_->bytes.size()) {
    return late(issuer, RepairPart::type, effects);
  }
  const SharedBytes part = std::move(message.bytes);
  Writer{download_->bytes}.raw(part);
  download_->idle_rounds = 0;
  if (!message.last) return ask_repair(effects);
  const Bytes offer = std::exchange(download_, std::nullopt)->bytes;
  if (!damaged_->take_offer(offer)) return late(issuer, RepairPart::type, effects);
  effects.push_back(Note{&notes::gap_filled, {issuer.value, damaged_->prefix().log().last()}});
}

/// One step writes all of it, so that a crash leaves either the damaged records or the whole log.
void MultiPaxos::adopt_repaired_log(Effects& effects) {
  const LogReplica& whole = damaged_->prefix();
  // The member keeps its damaged records and goes on abstaining. The host reports the rejection.
  if (whole.place().index > 0 && !is_restorable(whole, initial_)) return;
  remember_promise(std::max({promised_, damaged_->latest_ballot(), whole.log().tip().time}), owed_);
  const ImagePlace place = whole.place();
  if (place.index == 0) replica_.write_image(effects);
  for (ImageParts image{place, whole.state()}; place.index > 0 && !image.finished();) {
    ImagePart part{.index = place.index, .time = place.position.time, .bytes = image.next()};
    part.last = image.finished();
    const bool taken = replica_.take_part(part, effects);
    PARLEY_ASSERT(taken && "the object has just restored this snapshot");
  }
  for (LogEntry& entry : whole.log().entries_between(place.index, whole.log().last())) {
    replica_.append(std::move(entry));
  }
  effects.push_back(Note{&notes::log_repaired, {log().last()}});
  damaged_.reset();
  download_.reset();
  announce_members(effects);
}

/// The member is about to take entries, which must not follow the damaged records.
void MultiPaxos::discard_damaged_log(Effects& effects) {
  damaged_.reset();
  download_.reset();
  restored_.discarded_log = true;
  remember_promise(promised_, owed_);
  replica_.write_image(effects);
}

void MultiPaxos::encode_repair(StateWriter& out) const {
  out.flag(damaged_.has_value());
  if (damaged_) damaged_->encode(out);
  out.flag(download_.has_value());
  if (download_) {
    out.principal(download_->source);
    out.varint(download_->offer);
    out.varint(download_->bytes.size());
    out.varint(download_->idle_rounds);
  }
  out.varint(offers_.size());
  for (const auto& [member, offer] : offers_) {
    out.principal(member);
    RunStartsForm{}.write(out, offer.runs);
    out.varint(offer.fingerprint);
  }
}

}  // namespace parley::multi_paxos
