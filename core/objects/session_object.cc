// SPDX-License-Identifier: Apache-2.0
#include "core/objects/session_object.h"

#include <algorithm>

#include "core/objects/logged_reads.h"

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

std::optional<MethodPiece> decode_piece_method(ByteView method) {
  if (!has_method_prefix(method, piece_prefix)) return std::nullopt;
  return decode_method_piece(method.subspan(sizeof(piece_prefix)));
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

Bytes incomplete_result(std::uint64_t have) {
  Bytes result = memo_result(MemoKind::Incomplete, {});
  Writer{result}.varint(have);
  return result;
}

/// Moves all but the last piece of a prepared method to `leading`.
void split_prepared(Prepared& prepared, const Bytes& method) {
  MethodPiece piece{.size = method.size()};
  for (;; piece.offset += method_piece_size) {
    const ByteView rest = ByteView{method}.subspan(piece.offset);
    piece.bytes = rest.first(std::min(method_piece_size, rest.size()));
    if (piece.is_last()) break;
    prepared.leading.emplace_back(piece_method(piece));
  }
  prepared.method = piece_method(piece);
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

std::optional<ByteView> inner_method(ByteView method) {
  method = without_settings(method);
  const std::optional<IdentifiedCall> call = decode_identified_method(method);
  return call ? call->method : inner_of(method);
}

std::optional<SessionCall> session_call_of(ByteView method) {
  method = without_settings(method);
  const auto call =
      kind_of(method) == MethodKind::Memoised ? decode_memoised(method) : std::nullopt;
  return call ? std::optional{SessionCall{call->session, call->sequence}} : std::nullopt;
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

Bytes piece_method(const MethodPiece& piece) {
  Bytes method = to_bytes(ByteView{piece_prefix});
  Writer writer{method};
  write_method_piece(writer, piece);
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
  if (result.empty() || result[0] > 3) return std::nullopt;
  return MemoResult{static_cast<MemoKind>(result[0]), result.subspan(1)};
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
  if (const auto piece = decode_piece_method(method)) {
    return piece->needs_preparing && piece->is_last();
  }
  const std::optional<ByteView> inner = inner_method(method);
  return inner && inner_->needs_preparing(*inner);
}

Prepared SessionObject::prepare(ByteView method, std::size_t size_max, PreparationCache& cache) {
  // Pieces of the replacement are applied before the settings in front of it take effect.
  const bool may_split = settings().version() >= cluster_version_large_values;
  size_max = std::min(size_max, may_split ? large_method_size_max : logged_method_size_max);
  const ByteView bare = without_settings(method);
  const ByteView change = method.first(method.size() - bare.size());
  Preparation preparation{bare, size_max - change.size(), cache};
  if (preparing_ != nullptr) preparation_ = &preparation;
  Prepared prepared{.result = SessionObject::apply(method)};
  preparation_ = nullptr;
  if (!preparation.replacement) return prepared;
  Bytes& replacement = *preparation.replacement;
  replacement.insert(replacement.begin(), change.begin(), change.end());
  if (replacement.size() > logged_method_size_max) {
    split_prepared(prepared, replacement);
  } else {
    prepared.method = std::move(replacement);
  }
  return prepared;
}

void SessionObject::use_clock(ProcessorClock clock) {
  if (preparing_ != nullptr) preparing_->use_clock(clock);
}

Bytes SessionObject::apply_inner(ByteView method) {
  const WatchedCall call{watch_, PluginEvent::Apply, method};
  if (!call.may_run) return {};
  if (preparation_ == nullptr) {
    Bytes result = inner_->apply(method);
    if (marks_ != nullptr && !marks_->is_canonical && !inner_->reads_only(method)) {
      results_.sum.add(unordered_hash(result));
    }
    return result;
  }
  results_.since = ResultsDigest::unknown;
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
    const std::uint32_t version = std::max(change.version, settings().version());
    if (reads_only_at(*this, method, version)) {
      // A read is not logged, so it must leave the settings alone.
      inner_->set_cluster_version(version);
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
  // A node announces itself after a restart. If it did not restart, it repeats its uploads.
  memory().large.drop_uploads_of(announcement.node);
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
  if (has_method_prefix(method, freeze_prefix)) {
    Reader in{method.subspan(sizeof(freeze_prefix))};
    if (const bool frozen = in.flag(); std::exchange(memory().is_frozen, frozen) != frozen) {
      watch_.report(frozen ? PluginEvent::Frozen : PluginEvent::Unfrozen, in.rest());
    }
    return {};
  }
  if (is_frozen() && kind != MethodKind::OpenSession && !decode_announce_method(method) &&
      !decode_mark(method) && !reads_only_at(*this, method, settings().version())) {
    return to_bytes(frozen_result);
  }
  if (kind == MethodKind::Memoised) return apply_memoised(method);
  if (kind == MethodKind::OpenSession && method.size() == 1) {
    Bytes result;
    Writer{result}.varint(memory().next_session++);
    return result;
  }
  if (kind == MethodKind::ReadState && method.size() == 1) {
    const WatchedCall call{watch_, PluginEvent::Copy};
    Bytes state;
    if (const ManagedObject* const bounded = managed()) {
      bounded->export_snapshot(state);
    } else {
      inner_->snapshot(state);
    }
    return state;
  }
  if (kind == MethodKind::ReplaceState) {
    const WatchedCall call{watch_, PluginEvent::Copy};
    const std::optional<StatePiece> piece = decode_state_piece(method.subspan(1));
    UploadAnswer answer{UploadAnswer::Kind::Refused, 0};
    if (piece) answer = upload_.take(*piece, *inner_, settings());
    if (marks_ != nullptr) marks_->upload = upload_.progress();
    return encode(answer);
  }
  if (const std::optional<VersionAnnouncement> announcement = decode_announce_method(method)) {
    return apply_announcement(*announcement);
  }
  if (const std::optional<IdentifiedCall> call = decode_identified_method(method);
      call && settings().version() >= cluster_version_client_ids) {
    return apply_identified(*call);
  }
  if (const std::optional<MethodPiece> piece = decode_piece_method(method);
      piece && settings().version() >= cluster_version_large_values) {
    return piece->call.session == 0 ? apply_prepared_piece(*piece) : apply_piece(*piece);
  }
  // What has no kind is the wrapped object's to refuse.
  return apply_inner(kind == MethodKind::Plain ? method.subspan(1) : method);
}

Bytes SessionObject::apply_memoised(ByteView method) {
  const std::optional<Memoised> call = decode_memoised(method);
  const std::optional<std::uint64_t> id = call ? std::nullopt : decode_mark(method);
  if (id >= export_mark_bit) {
    if (marks_ != nullptr && id == marks_->awaited) marks_->exported = reporting_to({});
  } else if (id) {
    const ResultsDigest results = std::exchange(results_, {*id});
    if (marks_ != nullptr && marks_->is_watched) marks_->applied = {*id, reporting_to({}), results};
  }
  if (!call) return memo_result(MemoKind::Forgotten, {});
  const SessionCall name{call->session, call->sequence};
  Bytes answer;
  Session* const session = memory().admit(name, call->answered_below, answer);
  if (session == nullptr) return answer;
  return apply_admitted(*session, name, call->inner);
}

Bytes SessionObject::apply_admitted(Session& session, SessionCall call, ByteView inner) {
  // The leader may have logged a replacement instead of the last piece of an upload.
  memory_->large.drop_upload(call);
  Bytes result = apply_inner(inner);
  Bytes answer = memo_result(MemoKind::Applied, result);
  memory_->remember(session, call, std::move(result));
  return answer;
}

Bytes SessionObject::apply_piece(const MethodPiece& piece) {
  Memory& kept = memory();
  if (piece.size == 0) {
    kept.large.drop_upload(piece.call);
    return incomplete_result(0);
  }
  Bytes answer;
  Session* const session = kept.admit(piece.call, piece.answered_below, answer);
  if (session == nullptr) return answer;
  const std::uint64_t have = kept.large.add_piece(piece, kept.uses);
  if (have < piece.size) return incomplete_result(have);
  // A preparation replaces the last piece with a memoised method, which begins like this one.
  Bytes whole = memoised_method(piece.call.session, piece.call.sequence, piece.answered_below, {});
  const std::size_t head_size = whole.size();
  kept.large.take_method(piece.call, whole);
  if (preparation_ != nullptr) preparation_->method = whole;
  return apply_admitted(*session, piece.call, ByteView{whole}.subspan(head_size));
}

Bytes SessionObject::apply_prepared_piece(const MethodPiece& piece) {
  const std::uint64_t have = piece.size == 0 ? 0 : memory().large.add_piece(piece, memory_->uses);
  if (have == 0 || have < piece.size) return incomplete_result(have);
  Bytes whole;
  memory().large.take_method(piece.call, whole);
  return decode_piece_method(without_settings(whole)) ? incomplete_result(0)
                                                      : SessionObject::apply(whole);
}

Bytes SessionObject::apply_identified(IdentifiedCall call) {
  std::shared_ptr<ClientCalls>& calls = memory().client_calls;
  if (calls == nullptr) calls = std::make_shared<ClientCalls>();
  if (calls.use_count() > 1) calls = std::make_shared<ClientCalls>(*calls);
  call.is_deferrable = settings().version() >= cluster_version_waits && managed() != nullptr &&
                       (Reader{call.method}.varint() & stamp_deferrable_bit) != 0;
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

SessionObject::Session* SessionObject::Memory::admit(SessionCall call, std::uint64_t answered_below,
                                                     Bytes& answer) {
  Session* const known = use(call.session);
  large.drop_abandoned_uploads(uses);
  if (known != nullptr && call.sequence >= known->answered_below) {
    if (const auto before = known->results.find(call.sequence); before != known->results.end()) {
      answer = memo_result(MemoKind::Applied, before->second);
      if (large.had_result(call) && !large.read_result(call, answer)) {
        answer = memo_result(MemoKind::ResultDropped, {});
      }
      return nullptr;
    }
    drop_below(*known, {call.session, answered_below});
    if (known->results.size() < results_per_session_max) return known;
  }
  answer = memo_result(MemoKind::Forgotten, {});
  return nullptr;
}

/// Effect: there is room for it, whatever has to be forgotten: sessions that were
/// not used for long, and in the end the session's own oldest results.
/// Precondition: it is the session used last.
void SessionObject::Memory::remember(Session& session, SessionCall call, Bytes result) {
  if (result.size() >= LargeValues::result_size_min &&
      settings.version() >= cluster_version_large_values) {
    std::uint64_t room = settings.quota();
    if (settings.version() >= cluster_version_waits) room = std::min(room, 2 * transit_bytes(room));
    large.add_result(call, std::exchange(result, {}),
                     std::clamp(room, results_bytes_min, LargeValues::results_bytes_max));
  }
  bytes += bytes_of(result);
  session.results.emplace_hint(session.results.end(), call.sequence, std::move(result));
  const std::uint64_t limit =
      std::clamp<std::uint64_t>(settings.quota(), results_bytes_min, results_bytes_max);
  while (bytes > limit && sessions.size() > 1) forget(unused_longest());
  while (bytes > limit && session.results.size() > 1) {
    drop_below(session, {call.session, session.results.begin()->first + 1});
  }
}

void SessionObject::Memory::drop_below(Session& session, SessionCall call) {
  if (call.sequence <= session.answered_below) return;
  session.answered_below = call.sequence;
  large.drop_below(call);
  while (!session.results.empty() && session.results.begin()->first < call.sequence) {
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
  drop_below(session->second, {session->first, UINT64_MAX});
  sessions.erase(session);
}

bool SessionObject::is_bookkeeping(ByteView method) const {
  const ByteView bare = without_settings(method);
  if (equal(bare, open_session_method()) || decode_announce_method(bare)) return true;
  const std::optional<MethodPiece> piece = decode_piece_method(bare);
  const std::optional<SessionCall> call = piece ? piece->call : session_call_of(method);
  if (!call || call->session == 0) return false;
  const auto found = memory_->sessions.find(call->session);
  if (found == memory_->sessions.end()) return call->session <= memory_->forgotten_up_to;
  const Session& session = found->second;
  return call->sequence < session.answered_below || session.results.contains(call->sequence);
}

bool SessionObject::is_unused() const {
  return memory_->uses == 0 && managed() != nullptr && managed()->logged_time_ms() == 0;
}

bool SessionObject::reads_only(ByteView method) const {
  method = without_settings(method);
  const std::optional<MethodKind> kind = kind_of(method);
  if (kind == MethodKind::ReadState) return method.size() == 1;
  return kind == MethodKind::Plain && inner_->reads_only(method.subspan(1));
}

bool SessionObject::replaces_state(ByteView method) const {
  method = without_settings(method);
  if (kind_of(method) != MethodKind::ReplaceState) return false;
  const StatePiece piece = decode_state_piece(method.subspan(1)).value_or(StatePiece{});
  return piece.offset > 0 && piece.offset == upload_.progress().have &&
         piece.offset + piece.bytes.size() >= piece.size &&
         settings().version() >= cluster_version_waits;
}

std::uint64_t SessionObject::stamp_of(ByteView method) const {
  std::uint64_t flags = stamp_provisional_bit | stamp_deferrable_bit;
  if (const auto* const versioned = dynamic_cast<const VersionedObject*>(inner_.get())) {
    const std::optional<MethodWithSettings> outer = decode_with_settings(method);
    flags |= versioned->stamp_flags_at(
        std::max(outer ? outer->change.version : 0, settings().version()));
  }
  method = without_settings(method);
  if (managed() == nullptr || decode_announce_method(method)) return 0;
  std::optional<ByteView> inner =
      kind_of(method) || decode_identified_method(method) ? inner_method(method) : method;
  if (const auto piece = decode_piece_method(method); piece && piece->offset == 0)
    inner = piece->bytes;
  return inner ? Reader{*inner}.varint() & ~flags : 0;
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
  const WatchedCall call{watch_, PluginEvent::Translate};
  const std::optional<Bytes> inner = inner_->parse_method(words);
  if (!inner) return std::nullopt;
  return plain_method(*inner);
}

}  // namespace parley
