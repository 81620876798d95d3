// SPDX-License-Identifier: Apache-2.0
#include "core/objects/session_object.h"

#include <algorithm>

namespace parley {
namespace {

enum class MethodKind : std::uint8_t {
  Plain = 0,
  OpenSession = 1,
  Memoised = 2,
  ReadState = 3,
  ReplaceState = 4
};

/// Release 0.1.0 passed methods of unknown kinds to the wrapped object, so the later kinds have
/// longer prefixes.
constexpr std::uint8_t settings_prefix[] = {5, 'C', 'V'};
constexpr std::uint8_t announce_prefix[] = {6, 'C', 'V'};
constexpr std::uint8_t identified_prefix[] = {7, 'C', 'V'};
constexpr std::uint8_t versioned_snapshot_prefix[] = {0, 'C', 'V'};

/// What a cursor of snapshot_part points into; its first byte.
enum SnapshotSection : std::uint8_t { section_inner, section_upload };

bool has_method_prefix(ByteView method, ByteView prefix) {
  return method.size() >= prefix.size() && method[0] == prefix[0] &&
         equal(method.first(prefix.size()), prefix);
}

struct MethodWithSettings {
  SettingsChange change;
  ByteView method;
};

std::optional<MethodWithSettings> decode_with_settings(ByteView method) {
  if (!has_method_prefix(method, settings_prefix)) return std::nullopt;
  Reader reader{method.subspan(sizeof(settings_prefix))};
  return reader.finished(MethodWithSettings{read_change(reader), reader.rest()});
}

std::optional<VersionAnnouncement> decode_announce_method(ByteView method) {
  if (!has_method_prefix(method, announce_prefix)) return std::nullopt;
  Reader reader{method.subspan(sizeof(announce_prefix))};
  return reader.finished(read_announcement(reader));
}

std::optional<IdentifiedCall> decode_identified_method(ByteView method) {
  if (!has_method_prefix(method, identified_prefix)) return std::nullopt;
  return decode_identified_call(method.subspan(sizeof(identified_prefix)));
}

struct Memoised {
  SessionId session;
  std::uint64_t sequence;
  std::uint64_t answered_below;
  ByteView inner;
};

/// nullopt: no method has this kind.
std::optional<MethodKind> kind_of(ByteView method) {
  if (method.empty() || method[0] > 4) return std::nullopt;
  return static_cast<MethodKind>(method[0]);
}

std::optional<Memoised> decode_memoised(ByteView method) {
  Reader reader{method.subspan(1)};
  Memoised memoised{};
  memoised.session = reader.varint();
  memoised.sequence = reader.varint();
  memoised.answered_below = reader.varint();
  memoised.inner = reader.rest();
  const bool named = memoised.session > 0 && memoised.sequence >= memoised.answered_below;
  if (!reader.ok() || !named) return std::nullopt;
  return memoised;
}

Bytes memo_result(MemoKind kind, ByteView value) {
  Bytes result;
  result.reserve(value.size() + 1);
  result.push_back(static_cast<std::uint8_t>(kind));
  result.insert(result.end(), value.begin(), value.end());
  return result;
}

/// What a result takes to remember: most are smaller than what holds them.
std::size_t bytes_of(ByteView result) {
  constexpr std::size_t overhead = 112;
  return overhead + result.size();
}

/// The method inside, for what the wrapped object alone can say of it.
std::optional<ByteView> inner_of(ByteView method) {
  const std::optional<MethodKind> kind = kind_of(method);
  if (kind == MethodKind::Plain) return method.subspan(1);
  if (kind != MethodKind::Memoised) return std::nullopt;
  const std::optional<Memoised> memoised = decode_memoised(method);
  if (!memoised) return std::nullopt;
  return memoised->inner;
}

}  // namespace

ByteView without_settings(ByteView method) {
  const std::optional<MethodWithSettings> outer = decode_with_settings(method);
  return outer ? outer->method : method;
}

Bytes plain_method(ByteView inner) {
  Bytes method;
  method.reserve(inner.size() + 1);
  method.push_back(static_cast<std::uint8_t>(MethodKind::Plain));
  method.insert(method.end(), inner.begin(), inner.end());
  return method;
}

Bytes open_session_method() {
  return {static_cast<std::uint8_t>(MethodKind::OpenSession)};
}

Bytes memoised_method(SessionId session, std::uint64_t sequence, std::uint64_t answered_below,
                      ByteView inner) {
  constexpr std::size_t numbers_size_max = 31;
  Bytes method;
  method.reserve(inner.size() + numbers_size_max);
  Writer writer{method};
  writer.u8(static_cast<std::uint8_t>(MethodKind::Memoised));
  writer.varint(session);
  writer.varint(sequence);
  writer.varint(answered_below);
  writer.raw(inner);
  return method;
}

Bytes identified_method(const ClientCallId& id, ByteView inner) {
  constexpr std::size_t fields_size_max = 32;
  Bytes method;
  method.reserve(inner.size() + id.client.size() + fields_size_max);
  Writer writer{method};
  for (const std::uint8_t byte : identified_prefix) writer.u8(byte);
  write_identified_call(writer, identified_call(id, inner));
  return method;
}

Bytes read_state_method() {
  return {static_cast<std::uint8_t>(MethodKind::ReadState)};
}

Bytes replace_state_method(const StatePiece& piece) {
  Bytes method{static_cast<std::uint8_t>(MethodKind::ReplaceState)};
  encode(piece, method);
  return method;
}

Bytes method_with_settings(const SettingsChange& change, ByteView method) {
  constexpr std::size_t prefix_size_max = 19;
  Bytes outer;
  outer.reserve(method.size() + prefix_size_max);
  Writer writer{outer};
  for (const std::uint8_t byte : settings_prefix) writer.u8(byte);
  write_change(writer, change);
  writer.raw(method);
  return outer;
}

Bytes announce_method(const VersionAnnouncement& announcement) {
  Bytes method = to_bytes(ByteView{announce_prefix});
  Writer writer{method};
  write_announcement(writer, announcement);
  return method;
}

std::optional<AnnouncedSession> decode_announced_session(ByteView result) {
  Reader reader{result};
  const SessionId session = reader.varint();
  const std::uint64_t version = reader.varint();
  if (session == 0 || version > UINT32_MAX) return std::nullopt;
  return reader.finished(AnnouncedSession{session, static_cast<std::uint32_t>(version)});
}

std::optional<SessionId> decode_session(ByteView result) {
  Reader reader{result};
  const SessionId session = reader.varint();
  if (!reader.finished() || session == 0) return std::nullopt;
  return session;
}

std::optional<MemoResult> decode_memo_result(ByteView result) {
  if (result.empty() || result[0] > 1) return std::nullopt;
  return MemoResult{static_cast<MemoKind>(result[0]), result.subspan(1)};
}

SessionObject::SessionObject(const SessionObject& other)
    : Object(other),
      inner_(other.inner_->clone()),
      supported_(other.supported_),
      memory_(other.memory_),
      upload_(other.upload_) {}

std::unique_ptr<Object> SessionObject::clone() const {
  return std::unique_ptr<Object>(new SessionObject(*this));
}

SessionObject::Memory& SessionObject::memory() {
  if (memory_.use_count() > 1) memory_ = std::make_shared<Memory>(*memory_);
  return *memory_;
}

Bytes SessionObject::apply(ByteView method) {
  if (const std::optional<MethodWithSettings> outer = decode_with_settings(method)) {
    return apply_with_settings(outer->change, outer->method);
  }
  return apply_bare(method);
}

bool SessionObject::needs_preparing(ByteView method) const {
  if (preparing_ == nullptr) return false;
  method = without_settings(method);
  std::optional<ByteView> inner = inner_of(method);
  if (const auto call = decode_identified_method(method)) inner = call->method;
  return inner && inner_->needs_preparing(*inner);
}

Prepared SessionObject::prepare(ByteView method, std::size_t size_max, PreparationCache& cache) {
  Preparation preparation{method, size_max, cache};
  if (preparing_ != nullptr) preparation_ = &preparation;
  Bytes result = apply(method);
  preparation_ = nullptr;
  return {std::move(preparation.replacement), std::move(result)};
}

void SessionObject::use_clock(ProcessorClock clock) {
  if (preparing_ != nullptr) preparing_->use_clock(clock);
}

Bytes SessionObject::apply_inner(ByteView method) {
  if (preparation_ == nullptr) return inner_->apply(method);
  const ByteView head = preparation_->method.first(preparation_->method.size() - method.size());
  Prepared prepared =
      preparing_->prepare(method, preparation_->size_max - head.size(), preparation_->cache);
  if (prepared.method) prepared.method->insert(prepared.method->begin(), head.begin(), head.end());
  preparation_->replacement = std::move(prepared.method);
  return std::move(prepared.result);
}

Bytes SessionObject::apply_with_settings(const SettingsChange& change, ByteView method) {
  require_cluster_version(change.version, supported_);
  if (settings().is_changed_by(change)) {
    if (reads_only(method)) {
      // A read is not logged, so it must leave the settings alone.
      inner_->set_cluster_version(std::max(change.version, settings().version()));
      Bytes result = apply_bare(method);
      inner_->set_cluster_version(settings().version());
      return result;
    }
    memory().settings.apply(change);
    adopt_settings();
  }
  const ManagedObject* const bounded = managed();
  if (change.quota.kind != QuotaProposal::Kind::Headroom || bounded == nullptr) {
    return apply_bare(method);
  }
  const std::uint64_t used = bounded->memory_used();
  set_inner_quota(used + std::min(change.quota.bytes, no_memory_quota - used));
  Bytes result = apply_bare(method);
  set_inner_quota(settings().quota());
  return result;
}

Bytes SessionObject::apply_announcement(const VersionAnnouncement& announcement) {
  memory().settings.apply(announcement);
  adopt_settings();
  Bytes result;
  Writer writer{result};
  writer.varint(memory().next_session++);
  writer.varint(settings().version());
  return result;
}

void SessionObject::adopt_settings() {
  require_cluster_version(settings().version(), supported_);
  inner_->set_cluster_version(settings().version());
  set_inner_quota(settings().quota());
}

void SessionObject::set_inner_quota(std::uint64_t bytes) {
  if (auto* bounded = dynamic_cast<ManagedObject*>(inner_.get())) bounded->set_memory_quota(bytes);
}

Bytes SessionObject::apply_bare(ByteView method) {
  const std::optional<MethodKind> kind = kind_of(method);
  if (kind == MethodKind::Memoised) return apply_memoised(method);
  if (kind == MethodKind::OpenSession && method.size() == 1) {
    Bytes result;
    Writer{result}.varint(memory().next_session++);
    return result;
  }
  if (kind == MethodKind::ReadState && method.size() == 1) {
    Bytes state;
    if (const ManagedObject* const bounded = managed()) {
      bounded->export_snapshot(state);
    } else {
      inner_->snapshot(state);
    }
    return state;
  }
  if (kind == MethodKind::ReplaceState) {
    const std::optional<StatePiece> piece = decode_state_piece(method.subspan(1));
    return encode(piece ? upload_.take(*piece, *inner_, settings())
                        : UploadAnswer{UploadAnswer::Kind::Refused, 0});
  }
  if (const std::optional<VersionAnnouncement> announcement = decode_announce_method(method)) {
    return apply_announcement(*announcement);
  }
  if (const std::optional<IdentifiedCall> call = decode_identified_method(method);
      call && settings().version() >= cluster_version_client_ids) {
    return apply_identified(*call);
  }
  // What has no kind is the wrapped object's to refuse.
  return apply_inner(kind == MethodKind::Plain ? method.subspan(1) : method);
}

Bytes SessionObject::apply_memoised(ByteView method) {
  const std::optional<Memoised> call = decode_memoised(method);
  if (!call) return memo_result(MemoKind::Forgotten, {});
  Memory& kept = memory();
  Session* known = kept.use(call->session);
  if (known == nullptr || call->sequence < known->answered_below) {
    return memo_result(MemoKind::Forgotten, {});
  }
  if (const auto before = known->results.find(call->sequence); before != known->results.end()) {
    return memo_result(MemoKind::Applied, before->second);
  }
  kept.drop_below(*known, call->answered_below);
  if (known->results.size() >= results_per_session_max) {
    return memo_result(MemoKind::Forgotten, {});
  }
  Bytes result = apply_inner(call->inner);
  Bytes answer = memo_result(MemoKind::Applied, result);
  kept.remember(*known, call->sequence, std::move(result));
  return answer;
}

Bytes SessionObject::apply_identified(const IdentifiedCall& call) {
  std::shared_ptr<ClientCalls>& calls = memory().client_calls;
  if (calls == nullptr) calls = std::make_shared<ClientCalls>();
  if (calls.use_count() > 1) calls = std::make_shared<ClientCalls>(*calls);
  return calls->apply(
      call, [this](ByteView method) { return apply_inner(method); },
      std::clamp<std::uint64_t>(settings().quota(), results_bytes_min, ClientCalls::bytes_max));
}

/// Effect: it is the session used last. Null: it was forgotten.
SessionObject::Session* SessionObject::Memory::use(SessionId id) {
  auto found = sessions.find(id);
  if (found == sessions.end()) {
    // An unknown one is new unless it may have been forgotten.
    if (id <= forgotten_up_to) return nullptr;
    if (sessions.size() >= sessions_max) forget(unused_longest());
    found = sessions.emplace(id, Session{}).first;
  }
  found->second.last_use = ++uses;
  return &found->second;
}

/// Effect: there is room for it, whatever has to be forgotten: sessions that were
/// not used for long, and in the end the session's own oldest results.
/// Precondition: it is the session used last.
void SessionObject::Memory::remember(Session& session, std::uint64_t sequence, Bytes result) {
  bytes += bytes_of(result);
  session.results.emplace(sequence, std::move(result));
  const std::uint64_t limit =
      std::clamp<std::uint64_t>(settings.quota(), results_bytes_min, results_bytes_max);
  while (bytes > limit && sessions.size() > 1) forget(unused_longest());
  while (bytes > limit && session.results.size() > 1) {
    drop_below(session, session.results.begin()->first + 1);
  }
}

void SessionObject::Memory::drop_below(Session& session, std::uint64_t sequence) {
  if (sequence <= session.answered_below) return;
  session.answered_below = sequence;
  while (!session.results.empty() && session.results.begin()->first < sequence) {
    bytes -= bytes_of(session.results.begin()->second);
    session.results.erase(session.results.begin());
  }
}

SessionObject::Sessions::iterator SessionObject::Memory::unused_longest() {
  return std::min_element(sessions.begin(), sessions.end(), [](const auto& a, const auto& b) {
    return a.second.last_use < b.second.last_use;
  });
}

void SessionObject::Memory::forget(Sessions::iterator session) {
  forgotten_up_to = std::max(forgotten_up_to, session->first);
  drop_below(session->second, UINT64_MAX);
  sessions.erase(session);
}

void SessionObject::write_memory(Bytes& out) const {
  Writer writer{out};
  if (settings().version() > 1) {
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
  upload_.encode_head(writer);
}

void SessionObject::snapshot(Bytes& out) const {
  write_memory(out);
  for (const SharedBytes& piece : upload_.pieces()) Writer{out}.bytes(piece);
  inner_->snapshot(out);
}

/// The sessions are the first part, and each piece of an upload is one more. The cursor is a
/// SnapshotSection, then the number of the next piece or the wrapped object's cursor.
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
    cursor.push_back(more_pieces ? section_upload : section_inner);
    if (more_pieces) Writer{cursor}.varint(next_piece);
    return true;
  }
  Bytes inner{cursor.begin() + 1, cursor.end()};
  const bool more = inner_->snapshot_part(inner, size, out);
  cursor.resize(1);
  cursor.insert(cursor.end(), inner.begin(), inner.end());
  return more;
}

void SessionObject::discard_before(ByteView cursor) {
  if (cursor.size() > 1 && cursor.front() == section_inner) {
    inner_->discard_before(cursor.subspan(1));
  }
}

/// Effect: the reader is at the inner snapshot. False: malformed.
bool SessionObject::read_memory(PartReader& reader, Memory& memory, StateUpload& upload) const {
  if (reader.peek() == versioned_snapshot_prefix[0]) {
    const ByteView prefix{versioned_snapshot_prefix};
    if (!equal(reader.raw(prefix.size()), prefix)) return false;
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
      memory.bytes += bytes_of(result);
      session.results.emplace(sequence, to_bytes(result));
    }
    memory.sessions.emplace(id, std::move(session));
  }
  if (memory.settings.version() >= cluster_version_client_ids) {
    const std::uint8_t has_calls = reader.u8();
    if (has_calls == 1) memory.client_calls = std::make_shared<ClientCalls>();
    if (has_calls > 1 || (has_calls == 1 && !memory.client_calls->decode(reader))) return false;
  }
  upload.decode(reader);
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
  if (!inner_->restore_parts([&reader] { return reader.next_part(); })) return false;
  upload_ = std::move(upload);
  memory_ = std::make_shared<Memory>(std::move(memory));
  adopt_settings();
  return true;
}

bool SessionObject::reads_only(ByteView method) const {
  method = without_settings(method);
  const std::optional<MethodKind> kind = kind_of(method);
  if (kind == MethodKind::ReadState) return method.size() == 1;
  return kind == MethodKind::Plain && inner_->reads_only(method.subspan(1));
}

std::uint64_t SessionObject::stamp_of(ByteView method) const {
  method = without_settings(method);
  if (managed() == nullptr || decode_announce_method(method)) return 0;
  const std::optional<ByteView> inner = kind_of(method) ? inner_of(method) : method;
  return inner ? Reader{*inner}.varint() & ~stamp_provisional_bit : 0;
}

std::optional<Bytes> SessionObject::partition(ByteView method) const {
  method = without_settings(method);
  // Sessions are opened in a partition of their own, which no method names.
  if (kind_of(method) == MethodKind::OpenSession || decode_announce_method(method)) return Bytes{0};
  const std::optional<ByteView> inner = inner_of(method);
  std::optional<Bytes> part = inner ? inner_->partition(*inner) : std::nullopt;
  if (part) part->insert(part->begin(), 1);
  return part;
}

std::optional<Bytes> SessionObject::parse_method(std::string_view words) const {
  const std::optional<Bytes> inner = inner_->parse_method(words);
  if (!inner) return std::nullopt;
  return plain_method(*inner);
}

std::string SessionObject::describe(ByteView result) const {
  return inner_->describe(result);
}

std::string SessionObject::describe_state(ByteView snapshot) const {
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
