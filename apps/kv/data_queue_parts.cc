// SPDX-License-Identifier: Apache-2.0
//
// DataQueue: a pipeline under a backend that is partitioned by key.
#include <algorithm>
#include <utility>

#include "apps/kv/client_workarounds.h"
#include "apps/kv/data_queue.h"

namespace parley::resp {
namespace {

std::optional<ByteView> next_part_result(Reader& results) {
  const ByteView result = results.bytes();
  return result.empty() ? std::nullopt : std::optional{result};
}

}  // namespace

ByteView DataQueue::encoding_of(std::size_t position) const {
  return ByteView{encoded_}
      .first(entries_[position].end)
      .subspan(position == 0 ? 0 : entries_[position - 1].end);
}

Bytes DataQueue::method_of(std::span<const std::size_t> positions) const {
  const bool is_batch = positions.size() > 1;
  std::size_t words_count = is_batch ? positions.size() : 0;
  for (const std::size_t position : positions) words_count += entries_[position].words_count;
  Bytes method = encode_method_start(unstamped, words_count, is_batch);
  for (const std::size_t position : positions) {
    Reader command{encoding_of(position)};
    if (!is_batch) command.text();  // Its number of words.
    Writer{method}.raw(command.rest());
  }
  return method;
}

Ask DataQueue::take_by_partition() {
  std::map<std::string, std::size_t> part_of;
  Ask ask{port_call, encode_call_of_parts(false, facts_.request_timeout, {}, {})};
  ReplyEstimate replies;
  for (std::size_t i = 0; i < entries_.size() && entries_[i].end <= joined_bytes_max; ++i) {
    if (early_.contains(dropped_ + i)) continue;
    const auto partition =
        entries_[i].alone ? std::nullopt : facts_.object.partition(method_of({&i, 1}));
    if (!partition) break;
    const auto [named, is_new] = part_of.emplace(text_of(*partition), parts_.size());
    if (!is_new && !facts_.commands.has_batch()) break;
    if (is_new && i > 0 && facts_.ordered_pipelines) break;
    if (is_new) parts_.emplace_back();
    parts_[named->second].positions.push_back(i);
    replies.add(entries_[i].replies);
  }
  reply_bytes_ = replies.separate_bytes();
  ask.scalar_replies = replies.is_scalar();
  if (parts_.empty()) {
    entries_.front().alone = true;
    return take();
  }
  for (Part& part : parts_) {
    const Bytes method = method_of(part.positions);
    part.reads = facts_.object.reads_only(method);
    ask.parts.push_back(encode_call_of_parts(part.reads, facts_.request_timeout, {}, method));
  }
  if (facts_.ordered_pipelines) ask.expected_partitions = take_expected_partitions();
  return ask;
}

/// Names the partitions of all queued commands, once those of the last hint have been asked for.
Bytes DataQueue::take_expected_partitions() {
  Bytes names;
  if (dropped_ < expected_) return names;
  expected_ = dropped_ + entries_.size();
  for (std::size_t i = 1; i < entries_.size() && entries_[i].end <= joined_bytes_max; ++i) {
    if (const auto name = facts_.replicated.partition(plain_method(method_of({&i, 1}))))
      Writer{names}.bytes(*name);
  }
  return names;
}

bool DataQueue::has_failed_part(std::optional<ByteView> result) const {
  if (parts_.empty()) return false;
  Reader results{value_if(CallResultKind::Ok, result).value_or(ByteView{})};
  return std::ranges::any_of(
      parts_, [&](const Part&) { return is_cluster_failure(next_part_result(results)); });
}

void DataQueue::answer_parts(std::optional<ByteView> result, SessionHost& host, Protocol protocol,
                             Duration took) {
  const std::optional<ByteView> all = value_if(CallResultKind::Ok, result);
  Reader results{all.value_or(ByteView{})};
  for (const Part& part : parts_) {
    answer_part(part, all ? next_part_result(results) : result, host, protocol);
    const Duration share = took / std::ssize(parts_) / std::ssize(part.positions);
    for (const std::size_t position : part.positions) {
      const CommandInfo* const info = entries_[position].info;
      if (all && info != nullptr && early_.contains(dropped_ + position))
        host.statistics.add(false, info->index, share);
    }
  }
  parts_.clear();
}

/// Commands that get no reply here were not begun, and are asked for again.
void DataQueue::answer_part(const Part& part, std::optional<ByteView> result, SessionHost& host,
                            Protocol protocol) {
  const std::size_t asked = part.positions.size();
  if (exceeds_reply_limit(result) ||
      (asked > 1 && value_if(CallResultKind::NotSupported, result))) {
    entries_[part.positions.front()].alone = true;
    return;
  }
  if (const std::optional<ByteView> value = value_if(CallResultKind::Ok, result)) {
    Reader replies{*value};
    const std::size_t count = asked == 1 ? 1 : enter_encoded_array(replies).value_or(0);
    for (std::size_t i = 0; i < std::min(count, asked); ++i) {
      std::string reply;
      append_counted(reply, replies, host, protocol);
      keep_early(part.positions[i], std::move(reply));
    }
    if (count > 0) return;
  }
  const CommandReply error =
      reply_of(facts_, result ? decode_result(*result) : std::nullopt, part.reads, host);
  for (const std::size_t position : part.positions) {
    std::string reply;
    append_reply(reply, adapt_cluster_error(words_asked(position), error), protocol);
    keep_early(position, std::move(reply));
  }
}

void DataQueue::keep_early(std::size_t position, std::string reply) {
  if (entries_[position].silent) reply.clear();
  early_bytes_ += reply.size();
  early_.emplace(dropped_ + position, std::move(reply));
}

void DataQueue::release_early(std::string& out) {
  std::size_t count = 0;
  for (; !early_.empty() && early_.begin()->first == dropped_ + count; ++count) {
    out += early_.begin()->second;
    out += own_replies_after(count);
    early_bytes_ -= early_.begin()->second.size();
    early_.erase(early_.begin());
  }
  if (count > 0) drop(count);
}

}  // namespace parley::resp
