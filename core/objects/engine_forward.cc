// SPDX-License-Identifier: Apache-2.0
//
// Calls that one node forwards to another, and their answers.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/objects/engine.h"
#include "core/objects/engine_notes.h"

namespace parley {
namespace {

/// The bits of Taken::before.
constexpr std::uint64_t window = 64;
/// A leader reports an attempt that it is still committing this often, for at most this long.
constexpr std::uint32_t pending_report_ticks = 15;
constexpr std::uint32_t pending_ticks_max = 3'000;
/// What a slow link carries in one tick.
constexpr std::size_t bytes_per_tick = std::size_t{4} << 10;

/// [me, {owner}] "make one attempt of this method".
struct Forward {
  ForwardId id{};
  std::uint32_t ticks = 0;  ///< How long the attempt may take.
  ByteView method{};        ///< As the backend takes it.
};

struct ForwardAnswer {
  ForwardId id{};
  std::optional<PrincipalId> owner{};  ///< Not applied: who would serve it instead.
  /// These two are encoded as a CallResult within Writer::bytes.
  CallResultKind kind = CallResultKind::Ok;
  ByteView value{};
};

SharedBytes encode_forward(const Forward& forward) {
  return written_before(forward.method, [&](Writer& out) {
    forward.id.write(out);
    out.varint(forward.ticks);
  });
}

SharedBytes encode_forward(const ForwardAnswer& answer) {
  std::size_t result_size = 2 + answer.value.size();
  for (std::size_t size = answer.value.size(); size >= 0x80; size >>= 7) ++result_size;
  return written_before(answer.value, [&](Writer& out) {
    answer.id.write(out);
    out.varint(answer.owner ? std::uint64_t{answer.owner->value} + 1 : 0);
    out.varint(result_size);
    out.u8(static_cast<std::uint8_t>(answer.kind));
  });
}

std::optional<Forward> decode_forward(ByteView record) {
  Reader reader{record};
  Forward forward;
  forward.id = ForwardId::read(reader);
  const std::uint64_t ticks = reader.varint();
  forward.method = reader.bytes();
  const auto ticks_max = static_cast<std::uint64_t>(call_timeout_max / ObjectEngine::tick);
  if (!reader.finished() || ticks == 0 || ticks > ticks_max) return std::nullopt;
  forward.ticks = static_cast<std::uint32_t>(ticks);
  return forward;
}

std::optional<ForwardAnswer> decode_forward_answer(ByteView record) {
  Reader reader{record};
  ForwardAnswer answer;
  answer.id = ForwardId::read(reader);
  const std::uint64_t owner = reader.varint();
  Reader result{reader.bytes()};
  answer.kind = static_cast<CallResultKind>(result.u8());
  answer.value = result.bytes();
  if (!reader.finished() || !result.finished() || owner > limits::principals_count_max ||
      answer.kind > CallResultKind::IdUnsupported) {
    return std::nullopt;
  }
  if (owner > 0) answer.owner = PrincipalId{static_cast<std::uint32_t>(owner - 1)};
  return answer;
}

}  // namespace

void ForwardId::write(Writer& out) const {
  out.varint(life);
  out.varint(number);
  out.varint(call);
}

ForwardId ForwardId::read(Reader& in) {
  return {in.varint(), in.varint(), in.varint()};
}

void ObjectEngine::on_forward(const Deliver& deliver, Effects& effects) {
  const std::optional<Forward> forward = decode_forward(deliver.record);
  if (!forward) {
    effects.push_back(Note{&engine_notes::malformed, {deliver.issuer.value}});
    return;
  }
  if (!take_forward(deliver.issuer, forward->id)) {
    effects.push_back(Note{&engine_notes::late, {deliver.issuer.value}});
    return;
  }
  if (calls_.size() >= calls_max) {
    effects.push_back(Note{&engine_notes::busy, {calls_.size()}});
    return answer_forward({deliver.issuer, forward->id}, CallResultKind::NotApplied, {},
                          std::nullopt, effects);
  }
  add({.asker = {.member = deliver.issuer, .forward = forward->id},
       .mode = CallMode::AtMostOnce,
       .attempts_left = 1,
       .ticks_left = forward->ticks,
       .method = to_bytes(forward->method),
       .memoised = false,
       .wrapped = true,
       .only_reads = direct_ != nullptr && spec_.object.reads_only(forward->method)},
      effects);
}

/// Effect: it is taken. False: it was before, or may have been.
bool ObjectEngine::take_forward(PrincipalId member, const ForwardId& id) {
  TakenLives& lives = taken_[member];
  if (lives[0].life != id.life) {
    std::swap(lives[0], lives[1]);
    if (lives[0].life != id.life) lives[0] = Taken{.life = id.life};
  }
  return lives[0].take(id.number);
}

bool ObjectEngine::Taken::take(std::uint64_t number) {
  if (number > highest) {
    const std::uint64_t ahead = number - highest;
    const std::uint64_t kept = ahead < window ? before << ahead : 0;
    // The one that was the highest moves into the window too.
    before = ahead <= window ? kept | std::uint64_t{1} << (ahead - 1) : 0;
    highest = number;
    return true;
  }
  const std::uint64_t behind = highest - number;
  if (behind == 0 || behind > window) return false;
  const std::uint64_t bit = std::uint64_t{1} << (behind - 1);
  if ((before & bit) != 0) return false;
  before |= bit;
  return true;
}

void ObjectEngine::forward(CallId id, ActiveCall& call, PrincipalId owner, Effects& effects) {
  call.stage = Stage::Forwarded;
  call.pushed = call.pushed || !call.stages_piece();  // Until the owner says otherwise.
  call.fetched = Bytes{};
  // A repeated piece is logged again, which would slow down a busy leader even more.
  std::uint32_t patience = call.is_upload() ? 4 * forward_ticks : forward_ticks;
  if (!call.is_upload() && call.method.size() >= bytes_per_tick && follows_progress()) {
    patience += static_cast<std::uint32_t>(call.method.size() / bytes_per_tick);
  }
  call.wait_ticks = std::min(call.ticks_left, patience + disk_ticks_);
  // The answer names the attempt, so that a late one is not taken for the next.
  call.owner = owner;
  call.forward = ++forwards_;
  effects.push_back(Note{&engine_notes::forwarded, {id, owner.value}});
  // The owner gives up first, so that its answer still counts.
  const std::uint32_t ticks = std::max(call.wait_ticks - call.wait_ticks / 8, std::uint32_t{1});
  effects.push_back(Send{
      owner, type_forward,
      encode_forward(Forward{
          .id = {life_, call.forward, id}, .ticks = ticks, .method = wrapped_method(id, call)})});
}

/// The peer may have applied a forward before it restarted, and takes a duplicate for a new one.
/// Its refusal then neither proves "not applied" nor lets the same attempt go to another member.
void ObjectEngine::on_peer_restarted(PrincipalId peer) {
  if (replays_old_trace_) return;
  for (auto& [id, call] : calls_) {
    if (call.stage != Stage::Forwarded || call.owner != peer || call.only_reads) continue;
    call.pushed_before = call.pushed;
    call.redirected = true;
  }
}

/// Tells the asker not to send the method again. While the call is pushed, `wait_ticks` is its age.
void ObjectEngine::report_pending(ActiveCall& call, Effects& effects) {
  if (!follows_progress() || ++call.wait_ticks > pending_ticks_max) return;
  if (call.wait_ticks % pending_report_ticks != 0) return;
  call.ticks_left = std::max(call.ticks_left, 2 * pending_report_ticks);
  effects.push_back(Send{call.asker.member.value(), type_forward_pending,
                         written([&](Writer& out) { call.asker.forward.write(out); })});
}

void ObjectEngine::on_forward_pending(const Deliver& deliver, Effects& effects) {
  Reader in{deliver.record};
  const ForwardId id = ForwardId::read(in);
  if (!in.finished() || awaiting(id, deliver.issuer, effects) == nullptr) return;
  extend_forwards(deliver.issuer, id.number);
}

/// The attempts from number `first` on are queued behind one that makes progress.
void ObjectEngine::extend_forwards(PrincipalId owner, std::uint64_t first) {
  for (auto& [id, call] : calls_) {
    if (call.stage != Stage::Forwarded || call.owner != owner || call.forward < first) continue;
    call.wait_ticks = std::max(call.wait_ticks, std::uint32_t{forward_ticks});
  }
}

/// The call that waits for this answer; null if there is none.
ObjectEngine::ActiveCall* ObjectEngine::awaiting(const ForwardId& id, PrincipalId issuer,
                                                 Effects& effects) {
  const auto found = calls_.find(id.call);
  if (found != calls_.end() && id.life == life_ && found->second.stage == Stage::Forwarded &&
      found->second.forward == id.number && found->second.owner == issuer) {
    return &found->second;
  }
  effects.push_back(Note{&engine_notes::late, {issuer.value}});
  return nullptr;
}

void ObjectEngine::on_forwarded_result(CallId id, ActiveCall& call, ByteView result,
                                       Effects& effects) {
  const PrincipalId server = call.owner.value();
  // A member of another make may answer what this one does not understand.
  if (!understands(call, result)) {
    effects.push_back(Note{&engine_notes::malformed, {server.value}});
    return attempt_failed(id, call, OutcomeKind::Unknown, effects);
  }
  ask_from_now_on(server);
  succeed(id, call, result, effects);
}

void ObjectEngine::on_forward_answer(const Deliver& deliver, Effects& effects) {
  const std::optional<ForwardAnswer> answer = decode_forward_answer(deliver.record);
  if (!answer) {
    effects.push_back(Note{&engine_notes::malformed, {deliver.issuer.value}});
    return;
  }
  ActiveCall* const found = awaiting(answer->id, deliver.issuer, effects);
  if (found == nullptr) return;
  const CallId id = answer->id.call;
  ActiveCall& call = *found;
  switch (answer->kind) {
    case CallResultKind::Ok:
      if (call.wait_ticks < forward_ticks / 2 && follows_progress()) {
        extend_forwards(deliver.issuer, call.forward);
      }
      return on_forwarded_result(id, call, answer->value, effects);
    case CallResultKind::NotApplied:
    case CallResultKind::NotSupported: {
      call.pushed = call.pushed_before;
      const std::optional<PrincipalId> owner = answer->owner;
      const bool known = owner && *owner != self_ && spec_.hosts.contains(*owner);
      // Once only: two members may each take the other for the owner.
      if (known && !std::exchange(call.redirected, true)) {
        ask_from_now_on(*owner);
        return forward(id, call, *owner, effects);
      }
      ask_another_than(deliver.issuer);
      return attempt_failed(id, call, OutcomeKind::Preempted, effects);
    }
    default:
      return attempt_failed(id, call, OutcomeKind::Unknown, effects);
  }
}

PrincipalId ObjectEngine::whom_to_ask() {
  if (!asked_) asked_ = members_->order.front();
  return *asked_;
}

/// Effect: that member's word is good for the next calls too, if this node is none.
void ObjectEngine::ask_from_now_on(PrincipalId server) {
  if (!stands_outside()) return;
  asked_ = server;
  if (!spec_.partitions) standing_.on_owner(server);
}

/// Effect: the next member is asked, unless somebody else is already. Members may have changed
/// unheard, so that behind the last of them one of the other hosts has its turn: there may be
/// hundreds, and members who are only slow must not wait for all of them.
void ObjectEngine::ask_another_than(PrincipalId silent) {
  if (!stands_outside() || asked_ != silent) return;
  const std::vector<PrincipalId>& members = members_->order;
  const auto at = std::find(members.begin(), members.end(), silent);
  const auto next = at == members.end() ? members.begin() : at + 1;
  asked_ = next == members.end() ? members.front() : *next;
  if (next != members.end()) return;
  const PrincipalSet others = spec_.hosts - members_->members - PrincipalSet{self_};
  if (others.empty()) return;
  const std::uint64_t turn = forwards_ / (members.size() + 1);
  asked_ = others.members()[turn % others.size()];
}

void ObjectEngine::answer_forward(const Asker& asker, CallResultKind kind, ByteView value,
                                  std::optional<PrincipalId> owner, Effects& effects) {
  ForwardAnswer answer{asker.forward, owner, kind, value};
  if (value.size() > forwarded_result_size_max && allows_large_values()) {
    if (hold_result(asker, value, effects)) return;
    answer = {.id = asker.forward, .kind = CallResultKind::Unknown};
  }
  effects.push_back(Send{asker.member.value(), type_forward_answer, encode_forward(answer)});
}

}  // namespace parley
