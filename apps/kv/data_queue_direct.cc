// SPDX-License-Identifier: Apache-2.0
//
// DataQueue: reads that run on the node's replica, without a call.
#include <algorithm>

#include "apps/kv/data_queue.h"
#include "apps/kv/read_permit.h"

namespace parley::resp {
namespace {

/// After this much work, the rest of a pipeline lets the other connections go first.
constexpr std::uint64_t steps_per_permit_max = std::uint64_t{1} << 20;

}  // namespace

bool DataQueue::can_read_directly() const {
  // Reads that share a batch with a write cost no further round trip.
  return !needs_call_ && entries_.back().end <= joined_bytes_max &&
         std::ranges::all_of(entries_, [](const Entry& entry) {
           return entry.info != nullptr && entry.info->reads && !entry.alone;
         });
}

Ask DataQueue::take_for_direct_read() {
  asked_ = entries_.size();
  reads_ = true;
  reply_bytes_ = 0;
  return {.port = port_call, .value = {}, .is_direct_read = true};
}

WordViews DataQueue::lone_read(std::span<std::string_view> room) const {
  if (asked_ != 1) return {};
  room = room.first(std::min<std::size_t>(room.size(), entries_.front().words_count));
  Reader in{encoded_};
  in.text();  // Its number of words.
  for (std::string_view& word : room) word = in.text();
  return room;
}

/// Puts the words of some commands from that position on into the permit.
void DataQueue::decode_commands(std::size_t first, ReadPermit& permit) const {
  const std::span<const Entry> entries = std::span{entries_}.subspan(
      first, std::min(asked_ - first, direct::DirectReader::prefetched_commands_max));
  std::size_t words_count = 0;
  for (const Entry& entry : entries) words_count += entry.words_count;
  if (permit.words.size() < words_count) permit.words.resize(words_count);
  permit.commands.clear();
  std::span<std::string_view> unused{permit.words};
  Reader in{ByteView{encoded_}.subspan(first == 0 ? 0 : entries_[first - 1].end)};
  for (const Entry& entry : entries) {
    in.text();  // Its number of words.
    const std::span<std::string_view> words = unused.first(entry.words_count);
    for (std::string_view& word : words) word = in.text();
    permit.commands.emplace_back(words);
    unused = unused.subspan(words.size());
  }
  if (entries.size() > 1) permit.replica.reader->prefetch(permit.commands);
}

std::size_t DataQueue::read_directly(ReadPermit& permit, std::size_t room, SessionHost& host,
                                     std::string& out, Protocol protocol) {
  const WatchedCall call{permit.replica.watch, PluginEvent::Apply, encoded_};
  direct::ReadTerms terms{.stamp_ms = permit.replica.stamp_ms,
                          .format = {protocol == Protocol::Resp3, facts_.like_valkey},
                          .writes = direct::Writes::DryRun};
  const std::size_t start = out.size();
  const std::uint64_t steps_end = permit.steps + steps_per_permit_max;
  for (std::size_t i = 0; i < asked_; ++i) {
    const std::size_t before = out.size();
    const std::size_t written = before - start;
    if (i > 0 && (written >= std::min(room, batch_reply_bytes) || permit.steps >= steps_end))
      return i;
    const std::size_t place = i % direct::DirectReader::prefetched_commands_max;
    if (place == 0) decode_commands(i, permit);
    terms.seed = permit.reads;
    terms.reply_size_max = room - written;
    const direct::ReadResult result =
        permit.replica.reader->read_directly(permit.commands[place], terms, out);
    permit.steps += result.steps;
    if (result.outcome != direct::ReadOutcome::Answered) {
      // A reply may fit once the client has read the earlier ones.
      needs_call_ = i == 0 || result.outcome != direct::ReadOutcome::TooLarge;
      return i;
    }
    ++permit.reads;
    if (out[before] == '-') count_error_reply(std::string_view{out}.substr(before + 1), host);
    end_reply(i, before, host, out);
  }
  return asked_;
}

void DataQueue::end_direct_read(std::size_t count, SessionHost& host, Duration took) {
  const Duration share = took / static_cast<std::int64_t>(count);
  for (const Entry& entry : std::span{entries_}.first(count)) totals_of(entry, host)->add(share);
  drop(count);
}

}  // namespace parley::resp
