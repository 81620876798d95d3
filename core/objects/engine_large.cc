// SPDX-License-Identifier: Apache-2.0
//
// Methods and results that exceed one message. The node that took a large call logs its method
// piece by piece, and the last piece applies it (large_values.h). A member that served a forwarded
// call holds its large result while the asker fetches the parts.
//
// Each transfer has one piece or part in flight, so heartbeats and small calls pass between them.
#include <algorithm>

#include "core/objects/engine.h"
#include "core/objects/engine_notes.h"

namespace parley {
namespace {

/// The uploads of one node at a time. Together they also stay within large_method_size_max.
constexpr std::size_t uploads_max = 4;
constexpr std::uint32_t upload_service_ticks = 1'000;

constexpr std::size_t result_part_size = std::size_t{256} << 10;
/// Beyond these two, the asker is told to try again.
constexpr std::size_t held_results_max = 64;
constexpr std::size_t held_results_bytes_max = 4 * large_method_size_max;
/// A memory quota lowers that limit, down to this.
constexpr std::size_t held_results_bytes_min = std::size_t{32} << 20;
/// A result is dropped if no part of it was fetched for this long.
constexpr std::uint32_t held_result_ticks = 4 * ObjectEngine::forward_ticks;

}  // namespace

bool ObjectEngine::reached(std::uint32_t version) const {
  if (!supports_ids() || offered_version_ < version) return false;
  return (settings_ && settings_->version >= version) || cluster_version() >= version;
}

/// Gives the call its session. False: it waits for that session, or for earlier uploads.
bool ObjectEngine::admit_upload(CallId id, ActiveCall& call, Effects& effects) {
  call.stage = Stage::Waiting;
  call.wait_ticks = 1;
  std::size_t count = 0;
  std::size_t bytes = 0;
  bool opening = false;
  for (const auto& [other_id, other] : calls_) {
    opening = opening || (other.serves_uploads && other.opens);
    if (!other.is_upload() || (other.session == 0 && other_id > id)) continue;
    ++count;
    bytes += other.method.size();
  }
  if (upload_session_ == 0 && !opening) {
    add({.asker = {},
         .mode = CallMode::AtLeastOnce,
         .attempts_left = UINT32_MAX,
         .ticks_left = upload_service_ticks,
         .method = {},
         .memoised = false,
         .opens = true,
         .serves_uploads = true},
        effects);
  }
  if (upload_session_ == 0 || count > uploads_max || bytes > large_method_size_max) return false;
  // The quota follows the memory of the smallest member, which has to hold these uploads too.
  if (count > 1 && bytes > transit_bytes(memory_quota()) &&
      cluster_version() >= cluster_version_waits)
    return false;
  effects.push_back(Note{&engine_notes::upload_begun, {id, call.method.size()}});
  call.needs_preparing = bare_object_->needs_preparing(call.method);
  call.session = upload_session_;
  return true;
}

SharedBytes ObjectEngine::next_piece(CallId id, const ActiveCall& call) const {
  const ByteView rest = ByteView{call.method}.subspan(call.uploaded);
  return {with_settings(piece_method({.call = {call.session, id},
                                      .answered_below = answered_below(call),
                                      .node = self_,
                                      .needs_preparing = call.needs_preparing,
                                      .size = call.method.size(),
                                      .offset = call.uploaded})),
          rest.first(std::min(rest.size(), method_piece_size))};
}

/// `progress` says how much of the method the state has, which is 0 if it dropped the upload.
void ObjectEngine::continue_upload(CallId id, ActiveCall& call, ByteView progress,
                                   Effects& effects) {
  Reader in{progress};
  const std::uint64_t have = in.varint();
  if (!in.finished() || !call.is_upload() || have >= call.method.size()) {
    return attempt_failed(id, call, OutcomeKind::Unknown, effects);
  }
  call.pushed = call.pushed_before;
  if (std::exchange(call.uploaded, have) >= have) {
    return attempt_failed(id, call, OutcomeKind::Stale, effects);
  }
  call.failures = 0;
  ++uploaded_pieces_;
  for (auto& [other_id, other] : calls_) {
    const bool advances = other_id == id || (other.is_upload() && other.session == 0);
    if (advances && follows_progress()) other.ticks_left = std::max(other.ticks_left, piece_ticks);
  }
  attempt(id, call, effects);
}

void ObjectEngine::cancel_upload(SessionCall call, Effects& effects) {
  add({.asker = {},
       .mode = CallMode::AtLeastOnce,
       .attempts_left = UINT32_MAX,
       .ticks_left = upload_service_ticks,
       .method = with_settings(piece_method({.call = call, .node = self_})),
       .memoised = false,
       .wrapped = true,
       .serves_uploads = true},
      effects);
}

/// Sends the first part. False: there is no room to hold the result.
bool ObjectEngine::hold_result(const Asker& asker, ByteView value, Effects& effects) {
  const PrincipalId member = asker.member.value();
  // The member no longer waits for an earlier attempt of this call.
  std::erase_if(held_results_, [&](const auto& entry) {
    const auto& [from, id] = entry.first;
    return from == member && id.life == asker.forward.life && id.call == asker.forward.call &&
           id.number < asker.forward.number;
  });
  std::size_t bytes = value.size();
  for (const auto& [key, held] : held_results_) bytes += held.value.size();
  const std::uint64_t room =
      std::max(std::min(memory_quota(), 2 * transit_bytes(memory_quota())), value.size());
  const auto bytes_max = std::clamp(room, held_results_bytes_min, held_results_bytes_max);
  if (held_results_.size() >= held_results_max || bytes > bytes_max) return false;
  effects.push_back(Note{&engine_notes::result_split, {member.value, value.size()}});
  held_results_.insert({{member, asker.forward}, {SharedBytes{value}, held_result_ticks}});
  keep_ticking(effects);
  send_part(member, asker.forward, 0, effects);
  return true;
}

// part = id size offset bytes      fetch = id offset

void ObjectEngine::send_part(PrincipalId member, const ForwardId& id, std::uint64_t offset,
                             Effects& effects) {
  const auto found = held_results_.find({member, id});
  if (found == held_results_.end() || offset >= found->second.value.size()) {
    return effects.push_back(Note{&engine_notes::late, {member.value}});
  }
  HeldResult& held = found->second;
  held.ticks_left = held_result_ticks + disk_ticks_;
  const ByteView rest = held.value.view().subspan(offset);
  const ByteView part = rest.first(std::min(rest.size(), result_part_size));
  effects.push_back(Send{member, type_result_part, written_before(part, [&](Writer& out) {
                           id.write(out);
                           out.varint(held.value.size());
                           out.varint(offset);
                         })});
  if (part.size() == rest.size()) held_results_.erase(found);
}

void ObjectEngine::on_fetch_part(const Deliver& deliver, Effects& effects) {
  Reader in{deliver.record};
  const ForwardId id = ForwardId::read(in);
  const std::uint64_t offset = in.varint();
  if (!in.finished()) {
    return effects.push_back(Note{&engine_notes::malformed, {deliver.issuer.value}});
  }
  send_part(deliver.issuer, id, offset, effects);
}

/// If a part or a fetch is lost, the attempt times out and the next one gets the result again.
void ObjectEngine::on_result_part(const Deliver& deliver, Effects& effects) {
  Reader in{deliver.record};
  const ForwardId id = ForwardId::read(in);
  const std::uint64_t size = in.varint();
  const std::uint64_t offset = in.varint();
  const ByteView part = in.bytes();
  if (!in.finished() || part.empty() || size > held_results_bytes_max || offset > size ||
      part.size() > size - offset) {
    return effects.push_back(Note{&engine_notes::malformed, {deliver.issuer.value}});
  }
  ActiveCall* const call = awaiting(id, deliver.issuer, effects);
  if (call == nullptr || offset != call->fetched.size()) return;
  call->fetched.reserve(size);
  Writer{call->fetched}.raw(part);
  if (call->fetched.size() == size) {
    return on_forwarded_result(id.call, *call, std::exchange(call->fetched, {}), effects);
  }
  call->wait_ticks = forward_ticks + disk_ticks_;
  effects.push_back(Send{deliver.issuer, type_fetch_part, written([&](Writer& out) {
                           id.write(out);
                           out.varint(call->fetched.size());
                         })});
}

}  // namespace parley
