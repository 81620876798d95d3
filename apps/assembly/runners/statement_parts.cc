// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/statement_parts.h"

#include <algorithm>
#include <iterator>

#include "apps/assembly/runners/runner_notes.h"
#include "core/base/digest.h"
#include "core/base/limits.h"

namespace parley {
namespace {

/// Room for a frame's header and evidence.
constexpr std::size_t frame_overhead_max = 2 * limits::evidence_size_max;
constexpr std::uint64_t idle_heartbeats_max = 300;
constexpr std::uint64_t repetition_pause_min = 30;
constexpr std::uint64_t repetition_pause_max = 240;

/// A role's own ids never have the top bit.
PublicationId id_of_part(PublicationId whole, std::uint64_t index) {
  Fingerprint sum;
  sum.add(whole.value);
  sum.add(index);
  return PublicationId{sum.value() | std::uint64_t{1} << 63};
}

StatementPart first_part(PublicationId id, StatementType type, ByteView record) {
  return {.publication = id.value,
          .checksum = fingerprint(record),
          .record_type = type.value,
          .count = (record.size() + StatementPart::size_max - 1) / StatementPart::size_max};
}

SharedBytes encode_part_of(ByteView record, StatementPart part) {
  const ByteView rest = record.subspan(part.index * StatementPart::size_max);
  part.bytes = SharedBytes{rest.first(std::min(rest.size(), StatementPart::size_max))};
  return encode(part);
}

}  // namespace

bool StatementParts::is_replaced(const Effect& effect) const {
  if (const auto* ended = std::get_if<Progress>(&effect)) {
    return outgoing_.contains(ended->id);
  }
  if (const auto* once = std::get_if<Send>(&effect))
    return once->record.size() + frame_overhead_max > frame_bytes;
  const auto* whole = std::get_if<Publish>(&effect);
  return whole != nullptr && whole->record.size() + frame_overhead_max > frame_bytes &&
         whole->auditors.empty() && whole->certificates.empty();
}

void StatementParts::split(Effects& effects, std::size_t first, const PrincipalSet& maybe_older) {
  const auto from =
      std::find_if(effects.begin() + static_cast<std::ptrdiff_t>(first), effects.end(),
                   [&](const Effect& effect) { return is_replaced(effect); });
  if (from == effects.end()) return;
  Effects rest{std::make_move_iterator(from), std::make_move_iterator(effects.end())};
  effects.erase(from, effects.end());
  for (Effect& effect : rest) {
    if (!is_replaced(effect)) {
      effects.push_back(std::move(effect));
    } else if (const auto* whole = std::get_if<Publish>(&effect)) {
      publish_parts(*whole, maybe_older, effects);
    } else if (const auto* once = std::get_if<Send>(&effect)) {
      send_parts(*once, effects);
    } else {
      const auto ended = outgoing_.extract(std::get<Progress>(effect).id);
      for (std::uint64_t index = 0; index < ended.mapped().parts.size(); ++index) {
        effects.push_back(Progress{id_of_part(ended.key(), index)});
      }
      effects.push_back(std::move(effect));  // Some recipients may have been sent the whole.
    }
  }
}

void StatementParts::send_parts(const Send& whole, Effects& effects) {
  effects.push_back(Note{&runner_notes::statement_split, {whole.type.value, whole.record.size()}});
  StatementPart part = first_part({}, whole.type, whole.record);
  for (; part.index < part.count; ++part.index)
    effects.push_back(Send{whole.to, StatementPart::type, encode_part_of(whole.record, part)});
}

void StatementParts::publish_parts(const Publish& whole, const PrincipalSet& maybe_older,
                                   Effects& effects) {
  const PrincipalSet recipients = whole.verifiers - PrincipalSet{self_};
  if (recipients.empty()) return;
  const ByteView rest = whole.record;
  StatementPart part = first_part(whole.id, whole.type, rest);
  if (part.count > held_parts_max) {
    return effects.push_back(
        Note{&runner_notes::statement_too_large, {whole.type.value, rest.size()}});
  }
  Publish unsplit = whole;
  const bool fits_a_frame = rest.size() + frame_overhead_max <= limits::frame_size_max;
  unsplit.verifiers = fits_a_frame ? recipients & maybe_older : PrincipalSet{};
  if (!unsplit.verifiers.empty()) effects.push_back(unsplit);
  effects.push_back(Note{&runner_notes::statement_split, {whole.type.value, rest.size()}});
  Outgoing& outgoing = outgoing_[whole.id] = Outgoing{.until_progress = whole.until_progress};
  recipients.for_each([&](PrincipalId to) { outgoing.owed[to] = {repetition_pause_min}; });
  for (; part.index < part.count; ++part.index) {
    effects.push_back(Publish{.id = id_of_part(whole.id, part.index),
                              .verifiers = whole.verifiers - unsplit.verifiers,
                              .auditors = {},
                              .type = StatementPart::type,
                              .record = outgoing.parts.emplace_back(encode_part_of(rest, part)),
                              .durable = whole.durable});
  }
}

std::optional<Bytes> StatementParts::take(PrincipalId issuer, const StatementPart& part,
                                          Effects& effects) {
  if (issuer == self_) return std::nullopt;
  OfIssuer& statements = incomplete_[issuer];
  const Note dropped{&runner_notes::parts_dropped, {issuer.value}};
  if (part.count > held_parts_max) {
    effects.push_back(dropped);
    return std::nullopt;
  }
  if (make_room(statements)) effects.push_back(dropped);
  const auto found = statements.try_emplace({part.publication, part.checksum}).first;
  Incomplete& statement = found->second;
  statement.idle_heartbeats = 0;
  statement.parts.try_emplace(part.index, part.bytes);
  if (statement.parts.size() < part.count) return std::nullopt;
  Bytes record;
  record.reserve(statement.parts.size() * StatementPart::size_max);
  for (const auto& [index, bytes] : statement.parts) Writer{record}.raw(bytes);
  statements.erase(found);
  if (fingerprint(record) != part.checksum) {
    effects.push_back(dropped);
    return std::nullopt;
  }
  // The role logs the statement in this step, so the receipt leaves only when that is durable.
  effects.push_back(
      Send{issuer, PartsReceipt::type, parley::encode(PartsReceipt{part.publication})});
  return record;
}

bool StatementParts::on_receipt(PrincipalId from, ByteView record) {
  const std::optional<PartsReceipt> receipt = decode<PartsReceipt>(record);
  if (!receipt) return false;
  const auto found = outgoing_.find(PublicationId{receipt->publication});
  if (found == outgoing_.end() || found->second.until_progress) return true;
  found->second.owed.erase(from);
  if (found->second.owed.empty()) outgoing_.erase(found);
  return true;
}

bool StatementParts::make_room(OfIssuer& statements) {
  std::size_t held = 0;
  for (const auto& [name, statement] : statements) held += statement.parts.size();
  if (held < held_parts_max) return false;
  statements.erase(std::ranges::max_element(
      statements, {}, [](const auto& each) { return each.second.idle_heartbeats; }));
  return true;
}

void StatementParts::on_heartbeat(PrincipalId peer, Effects& effects) {
  for (auto& [id, outgoing] : outgoing_) {
    const auto owed = outgoing.owed.find(peer);
    if (owed == outgoing.owed.end() || ++owed->second.heartbeats < owed->second.pause) continue;
    const std::uint64_t index = owed->second.heartbeats - owed->second.pause;
    effects.push_back(Send{peer, StatementPart::type, outgoing.parts[index]});
    if (index + 1 == outgoing.parts.size()) {
      owed->second = {std::min(2 * owed->second.pause, repetition_pause_max)};
    }
    break;
  }
  const auto found = incomplete_.find(peer);
  if (found == incomplete_.end()) return;
  for (auto& [name, statement] : found->second) ++statement.idle_heartbeats;
  std::erase_if(found->second,
                [](const auto& each) { return each.second.idle_heartbeats > idle_heartbeats_max; });
}

void StatementParts::encode(StateWriter& out) const {
  out.varint(outgoing_.size());
  for (const auto& [id, outgoing] : outgoing_) {
    out.bytes(outgoing.parts.back());  // It has the id and the checksum.
    out.flag(outgoing.until_progress);
    out.varint(outgoing.owed.size());
    for (const auto& [to, repetition] : outgoing.owed) {
      out.principal(to);
      out.varint(repetition.pause);
      out.varint(repetition.heartbeats);
    }
  }
  for (const auto& [issuer, statements] : incomplete_) {
    for (const auto& [name, statement] : statements) {
      out.varint(statement.parts.size());
      out.principal(issuer);
      out.varint(name.first);
      out.varint(name.second);
      out.varint(statement.idle_heartbeats);
      for (const auto& [index, bytes] : statement.parts) {
        out.varint(index);
        out.bytes(bytes);
      }
    }
  }
  out.varint(0);
}

}  // namespace parley
