// SPDX-License-Identifier: Apache-2.0
//
// Copies a SessionObject, and writes and reads its snapshots.
#include "core/objects/session_object.h"

namespace parley {
namespace {

constexpr std::uint8_t versioned_snapshot_prefix[] = {0, 'C', 'V'};
constexpr std::size_t described_whole_max = std::size_t{256} << 10;

/// What a cursor of snapshot_part points into; its first byte.
enum SnapshotSection : std::uint8_t { section_inner, section_upload, section_large };

}  // namespace

SessionObject::SessionObject(const SessionObject& other)
    : Object(other),
      watch_(other.watch_),
      inner_(other.inner_->clone()),
      supported_(other.supported_),
      memory_(other.memory_),
      upload_(other.upload_),
      marks_(other.marks_),
      results_(other.results_) {}

std::unique_ptr<SessionObject> SessionObject::reporting_to(
    std::shared_ptr<StateMarks> marks) const {
  std::unique_ptr<SessionObject> copy{static_cast<SessionObject*>(clone().release())};
  copy->marks_ = std::move(marks);
  return copy;
}

std::unique_ptr<Object> SessionObject::clone() const {
  const WatchedCall call{watch_, PluginEvent::Copy};
  return std::unique_ptr<Object>(new SessionObject(*this));
}

void SessionObject::write_memory(Bytes& out) const {
  Writer writer{out};
  if (is_frozen()) writer.raw(ByteView{freeze_prefix}.subspan(1));
  if (settings().version() >= cluster_version_baseline) {
    for (const std::uint8_t byte : versioned_snapshot_prefix) writer.u8(byte);
    writer.bytes(written([&](Writer& inside) { settings().encode(inside); }));
  }
  writer.varint(memory_->next_session);
  writer.varint(memory_->forgotten_up_to);
  writer.varint(memory_->uses);
  writer.varint(memory_->sessions.size());
  for (const auto& [id, session] : memory_->sessions) {
    writer.varint(id);
    writer.varint(session.last_use);
    writer.varint(session.answered_below);
    writer.varint(session.results.size());
    for (const auto& [sequence, result] : session.results) {
      writer.varint(sequence);
      writer.bytes(result);
    }
  }
  if (settings().version() >= cluster_version_client_ids) {
    writer.flag(memory_->client_calls != nullptr);
    if (memory_->client_calls != nullptr) memory_->client_calls->encode(writer);
  }
  if (settings().version() >= cluster_version_large_values) memory_->large.encode_head(writer);
  upload_.encode_head(writer);
}

void SessionObject::snapshot(Bytes& out) const {
  const WatchedCall call{watch_, PluginEvent::Copy};
  write_memory(out);
  Writer writer{out};
  for (const SharedBytes& piece : upload_.pieces()) writer.bytes(piece);
  memory_->large.encode_pieces(0, SIZE_MAX, writer);
  inner_->snapshot(out);
}

/// The sessions are the first part, and each piece of an upload is one more. The large values
/// follow. The cursor is a SnapshotSection, then the number of the next piece or the wrapped
/// object's cursor.
bool SessionObject::snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const {
  if (cursor.empty() || cursor.front() == section_upload) {
    std::uint64_t next_piece = 0;
    if (cursor.empty()) {
      write_memory(out);
    } else {
      next_piece = Reader{ByteView{cursor}.subspan(1)}.varint();
      Writer{out}.bytes(upload_.pieces()[next_piece++]);
    }
    const bool more_pieces = next_piece < upload_.pieces().size();
    cursor.clear();
    const SnapshotSection after = memory_->large.bytes() > 0 ? section_large : section_inner;
    cursor.push_back(more_pieces ? section_upload : after);
    if (cursor.front() != section_inner) Writer{cursor}.varint(more_pieces ? next_piece : 0);
    return true;
  }
  if (cursor.front() == section_large) {
    Writer writer{out};
    const std::optional<std::uint64_t> next =
        memory_->large.encode_pieces(Reader{ByteView{cursor}.subspan(1)}.varint(), size, writer);
    cursor.assign(1, next ? section_large : section_inner);
    if (next) Writer{cursor}.varint(*next);
    return true;
  }
  const WatchedCall call{watch_, PluginEvent::Copy};
  Bytes inner{cursor.begin() + 1, cursor.end()};
  const bool more = inner_->snapshot_part(inner, size, out);
  cursor.resize(1);
  cursor.insert(cursor.end(), inner.begin(), inner.end());
  return more;
}

void SessionObject::discard_before(ByteView cursor) {
  if (cursor.size() <= 1) return;
  if (cursor.front() == section_upload) upload_.discard(Reader{cursor.subspan(1)}.varint());
  if (cursor.front() == section_inner) inner_->discard_before(cursor.subspan(1));
}

/// Effect: the reader is at the inner snapshot. False: malformed.
bool SessionObject::read_memory(PartReader& reader, Memory& memory, StateUpload& upload) const {
  if (reader.peek() == versioned_snapshot_prefix[0]) {
    const ByteView prefix{versioned_snapshot_prefix};
    const ByteView found = reader.raw(prefix.size());
    if (equal(found, ByteView{freeze_prefix}.subspan(1))) {
      return !std::exchange(memory.is_frozen, true) && read_memory(reader, memory, upload);
    }
    if (!equal(found, prefix)) return false;
    std::optional<ClusterSettings> decoded = ClusterSettings::decode(reader.bytes(), supported_);
    if (!decoded) return false;
    require_cluster_version(decoded->version(), supported_);
    memory.settings = *std::move(decoded);
  }
  memory.next_session = reader.varint();
  memory.forgotten_up_to = reader.varint();
  memory.uses = reader.varint();
  const std::uint64_t sessions = reader.varint();
  if (memory.next_session == 0 || sessions > sessions_max) return false;
  for (std::uint64_t i = 0; i < sessions && reader.ok(); ++i) {
    const SessionId id = reader.varint();
    Session session;
    session.last_use = reader.varint();
    session.answered_below = reader.varint();
    const std::uint64_t results = reader.varint();
    if (id == 0 || results > results_per_session_max) return false;
    for (std::uint64_t j = 0; j < results && reader.ok(); ++j) {
      const std::uint64_t sequence = reader.varint();
      const ByteView result = reader.bytes();
      memory.bytes += Memory::bytes_of(result);
      session.results.emplace(sequence, to_bytes(result));
    }
    memory.sessions.emplace(id, std::move(session));
  }
  if (memory.settings.version() >= cluster_version_client_ids) {
    const std::uint8_t has_calls = reader.u8();
    if (has_calls == 1) memory.client_calls = std::make_shared<ClientCalls>();
    if (has_calls > 1 || (has_calls == 1 && !memory.client_calls->decode(reader))) return false;
  }
  if (memory.settings.version() >= cluster_version_large_values) memory.large.decode_head(reader);
  upload.decode(reader);
  memory.large.decode_pieces(reader);
  return reader.ok();
}

bool SessionObject::restore(ByteView snapshot) {
  return restore_parts(single_part(snapshot));
}

bool SessionObject::restore_parts(const NextPart& next) {
  PartReader reader{next};
  Memory memory;
  StateUpload upload;
  if (!read_memory(reader, memory, upload)) return false;
  const WatchedCall call{watch_, PluginEvent::Copy};
  if (!inner_->restore_parts([&reader] { return reader.next_part(); })) {
    // A backend asserts that its own snapshot is restored. An ended node must get past that.
    return !watch_.report(PluginEvent::Rejected);
  }
  watch_.report(memory.is_frozen ? PluginEvent::RestoredFrozen : PluginEvent::Restored);
  upload_ = std::move(upload);
  if (marks_ != nullptr) marks_->on_restore(upload_.progress());
  results_.since = ResultsDigest::unknown;
  memory_ = std::make_shared<Memory>(std::move(memory));
  adopt_settings();
  return true;
}

void SessionObject::snapshot_to_describe(Bytes& out) const {
  const std::uint64_t used = managed() == nullptr ? 0 : managed()->memory_used();
  const std::uint64_t kept = memory_->bytes + memory_->large.bytes() + upload_.progress().have;
  if (used + kept <= described_whole_max) return SessionObject::snapshot(out);
  const WatchedCall call{watch_, PluginEvent::Copy};
  SessionObject{inner_->clone()}.write_memory(out);
  inner_->snapshot_to_describe(out);
}

std::string SessionObject::describe(ByteView result) const {
  const WatchedCall call{watch_, PluginEvent::Translate};
  return inner_->describe(result);
}

std::string SessionObject::describe_state(ByteView snapshot) const {
  const WatchedCall call{watch_, PluginEvent::Copy};
  const NextPart next = single_part(snapshot);
  PartReader reader{next};
  Memory memory;
  StateUpload upload;
  return inner_->describe_snapshot(read_memory(reader, memory, upload) ? reader.next_part()
                                                                       : ByteView{});
}

std::string state_in_words(const Object& object, ByteView snapshot) {
  const auto* remembering = dynamic_cast<const SessionObject*>(&object);
  return remembering == nullptr ? object.describe_snapshot(snapshot)
                                : remembering->describe_state(snapshot);
}

}  // namespace parley
