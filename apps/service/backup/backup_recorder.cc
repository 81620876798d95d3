// SPDX-License-Identifier: Apache-2.0
//
//   tail = (time_ms:varint method:bytes)*     The time is 0 if the method changes no data.
#include "apps/service/backup/backup_recorder.h"

#include <algorithm>
#include <utility>

#include "apps/service/cluster_versions.h"
#include "apps/service/handover/methods.h"
#include "core/api/valkey_compatibility.h"

namespace parley {
namespace {

constexpr std::size_t backup_base_part_size = std::size_t{128} << 10;
/// A base is also due when the tails exceed both of these, which bounds the time of a restore.
constexpr std::uint64_t tails_per_base_min = std::uint64_t{256} << 20;
constexpr std::uint64_t tails_per_base_factor = 8;

bool is_bookkeeping_method(ByteView method) {
  method = without_settings(method);
  constexpr std::size_t kind_size = 3;
  const Bytes announcement = announce_method({});
  return decode_mark(method) || equal(method, open_session_method()) ||
         text_of(method).starts_with(text_of(announcement).substr(0, kind_size));
}

}  // namespace

TailReplay visit_backup_tail(const NextPart& tail,
                             const std::function<bool(std::uint64_t, ByteView)>& visit) {
  for (PartReader in{tail}; !in.finished();) {
    const std::uint64_t method_ms = in.varint();
    const ByteView method = in.bytes();
    if (!in.ok()) return TailReplay::Malformed;
    if (!visit(method_ms, method)) return TailReplay::ReachedTime;
  }
  return TailReplay::Applied;
}

TailReplay replay_backup_tail(const NextPart& tail, std::uint64_t time_ms, Object& state) {
  return visit_backup_tail(tail, [&](std::uint64_t method_ms, ByteView method) {
    if (method_ms < time_ms) state.apply(method);
    return method_ms < time_ms;
  });
}

BackupRecorder::BackupRecorder(Parts parts, const SessionObject& committed)
    : parts_(std::move(parts)), tail_began_ms_(parts_.now_ms()) {
  begin_base(committed);
  span_.from_ms = base_time_ms_;
  // The base includes the earlier actions.
  if (parts_.has_actions) action_cursor_.read(committed.inner(), 0);
}

void BackupRecorder::on_decide(std::uint64_t position, ByteView method) {
  if (position_.methods != 0 && position != position_.methods + 1)
    end("the replica has skipped log entries");
  if (!ended_because_.empty()) return;
  position_.methods = position;
  has_new_methods_ = true;
  if (const std::optional<HandoverMethod> step = decode_handover_method(method))
    may_have_moved_ = may_have_moved_ || step->step == HandoverStep::Release;
  const std::uint64_t time_ms = time_of(method);
  Writer out{tail_};
  out.varint(time_ms);
  out.bytes(method);
  // A tail that ends in a method without a timestamp may cause a gap.
  if (tail_.size() >= (undated_offset_ ? 2 * tail_size : tail_size)) store_tail();
}

std::uint64_t BackupRecorder::time_of(ByteView method) {
  const std::uint64_t now_ms = parts_.now_ms();
  const std::optional<ByteView> inner = inner_method(method);
  const std::uint64_t stamp = parts_.has_timestamps && inner ? Reader{*inner}.varint() : 0;
  const std::uint64_t stamp_ms = std::min(stamp & (stamp_valkey_bit - 1), now_ms);
  if (stamp_ms > 0 && (stamp & stamp_provisional_bit) == 0) {
    date_before(stamp_ms);
    // Whatever was acknowledged before a command was stamped precedes that command in the log.
    if (!may_have_moved_) on_complete_at(stamp_ms);
    return stamp_ms;
  }
  if (!inner && is_bookkeeping_method(method)) return 0;
  if (now_ms > span_.to_ms + lag_max_ms) {
    // The method may have committed at any time since, so those times cannot be restored.
    if (!span_.is_empty() && span_.to_ms > stored_to_ms_) store_tail();
    span_.from_ms = now_ms + 1;
  }
  if (parts_.has_timestamps) {
    undated_ms_ = now_ms;
    if (!undated_offset_) undated_offset_ = tail_.size();
  }
  return now_ms;
}

/// A replica that lags dates a method after the acknowledgement of the commands that follow it, and
/// a restore to a time in between would stop before them.
void BackupRecorder::date_before(std::uint64_t stamp_ms) {
  const std::uint64_t earliest_ms = std::max(stamp_ms, span_.to_ms);
  if (stored_undated_ms_ > earliest_ms)
    span_.from_ms = std::max(span_.from_ms, stored_undated_ms_ + 1);
  if (undated_offset_ && undated_ms_ > earliest_ms) {
    const Bytes undated = to_bytes(ByteView{tail_}.subspan(*undated_offset_));
    tail_.resize(*undated_offset_);
    Writer out{tail_};
    for (Reader in{undated}; in.remaining() > 0;) {
      out.varint(std::min(in.varint(), earliest_ms));
      out.bytes(in.bytes());
    }
  }
  undated_offset_.reset();
  stored_undated_ms_ = 0;
}

void BackupRecorder::on_complete_at(std::uint64_t time_ms) {
  span_.to_ms = std::max(span_.to_ms, time_ms);
}

void BackupRecorder::poll(const SessionObject& committed, const BackupSettings& settings) {
  const std::uint64_t now_ms = parts_.now_ms();
  if (now_ms + lag_max_ms < std::max(tail_began_ms_, span_.to_ms)) end("the clock has gone back");
  if (!ended_because_.empty()) return;
  may_have_moved_ = false;
  collect_actions(committed);
  const auto has_passed = [&](Duration period, std::uint64_t since_ms) {
    return now_ms >= since_ms + static_cast<std::uint64_t>(period / 1ms);
  };
  const bool has_long_tails =
      bytes_since_base_ > std::max(tails_per_base_min, tails_per_base_factor * base_bytes_);
  const bool needs_base = base_ == nullptr && number_ > base_number_ &&
                          (has_long_tails || has_passed(settings.base_every, base_time_ms_));
  // The first base can be restored only with a tail, so that one does not wait.
  const bool is_first = stored_to_ms_ == 0 && !span_.is_empty();
  if (needs_base || is_first || has_passed(settings.interval, tail_began_ms_)) store_tail();
  if (needs_base) begin_base(committed);
}

void BackupRecorder::collect_actions(const SessionObject& committed) {
  lists_actions_ = committed.settings().version() >= cluster_version_audit;
  if (!parts_.has_actions || !std::exchange(has_new_methods_, false)) return;
  // A base may be valid only from the next millisecond on.
  std::vector<AdminAction> actions = action_cursor_.read(committed.inner(), parts_.now_ms() + 1);
  if (!lists_actions_) return;
  actions_.omitted += action_cursor_.missed();
  for (AdminAction& action : actions) list(std::move(action));
}

void BackupRecorder::list(AdminAction action) {
  constexpr std::size_t fixed_fields_size = 32;
  actions_bytes_ +=
      fixed_fields_size + action.user.size() + action.address.size() + action.text.size();
  if (actions_bytes_ > ListedActions::bytes_max && !action.follows_tail) {
    ++actions_.omitted;
  } else {
    actions_.listed.push_back(std::move(action));
  }
}

void BackupRecorder::end_tail_before(AdminAction action) {
  if (!lists_actions_) return;
  action.time_ms = parts_.now_ms();
  action.follows_tail = true;
  list(std::move(action));
  store_tail();
}

void BackupRecorder::begin_base(const SessionObject& committed) {
  base_ = committed.reporting_to({});
  base_cursor_.clear();
  base_number_ = number_;
  base_usable_ms_ = base_time_ms_ = parts_.now_ms() + 1;
  base_position_ = position_;
  base_bytes_ = bytes_since_base_ = 0;
}

void BackupRecorder::postpone_base() {
  PARLEY_ASSERT(is_writing_base() && base_bytes_ == 0);
  base_usable_ms_ = std::max(base_usable_ms_, parts_.now_ms() + 1);
}

void BackupRecorder::write_base_part() {
  BackupChunk chunk{true, base_number_, {base_usable_ms_, base_usable_ms_}};
  chunk.position = base_position_;
  chunk.cut_ms = base_time_ms_ - 1;
  chunk.is_last = !base_->snapshot_part(base_cursor_, backup_base_part_size, chunk.bytes);
  base_bytes_ += chunk.bytes.size();
  if (chunk.is_last) {
    base_.reset();
  } else {
    base_->discard_before(base_cursor_);
  }
  store(std::move(chunk));
}

void BackupRecorder::store_tail() {
  const bool covers_more = !span_.is_empty() && span_.to_ms > stored_to_ms_;
  if (tail_.empty() && !covers_more && actions_.empty()) return;
  if (covers_more) stored_to_ms_ = span_.to_ms;
  tail_began_ms_ = parts_.now_ms();
  bytes_since_base_ += tail_.size();
  if (std::exchange(undated_offset_, {})) stored_undated_ms_ = undated_ms_;
  actions_bytes_ = 0;
  store({false, number_++, span_, std::exchange(tail_, {}), true, position_, tail_began_ms_,
         std::exchange(actions_, {})});
}

void BackupRecorder::store(BackupChunk chunk) {
  if (ended_because_.empty() && !parts_.store(std::move(chunk))) {
    ended_because_ = "its disk or bucket does not keep up";
  }
}

void BackupRecorder::end(std::string_view reason) {
  store_tail();
  if (ended_because_.empty()) ended_because_ = reason;
  base_.reset();
}

}  // namespace parley
