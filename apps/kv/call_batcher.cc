// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/call_batcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "apps/kv/reply_encoder.h"
#include "apps/service/data_commands.h"

namespace parley::resp {
namespace {

/// The commands of a call as a batch holds them.
class BatchedCommands {
 public:
  explicit BatchedCommands(const Ask& ask) {
    Reader method{parts_of_call(ask.value).method};
    method.varint();
    words_count_ = static_cast<std::size_t>(method.varint());
    if (ask.batchable == 1) {
      count_word_ = std::to_string(words_count_++);
    } else {
      method.text();
      --words_count_;
    }
    words_ = method.rest();
  }

  std::size_t words_count() const { return words_count_; }
  std::size_t size() const {
    return (count_word_.empty() ? 0 : 1 + count_word_.size()) + words_.size();
  }
  void append_to(Bytes& out) const {
    if (!count_word_.empty()) Writer{out}.text(count_word_);
    Writer{out}.raw(words_);
  }

 private:
  std::string count_word_;  ///< Empty if the call is a batch already.
  ByteView words_;
  std::size_t words_count_;
};

/// The result that a call of its own would have had: one reply, or an array of `count`.
void encode_part(Bytes& out, ByteView replies, std::size_t count, bool is_array) {
  Bytes head;
  if (is_array) {
    head = encode_command_reply({CommandReply::Array{}});
    head.pop_back();
    Writer{head}.varint(count);
  }
  out.clear();
  Writer writer{out};
  writer.u8(static_cast<std::uint8_t>(CallResultKind::Ok));
  writer.varint(head.size() + replies.size());
  writer.raw(head);
  writer.raw(replies);
}

}  // namespace

void CallBatcher::add(std::weak_ptr<Caller> caller, Ask ask) {
  const Duration now = host_.now();
  const Duration deadline = now + parts_of_call(ask.value).timeout;
  Lane& lane = ask.reads                                 ? reads_
               : ask.value.size() > small_write_size_max ? large_writes_
                                                         : writes_;
  if (&lane == &writes_) pacer_.on_write(now);
  lane.waiting.push_back({std::move(caller), std::move(ask), now, deadline});
  flush_soon();
}

void CallBatcher::flush_soon() {
  if (std::exchange(flushing_soon_, true)) return;
  host_.post([this] {
    host_.before_flush();
    flushing_soon_ = false;
    flush_due();
  });
}

void CallBatcher::flush() {
  flush_due();
  if (!writes_.waiting.empty()) flush(writes_, host_.now());
}

bool CallBatcher::holds_writes(Duration now) {
  const Duration delay = pacer_.remaining(writes_.calls > 0, now);
  if (delay == Duration{} || writes_.waiting.empty()) return false;
  std::size_t commands = 0;
  std::size_t bytes = 0;
  for (const Member& member : writes_.waiting) {
    commands += member.ask.batchable;
    bytes += member.ask.value.size();
    // A full batch gains nothing by waiting, and a write must keep most of its time.
    const bool is_urgent = 4 * (now + delay - member.since) > member.deadline - member.since;
    if (commands >= commands_max || bytes >= bytes_max || is_urgent) return false;
  }
  host_.wake_after(delay);
  return true;
}

void CallBatcher::flush_due() {
  if (reads_.waiting.empty() && writes_.waiting.empty() && large_writes_.waiting.empty()) return;
  const Duration now = host_.now();
  // Reads come first, so that they do not wait for the sync of these writes.
  flush(reads_, now);
  if (!holds_writes(now)) flush(writes_, now);
  flush(large_writes_, now);
}

/// Moves the member's deadline, or refuses the member.
bool CallBatcher::keeps_waiting(const Lane& lane, Member& member, Duration now) {
  bool has_left = false;
  if (lane.succeeded_at > member.since) {
    const Duration timeout = parts_of_call(member.ask.value).timeout;
    member.deadline = lane.succeeded_at + timeout;
    has_left = now - member.since > timeout && !is_connected(member.caller);
  }
  if (!has_left && member.deadline + call_timeout_min >= now) return true;
  host_.post([caller = std::move(member.caller), has_left] {
    if (const auto self = caller.lock())
      self->refuse(has_left ? AdmissionQueue::overloaded : "no quorum");
  });
  return false;
}

void CallBatcher::flush(Lane& lane, Duration now) {
  if (lane.waiting.empty()) return;
  const std::size_t size_max =
      &lane == &reads_ ? bytes_max : std::min(bytes_max, host_.write_batch_bytes_max());
  std::shared_ptr<Batch> batch;
  std::size_t commands = 0;
  std::size_t bytes = 0;
  std::size_t reply_bytes = 0;
  std::size_t left = lane.waiting.size();
  for (; left > 0 && lane.calls < calls_max; --left) {
    Member member = std::move(lane.waiting.front());
    lane.waiting.pop_front();
    const Ask& ask = member.ask;
    if (!keeps_waiting(lane, member, now)) continue;
    // A batch ends with its earliest deadline, which must not cut the others' time short.
    // What is left of a batch with large replies probably has more, so new commands do not join it.
    if (batch != nullptr &&
        (commands + ask.batchable > commands_max || bytes + ask.value.size() > size_max ||
         ask.followed_large != batch->members.front().ask.followed_large ||
         reply_bytes + ask.likely_reply_bytes > batch_reply_bytes ||
         std::chrono::abs(member.deadline - batch->deadline) > (member.deadline - now) / 16)) {
      send(std::exchange(batch, nullptr), now);
    }
    const bool joins_unbounded = batch != nullptr && batch->unbounded;
    if (!ask.scalar_replies && !joins_unbounded && lane.unbounded_calls >= unbounded_calls_max) {
      lane.waiting.push_back(std::move(member));
      continue;
    }
    if (batch == nullptr) {
      batch = std::make_shared<Batch>(Batch{.lane = &lane});
      batch->members.reserve(std::min(left, commands_max));
      commands = bytes = reply_bytes = 0;
    }
    commands += ask.batchable;
    bytes += ask.value.size();
    reply_bytes += ask.likely_reply_bytes;
    if (!ask.scalar_replies && !std::exchange(batch->unbounded, true)) ++lane.unbounded_calls;
    batch->reply_limit = std::max(batch->reply_limit, ask.reply_limit);
    batch->deadline = std::min(batch->deadline, member.deadline);
    batch->members.push_back(std::move(member));
  }
  if (batch != nullptr) send(batch, now);
  // The commands that were passed over stay ahead of those that were not reached.
  std::ranges::rotate(lane.waiting, lane.waiting.begin() + static_cast<std::ptrdiff_t>(left));
}

void CallBatcher::send(const std::shared_ptr<Batch>& batch, Duration now) {
  const std::vector<Member>& members = batch->members;
  const Duration timeout = std::max<Duration>(batch->deadline - now, call_timeout_min);
  const bool reads = members.front().ask.reads;
  Bytes call;
  if (members.size() > 1) {
    std::size_t size = 0;
    std::size_t words_count = 0;
    std::vector<BatchedCommands> parts;
    parts.reserve(members.size());
    for (const Member& member : members) {
      size += parts.emplace_back(member.ask).size();
      words_count += parts.back().words_count();
    }
    call = begin_call(reads, timeout, encode_method_start(unstamped, words_count, true), size);
    for (const BatchedCommands& part : parts) part.append_to(call);
  } else {
    call =
        encode_call_of_parts(reads, timeout, {}, parts_of_call(members.front().ask.value).method);
  }
  ++batch->lane->calls;
  batch->sent_at = now;
  if (batch->lane == &writes_) pacer_.on_sent(now);
  const auto is_awaited = [&members] {
    return std::ranges::any_of(members, is_connected, &Member::caller);
  };
  host_.call(std::move(call), batch->reply_limit, is_awaited,
             [this, batch](const ServiceAnswer& result) { on_answer(batch, result.view()); });
}

void CallBatcher::on_answer(const std::shared_ptr<Batch>& batch, std::optional<ByteView> result) {
  const Duration now = host_.now();
  const bool combined = batch->members.size() > 1;
  const std::optional<ByteView> value = value_if(CallResultKind::Ok, result);
  if (batch->lane->calls-- >= calls_max) {
    // The buffers of a connection that was reset no longer count against any budget.
    std::erase_if(batch->lane->waiting, [](const Member& each) { return each.caller.expired(); });
  }
  if (batch->lane == &writes_) pacer_.on_answered(batch->members.size(), now - batch->sent_at, now);
  if (value) batch->lane->succeeded_at = now;
  if (batch->unbounded) --batch->lane->unbounded_calls;
  if (!batch->lane->waiting.empty()) flush_soon();
  if (batch->reply_limit > 0 && exceeds_reply_limit(result)) {
    // Only the first command of a batch causes this.
    batch->members.front().ask.allow_large_reply();
    return distribute(*batch, Reader{{}}, 0, now);
  }
  if (is_deferred(result)) {
    // The service repeats the first call alone. The blocked client's own pop may stand behind many
    // more such calls, so it does not wait for them one at a time.
    batch->members.front().ask.batchable = 0;
    for (Member& member : batch->members) {
      if (++member.ask.deferred_batches > 2) member.ask.batchable = 0;
    }
    return distribute(*batch, Reader{{}}, 0, now);
  }
  if (!combined) return answer(batch->members.front(), result, now);
  if (value_if(CallResultKind::NotSupported, result)) {
    // Nothing was applied, and the cause may be a single client's command.
    for (Member& member : batch->members) member.ask.batchable = 0;
    return distribute(*batch, Reader{{}}, 0, now);
  }
  Reader replies{value.value_or(ByteView{})};
  const std::size_t count = enter_encoded_array(replies).value_or(0);
  if (count > 0) return distribute(*batch, replies, count, now);
  for (const Member& member : batch->members) answer(member, result, now);
}

/// The object ends a batch early when its replies are large, and begins none of the rest.
void CallBatcher::distribute(Batch& batch, Reader replies, std::size_t count, Duration now) {
  std::size_t answered = 0;
  for (std::size_t before = 0; before < count && answered < batch.members.size(); ++answered) {
    before += batch.members[answered].ask.batchable;
  }
  // Those go first, or a pipeline at the front could keep them waiting for ever.
  for (std::size_t i = answered; i < batch.members.size(); ++i) {
    Member& member = batch.members[i];
    member.ask.followed_large = count > 0;
    if (const auto caller = member.caller.lock()) {
      caller->resubmit(std::move(member.ask));
    }
  }
  const ByteView all = Reader{replies}.rest();
  Bytes part;
  for (std::size_t i = 0; i < answered; ++i) {
    const Member& member = batch.members[i];
    const std::size_t own = std::min<std::size_t>(count, member.ask.batchable);
    count -= own;
    const std::size_t start = all.size() - replies.remaining();
    for (std::size_t left = own; left > 0; --left) skip_encoded_reply(replies);
    const ByteView encoded = all.subspan(start, all.size() - replies.remaining() - start);
    encode_part(part, replies.ok() ? encoded : ByteView{}, own, member.ask.batchable > 1);
    answer(member, part, now);
  }
}

void CallBatcher::answer(const Member& member, std::optional<ByteView> result, Duration now) {
  host_.observe_call(now - member.since);
  if (const auto caller = member.caller.lock()) caller->answer(result);
}

}  // namespace parley::resp
