// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/statement_parts.h"

#include <algorithm>
#include <iterator>

#include "apps/assembly/runners/runner_notes.h"
#include "core/base/digest.h"

namespace parley {
namespace {

/// Room for a frame's header and evidence.
constexpr std::size_t frame_overhead_max = 2 * limits::evidence_size_max;
constexpr std::uint64_t idle_heartbeats_max = 300;

/// A role's own ids never have the top bit.
PublicationId id_of_part(PublicationId whole, std::uint64_t index) {
  Fingerprint sum;
  sum.add(whole.value);
  sum.add(index);
  return PublicationId{sum.value() | std::uint64_t{1} << 63};
}

}  // namespace

bool StatementParts::is_replaced(const Effect& effect) const {
  if (const auto* ended = std::get_if<Progress>(&effect)) {
    return awaiting_progress_.contains(ended->id);
  }
  const auto* whole = std::get_if<Publish>(&effect);
  return whole != nullptr && whole->record.size() + frame_overhead_max > frame_bytes_ &&
         whole->auditors.empty() && whole->certificates.empty();
}

void StatementParts::split(Effects& effects, std::size_t first) {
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
      publish_parts(*whole, effects);
    } else {
      const auto ended = awaiting_progress_.extract(std::get<Progress>(effect).id);
      for (std::uint64_t index = 0; index < ended.mapped(); ++index) {
        effects.push_back(Progress{id_of_part(ended.key(), index)});
      }
    }
  }
}

void StatementParts::publish_parts(const Publish& whole, Effects& effects) {
  ByteView rest = whole.record;
  StatementPart part{
      .publication = whole.id.value,
      .checksum = fingerprint(rest),
      .record_type = whole.type.value,
      .count = (rest.size() + StatementPart::size_max - 1) / StatementPart::size_max};
  effects.push_back(Note{&runner_notes::statement_split, {whole.type.value, rest.size()}});
  if (whole.until_progress) awaiting_progress_[whole.id] = part.count;
  for (; part.index < part.count; ++part.index) {
    part.bytes = SharedBytes{rest.first(std::min(rest.size(), StatementPart::size_max))};
    rest = rest.subspan(part.bytes.size());
    effects.push_back(Publish{.id = id_of_part(whole.id, part.index),
                              .verifiers = whole.verifiers,
                              .auditors = {},
                              .type = StatementPart::type,
                              .record = parley::encode(part),
                              .durable = whole.durable});
  }
}

std::optional<Bytes> StatementParts::take(PrincipalId issuer, const StatementPart& part) {
  OfIssuer& statements = incomplete_[issuer];
  make_room(statements);
  const auto found = statements.try_emplace({part.publication, part.checksum}).first;
  Incomplete& statement = found->second;
  statement.idle_heartbeats = 0;
  statement.parts.try_emplace(part.index, part.bytes);
  if (statement.parts.size() < part.count) return std::nullopt;
  Bytes record;
  record.reserve(statement.parts.size() * StatementPart::size_max);
  for (const auto& [index, bytes] : statement.parts) Writer{record}.raw(bytes);
  statements.erase(found);
  if (fingerprint(record) != part.checksum) return std::nullopt;
  return record;
}

void StatementParts::make_room(OfIssuer& statements) {
  std::size_t held = 0;
  for (const auto& [name, statement] : statements) held += statement.parts.size();
  if (held < held_parts_max) return;
  statements.erase(std::ranges::max_element(
      statements, {}, [](const auto& each) { return each.second.idle_heartbeats; }));
}

void StatementParts::on_heartbeat(PrincipalId issuer) {
  const auto found = incomplete_.find(issuer);
  if (found == incomplete_.end()) return;
  for (auto& [name, statement] : found->second) ++statement.idle_heartbeats;
  std::erase_if(found->second,
                [](const auto& each) { return each.second.idle_heartbeats > idle_heartbeats_max; });
}

void StatementParts::encode(StateWriter& out) const {
  out.varint(awaiting_progress_.size());
  for (const auto& [id, count] : awaiting_progress_) {
    out.varint(id.value);
    out.varint(count);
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
