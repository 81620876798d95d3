// SPDX-License-Identifier: Apache-2.0
#include "apps/service/handover/handover_object.h"

#include "core/objects/diversion.h"
#include "core/objects/logged_reads.h"
#include "plugins/kit/object/divisible_object.h"
#include "plugins/kit/object/store_object.h"

namespace parley {
namespace {

constexpr std::uint8_t handover_snapshot_prefix[] = {0, 'H', 'O'};

/// The first byte of a cursor of snapshot_part during a handover.
enum HandoverSection : std::uint8_t { handover_buffer, handover_state };

bool is_reading_step(HandoverStep step) {
  return step == HandoverStep::Inspect || step == HandoverStep::ReadBase ||
         step == HandoverStep::ReadTail;
}

void escape_diversion(Bytes& result) {
  if (diversion_of(result) != Diversion::None) result = diverted_result(Diversion::Escaped, result);
}

/// Returns whether the object was told that writes may be lost.
bool announce_loss(const HandoverMethod& opening, Object& object) {
  auto* const store = dynamic_cast<StoreObject*>(&object);
  if (opening.offset != open_after_loss || store == nullptr) return false;
  store->on_writes_lost();
  return true;
}

std::uint64_t charged_memory(const SessionObject& state) {
  return state.managed() == nullptr ? 0 : state.managed()->memory_used();
}

/// A tail is a sequence of `size:u32 method`. Applies its complete methods and returns their bytes.
std::uint64_t replay_tail(const ChunkedBytes& tail, SessionObject& state) {
  constexpr std::uint64_t header = sizeof(std::uint32_t);
  std::uint64_t offset = 0;
  for (Bytes bytes;; bytes.clear()) {
    tail.copy_to(bytes, offset, header);
    const std::uint64_t size = Reader{bytes}.u32();
    if (tail.size() - offset < header + size) return offset;
    tail.copy_to(bytes, offset + header, size);
    state.SessionObject::apply(ByteView{bytes}.subspan(header));
    offset += header + size;
  }
}

}  // namespace

HandoverStage handover_stage(const Object& replicated) {
  const auto* const object = dynamic_cast<const HandoverObject*>(&replicated);
  return object == nullptr ? HandoverStage::Serving : object->status().stage;
}

HandoverObject::HandoverObject(std::unique_ptr<Object> inner, bool is_successor,
                               std::uint32_t supported, PluginWatch watch)
    : SessionObject(std::move(inner), supported, watch) {
  if (!is_successor) return;
  status_.stage = HandoverStage::Receiving;
  raise_version();
}

void HandoverObject::raise_version() {
  if (settings().version() >= cluster_version_waits) return;
  memory().settings.apply(SettingsChange{.version = cluster_version_waits});
  adopt_settings();
}

std::unique_ptr<Object> HandoverObject::clone() const {
  const WatchedCall call{watch_, PluginEvent::Copy};
  return std::unique_ptr<Object>(new HandoverObject(*this));
}

std::unique_ptr<SessionObject> HandoverObject::plain_copy() const {
  const WatchedCall call{watch_, PluginEvent::Copy};
  std::unique_ptr<SessionObject> copy{new SessionObject(*this)};
  copy->marks_.reset();
  copy->watch_ = {};
  return copy;
}

void HandoverObject::keep_uncommitted(Object& tip, const Object& committed) {
  auto* const store = dynamic_cast<StoreObject*>(dynamic_cast<SessionObject&>(tip).inner_.get());
  if (store == nullptr) return;
  store->on_uncommitted_kept(
      dynamic_cast<const StoreObject&>(dynamic_cast<const SessionObject&>(committed).inner()));
}

bool HandoverObject::reads_only(ByteView method) const {
  const std::optional<HandoverMethod> own = decode_handover_method(method);
  return own ? is_reading_step(own->step) : SessionObject::reads_only(method);
}

Bytes HandoverObject::apply(ByteView method) {
  if (const std::optional<HandoverMethod> own = decode_handover_method(method)) {
    require_cluster_version(cluster_version_waits, supported_);
    const WatchedCall call{watch_, PluginEvent::Copy};
    if (!is_reading_step(own->step)) raise_version();
    Bytes data;
    const bool is_accepted = own->step == HandoverStep::Inspect ||
                             (call.may_run && (status_.was_opened() ? apply_at_source(*own, data)
                                                                    : apply_at_successor(*own)));
    return encode_handover_result({status_, is_accepted, data});
  }
  const bool is_admitted = admits(method);
  Bytes result = is_admitted ? SessionObject::apply(method) : refusal();
  if (const auto told = marks_ == nullptr ? nullptr : marks_->results.lock())
    told->on_apply(method, result);
  if (!is_admitted) return result;
  record(method);
  escape_diversion(result);
  return result;
}

Prepared HandoverObject::prepare(ByteView method, std::size_t size_max, PreparationCache& cache) {
  if (!admits(method) || decode_handover_method(method)) return {.result = apply(method)};
  Prepared prepared = SessionObject::prepare(method, size_max, cache);
  // The tail must equal that of the followers, which apply only what is logged.
  for (const SharedBytes& piece : prepared.leading) record(piece);
  record(prepared.method ? ByteView{*prepared.method} : method);
  escape_diversion(prepared.result);
  return prepared;
}

/// Reads wait too. Otherwise a branch that ends with a read would look committed, although its
/// writes were turned away.
bool HandoverObject::admits(ByteView method) const {
  if (status_.serves()) return true;
  if (const auto mark = decode_mark(without_settings(method))) return *mark < export_mark_bit;
  if (status_.stage == HandoverStage::Sealed && mutation_ == HandoverMutation::WritesWhileSealed)
    return true;
  if (status_.stage == HandoverStage::Moved) {
    if (mutation_ == HandoverMutation::ReadsAfterRelease && reads_only(method)) return true;
    if (mutation_ == HandoverMutation::MovedBeforeSessionLookup && session_call_of(method))
      return false;
  }
  return is_bookkeeping(method);
}

Bytes HandoverObject::refusal() const {
  const bool is_final =
      status_.stage == HandoverStage::Moved ||
      (status_.stage == HandoverStage::Sealed && mutation_ == HandoverMutation::TakesSealedAsFinal);
  if (!is_final) return diverted_result(Diversion::Wait);
  return diverted_result(Diversion::Moved,
                         written([&](Writer& out) { out.u16(status_.successor.value); }));
}

/// Bookkeeping behind the seal is recorded for a restore and for an unsealing, but is not offered.
void HandoverObject::record(ByteView method) {
  if (status_.stage != HandoverStage::Copying && status_.stage != HandoverStage::Sealed) return;
  if (is_frozen()) return reset(HandoverStage::Serving, status_.successor, CancelReason::Frozen);
  if (reads_only_at(*this, method, settings().version()) || decode_mark(method)) return;
  Bytes size;
  Writer{size}.u32(static_cast<std::uint32_t>(method.size()));
  buffer_.append(size);
  buffer_.append(method);
  if (status_.stage == HandoverStage::Copying)
    status_.tail_end = status_.tail_begin + buffer_.size();
  if (buffer_.size() > status_.tail_bytes_max)
    reset(HandoverStage::Serving, status_.successor, CancelReason::TailTooLong);
}

void HandoverObject::reset(HandoverStage stage, InstanceId successor, CancelReason reason) {
  status_ = {stage, successor, reason};
  second_.reset();
  buffer_ = {};
}

bool HandoverObject::apply_at_source(const HandoverMethod& method, Bytes& data) {
  if (method.step == HandoverStep::Begin || method.step == HandoverStep::BeginSealed)
    return begin(method);
  if (method.step == HandoverStep::Cancel) return cancel(method);
  if (method.step == HandoverStep::Open)
    return status_.stage == HandoverStage::Serving && announce_loss(method, *inner_);
  const bool is_sealed = status_.stage == HandoverStage::Sealed;
  if (method.successor != status_.successor ||
      (!is_sealed && status_.stage != HandoverStage::Copying))
    return false;
  switch (method.step) {
    case HandoverStep::ReadBase:
      return second_ != nullptr &&
             write_base_part(*second_, method.data, method.size, data, mutation_);
    case HandoverStep::ReadTail:
      return read_tail(method, data);
    case HandoverStep::Trim:
      if (method.offset < status_.tail_begin || method.offset > status_.tail_end) return false;
      second_.reset();
      status_.has_base = false;
      buffer_.drop_front(method.offset - std::exchange(status_.tail_begin, method.offset));
      return true;
    case HandoverStep::Seal:
      status_.stage = HandoverStage::Sealed;
      return read_tail(method, data);
    case HandoverStep::Unseal:
      status_.stage = HandoverStage::Copying;
      status_.tail_end = status_.tail_begin + buffer_.size();
      return true;
    case HandoverStep::Release:
      // The offset rejects a release that was delayed past an unsealing and further writes.
      if (!is_sealed || method.offset != status_.tail_end) return false;
      reset(HandoverStage::Moved, method.successor);
      return true;
    default:
      return false;
  }
}

bool HandoverObject::begin(const HandoverMethod& method) {
  const bool is_new = method.successor > status_.successor ||
                      (mutation_ == HandoverMutation::ReusesCancelledNumber &&
                       status_.stage == HandoverStage::Serving);
  if (!is_new || status_.stage == HandoverStage::Moved) return false;
  if (is_frozen()) {
    reset(HandoverStage::Serving, method.successor, CancelReason::Frozen);
    return false;
  }
  reset(method.step == HandoverStep::Begin ? HandoverStage::Copying : HandoverStage::Sealed,
        method.successor);
  second_ = plain_copy();
  status_.has_base = true;
  status_.state_bytes = charged_memory(*this);
  status_.tail_bytes_max = method.size;
  return true;
}

/// A cancellation may overtake its `begin`, so it also uses up a number that is still unknown.
bool HandoverObject::cancel(const HandoverMethod& method) {
  if (status_.stage == HandoverStage::Moved && mutation_ != HandoverMutation::CancelsAfterRelease)
    return false;
  const bool is_running =
      method.successor == status_.successor && status_.stage != HandoverStage::Serving;
  if (!is_running && method.successor <= status_.successor) return false;
  if (method.offset > static_cast<std::uint64_t>(CancelReason::PartTooLarge)) return false;
  reset(HandoverStage::Serving, method.successor, static_cast<CancelReason>(method.offset));
  return true;
}

/// The first part is a snapshot with the sessions, which filter the duplicates in the tail. A later
/// cursor is one byte followed by the wrapped object's. A part that is too large is left empty.
bool HandoverObject::write_base_part(const SessionObject& base, ByteView cursor, std::uint64_t size,
                                     Bytes& data, HandoverMutation mutation) {
  const auto* const divisible = dynamic_cast<const DivisibleObject*>(&base.inner());
  Bytes next;
  Bytes content;
  bool has_more = divisible != nullptr;
  if (cursor.empty()) {
    SessionObject core{base};
    if (divisible != nullptr) core.inner_ = divisible->clone_without_parts();
    if (mutation == HandoverMutation::CopiesAnExport) core.memory().sessions.clear();
    core.snapshot(content);
  } else {
    if (divisible == nullptr) return false;
    next = to_bytes(cursor.subspan(1));
    has_more = divisible->write_part(next, size, content);
  }
  if (content.size() > base_part_size_max) return true;
  next.insert(next.begin(), 1);
  Writer{data}.bytes(has_more ? ByteView{next} : ByteView{});
  Writer{data}.raw(content);
  return true;
}

bool HandoverObject::read_tail(const HandoverMethod& method, Bytes& data) const {
  if (method.offset < status_.tail_begin || method.offset > status_.tail_end) return false;
  buffer_.copy_to(data, method.offset - status_.tail_begin,
                  std::min(method.size, status_.tail_end - method.offset));
  return true;
}

SessionObject& HandoverObject::writable_copy() {
  if (second_.use_count() > 1) second_ = second_->reporting_to({});
  return *second_;
}

bool HandoverObject::apply_at_successor(const HandoverMethod& method) {
  if (status_.stage != HandoverStage::Receiving) return false;
  if (method.step == HandoverStep::Install) return install(method);
  if (!status_.has_base) {
    if (method.step == HandoverStep::Open && method.size == 1) reset(HandoverStage::Serving);
    return status_.was_opened();
  }
  if (method.step == HandoverStep::Open) {
    open();
    announce_loss(method, *inner_);
    return true;
  }
  const bool is_next =
      method.offset == status_.tail_end || mutation_ == HandoverMutation::ReplayWithoutPosition;
  if (method.step != HandoverStep::Replay || !is_next) return false;
  buffer_.append(method.data);
  status_.tail_end = method.offset + method.data.size();
  buffer_.drop_front(replay_tail(buffer_, writable_copy()));
  return true;
}

bool HandoverObject::install(const HandoverMethod& method) {
  const std::optional<BasePiece> piece = decode_base_piece(method.data);
  if (!piece) return false;
  if (mutation_ == HandoverMutation::LatePieceRestartsUpload && piece->part == 0 &&
      method.offset == 0)
    reset(HandoverStage::Receiving);
  if (status_.has_base || piece->part != status_.part) return false;
  const bool continues = piece->fingerprint == status_.part_fingerprint;
  if (method.offset != (continues ? buffer_.size() : 0)) return false;
  if (!continues) buffer_ = {};
  buffer_.append(piece->bytes);
  status_.part_fingerprint = piece->fingerprint;
  status_.part_offset = buffer_.size();
  if (buffer_.size() < method.size) return true;
  Bytes part;
  part.reserve(buffer_.size());
  std::exchange(buffer_, {}).copy_to(part, 0, UINT64_MAX);
  if (fingerprint(part) != piece->fingerprint || !absorb(part)) reset(HandoverStage::Rejected);
  return true;
}

bool HandoverObject::absorb(ByteView part) {
  Reader in{part};
  status_.cursor = to_bytes(in.bytes());
  if (second_ == nullptr) {
    second_ = plain_copy();
    if (!second_->restore(in.rest())) return false;
  } else {
    auto* const divisible = dynamic_cast<DivisibleObject*>(writable_copy().inner_.get());
    if (divisible == nullptr || !divisible->absorb_part(in.rest())) return false;
  }
  ++status_.part;
  status_.part_fingerprint = 0;
  status_.part_offset = 0;
  status_.has_base = status_.cursor.empty();
  status_.state_bytes = charged_memory(*second_);
  return in.ok();
}

/// The successor keeps its own sessions, because their numbers overlap with the source's.
void HandoverObject::open() {
  const auto events_end = [this] {
    const auto* const events = dynamic_cast<const EventSource*>(inner_.get());
    return events == nullptr ? EventCursor{} : events->events_end();
  };
  if (auto* const divisible = dynamic_cast<DivisibleObject*>(inner_.get())) {
    divisible->adopt_state(second_->inner());
  } else {
    inner_ = std::move(writable_copy().inner_);
    preparing_ = inner_->preparing();
  }
  opened_at_ = events_end();
  if (mutation_ != HandoverMutation::DropsRequestIds)
    memory().client_calls = second_->memory_->client_calls;
  const ClusterSettings& adopted = second_->settings();
  memory().settings.apply(
      SettingsChange{adopted.version(), {QuotaProposal::Kind::Set, adopted.quota()}});
  adopt_settings();
  upload_ = second_->upload_;
  if (marks_ != nullptr) marks_->upload = upload_.progress();
  reset(HandoverStage::Serving);
}

std::uint64_t HandoverObject::extra_bytes() const {
  return SessionObject::extra_bytes() + buffer_.size() +
         (received() == nullptr ? 0 : charged_memory(*second_));
}

void HandoverObject::write_head(Bytes& out) const {
  Bytes own;
  if (received() != nullptr) SessionObject::snapshot(own);
  for (const std::uint8_t byte : handover_snapshot_prefix) out.push_back(byte);
  Writer{out}.bytes(written([&](Writer& head) {
    write_handover_status(head, status_);
    head.varint(buffer_.size());
    head.bytes(own);
  }));
}

void HandoverObject::snapshot(Bytes& out) const {
  if (status_ != HandoverStatus{}) write_head(out);
  buffer_.copy_to(out, 0, UINT64_MAX);
  if (second_ == nullptr) return SessionObject::snapshot(out);
  const WatchedCall call{watch_, PluginEvent::Copy};
  second_->snapshot(out);
}

bool HandoverObject::snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const {
  if (status_ == HandoverStatus{}) return SessionObject::snapshot_part(cursor, size, out);
  if (cursor.empty()) write_head(out);
  Reader in{cursor};
  if (in.u8() == handover_buffer) {
    const std::uint64_t offset = in.varint();
    const std::uint64_t count =
        std::min<std::uint64_t>(std::max<std::size_t>(size, 1), buffer_.size() - offset);
    buffer_.copy_to(out, offset, count);
    cursor.assign(1, offset + count < buffer_.size() ? handover_buffer : handover_state);
    if (cursor.front() == handover_buffer) Writer{cursor}.varint(offset + count);
    return true;
  }
  const WatchedCall call{watch_, PluginEvent::Copy};
  Bytes inside = to_bytes(in.rest());
  const bool has_more = second_ == nullptr ? SessionObject::snapshot_part(inside, size, out)
                                           : second_->snapshot_part(inside, size, out);
  cursor.resize(1);
  Writer{cursor}.raw(inside);
  return has_more;
}

void HandoverObject::discard_before(ByteView cursor) {
  if (status_ == HandoverStatus{}) return SessionObject::discard_before(cursor);
  if (second_ == nullptr && !cursor.empty() && cursor.front() == handover_state)
    SessionObject::discard_before(cursor.subspan(1));
}

bool HandoverObject::restore_parts(const NextPart& next) {
  PartReader in{next};
  const Bytes prefix =
      in.peek() == 0 ? to_bytes(in.raw(sizeof(handover_snapshot_prefix))) : Bytes{};
  if (equal(prefix, handover_snapshot_prefix)) return restore_handover(in);
  ByteView unread = prefix;
  if (!SessionObject::restore_parts(
          [&] { return unread.empty() ? in.next_part() : std::exchange(unread, {}); }))
    return false;
  reset(HandoverStage::Serving);
  return true;
}

bool HandoverObject::restore_handover(PartReader& in) {
  const Bytes head_bytes = to_bytes(in.bytes());
  Reader head{head_bytes};
  HandoverStatus status = read_handover_status(head);
  const std::uint64_t size = head.varint();
  const ByteView own = head.bytes();
  const bool is_consistent = status.was_opened()
                                 ? own.empty() && status.tail_end - status.tail_begin <= size
                                 : !own.empty() || !status.has_base;
  if (!head.finished() || !is_consistent || status == HandoverStatus{}) return false;
  ChunkedBytes buffer;
  while (buffer.size() < size && in.ok())
    buffer.append(in.raw(std::min<std::uint64_t>(size - buffer.size(), ChunkedBytes::chunk_size)));
  const WatchedCall call{watch_, PluginEvent::Copy};
  const NextPart rest = [&in] { return in.next_part(); };
  std::shared_ptr<SessionObject> second;
  if (!own.empty()) {
    second = plain_copy();
    if (!second->restore_parts(rest)) return false;
  }
  if (!SessionObject::restore_parts(own.empty() ? rest : single_part(own))) return false;
  if (status.was_opened() && status.has_base) {
    second = plain_copy();
    replay_tail(buffer, *this);
  }
  status_ = std::move(status);
  second_ = std::move(second);
  buffer_ = std::move(buffer);
  return true;
}

void HandoverObject::snapshot_to_describe(Bytes& out) const {
  if (status_.serves()) return SessionObject::snapshot_to_describe(out);
  Writer{out}.raw(refusal());
}

std::string HandoverObject::describe_state(ByteView snapshot) const {
  if (!text_of(snapshot).starts_with(text_of(handover_snapshot_prefix)))
    return SessionObject::describe_state(snapshot);
  HandoverObject state{inner_->clone(), false, supported_};
  if (!state.restore(snapshot) || !state.status_.serves())
    return "(the object is being handed over)";
  Bytes described;
  state.snapshot_to_describe(described);
  return SessionObject::describe_state(described);
}

}  // namespace parley
