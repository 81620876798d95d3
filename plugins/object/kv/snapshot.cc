// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/snapshot.h"

#include <string>

#include "core/base/codec.h"
#include "plugins/object/kv/limits.h"

namespace parley::kv {
namespace {

/// No CommandReply begins with either, so that results and snapshots can be told apart.
constexpr std::uint8_t first_form = 0x81;
constexpr std::uint8_t second_form = 0x82;

bool needs_second_form(const State& state) {
  return state.provisional || !state.deletions.empty();
}

void write_head(Writer& writer, const State& state) {
  if (!needs_second_form(state)) return writer.u8(first_form);
  writer.u8(second_form);
  writer.varint(state.provisional ? state.provisional->after_version + 1 : 0);
  state.deletions.encode(writer);
}

bool read_head(PartReader& reader, State& state) {
  const std::uint8_t form = reader.u8();
  if (form != second_form) return form == first_form;
  if (const std::uint64_t provisional = reader.varint(); provisional > 0) {
    state.provisional = ProvisionalTime{provisional - 1};
  }
  state.deletions = Deletions::decode(reader);
  return reader.ok() && needs_second_form(state);
}

void write_entry(Writer& writer, const Entry& entry) {
  writer.text(entry.key());
  writer.text(entry.value());
  writer.varint(entry.version());
  writer.varint(entry.expires() ? static_cast<std::uint64_t>(entry.deadline_ms()) : 0);
}

/// Fills a new state, whose quota applies. `version_offset` is added to every version.
ImportResult read_state(const NextPart& next, std::uint64_t version_offset, State& state) {
  PartReader reader{next};
  if (!read_head(reader, state)) return ImportResult::Malformed;
  const std::uint64_t now = reader.varint();
  const std::uint64_t version_max = reader.varint();
  const std::uint64_t count = reader.varint();
  if (!reader.ok() || now > std::uint64_t{stamp_ms_max} || version_offset > INT64_MAX ||
      version_max > std::uint64_t{INT64_MAX} - version_offset) {
    return ImportResult::Malformed;
  }
  TreeBuilder builder;
  std::string key;
  std::string value;
  std::uint64_t used = 0;
  for (std::uint64_t left = count; left > 0; --left) {
    key = text_of(reader.bytes(key_size_max));
    value = text_of(reader.bytes(value_size_max));
    const std::uint64_t version = reader.varint();
    const std::uint64_t deadline = reader.varint();
    const bool well_formed = reader.ok() && version > 0 && version <= version_max &&
                             deadline < std::uint64_t{no_deadline};
    if (!well_formed) return ImportResult::Malformed;
    used += key.size() + value.size() + key_charge;
    if (used > state.quota) return ImportResult::OverQuota;
    const bool in_order = builder.append(
        EntryPointer::make(key, value, version + version_offset,
                           deadline == 0 ? no_deadline : static_cast<std::int64_t>(deadline)));
    if (!in_order) return ImportResult::Malformed;
  }
  if (!reader.finished()) return ImportResult::Malformed;
  state.tree = builder.finish();
  state.now_ms = static_cast<std::int64_t>(now);
  state.version = version_max + version_offset;
  return ImportResult::Done;
}

}  // namespace

void write_snapshot(const State& state, Bytes& out) {
  Bytes cursor;
  write_snapshot_part(state, cursor, SIZE_MAX, out);
}

bool write_snapshot_part(const State& state, Bytes& cursor, std::size_t size, Bytes& out) {
  Writer writer{out};
  const std::size_t begin = out.size();
  const bool first = cursor.empty();
  const std::string last{first ? std::string_view{} : text_of(cursor).substr(1)};
  if (first) {
    write_head(writer, state);
    writer.varint(static_cast<std::uint64_t>(state.now_ms));
    writer.varint(state.version);
    writer.varint(state.tree.size());
  }
  Walk walk{state.tree, first ? 0 : hash_of(last)};
  const Entry* entry = walk.next();
  while (!first && entry != nullptr && hash_of(entry->key()) == hash_of(last) &&
         entry->key() <= last) {
    entry = walk.next();
  }
  for (; entry != nullptr; entry = walk.next()) {
    write_entry(writer, *entry);
    if (out.size() - begin < size) continue;
    cursor = {0};
    cursor.insert(cursor.end(), entry->key().begin(), entry->key().end());
    return true;
  }
  return false;
}

void write_export(const State& state, Bytes& out) {
  // Growing by doubling would hold up to three times the export.
  constexpr std::size_t numbers_size_max = 32;
  out.reserve(out.size() + state.tree.bytes() + numbers_size_max * (state.tree.size() + 1));
  write_snapshot({.tree = state.tree, .now_ms = state.now_ms, .version = state.version}, out);
}

bool read_snapshot(const NextPart& next, State& state) {
  State read{.cluster_version = state.cluster_version};
  if (read_state(next, 0, read) != ImportResult::Done) return false;
  read.quota = state.quota;
  state = std::move(read);
  return true;
}

ImportResult read_export(const NextPart& next, State& state) {
  State read{.cluster_version = state.cluster_version, .quota = state.quota};
  // A store that has never had a key keeps the versions of the export.
  const std::uint64_t offset = state.version == 0 ? 0 : state.version + 1;
  const ImportResult result = read_state(next, offset, read);
  if (result != ImportResult::Done) return result;
  read.deletions = Deletions{read.version};
  read.provisional.reset();
  state = std::move(read);
  return result;
}

}  // namespace parley::kv
