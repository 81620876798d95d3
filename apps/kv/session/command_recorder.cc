// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/command_recorder.h"

#include <utility>

namespace parley::resp {
namespace {

std::uint64_t unix_seconds_of(SessionHost& host) {
  return (host.wall_clock_ms() & ~stamp_provisional_bit) / 1'000;
}

}  // namespace

void CommandRecorder::begin(const ParsedCommand& command, bool is_queued) {
  const bool own = command.own != nullptr;
  running_ = Running{.index = own ? command.own_index() : command.info->index,
                     .words = is_queued ? Words{} : SlowLog::excerpt_of(command.words),
                     .own = own};
  restart_clock();
}

void CommandRecorder::end() {
  if (!running_) return;
  const Duration took = elapsed();
  host_.statistics.add(running_->own, running_->index, took);
  if (running_->has_failed) ++host_.statistics.of(running_->own, running_->index).failed;
  SlowLog& large = host_.command_log.large_replies;
  if (!running_->words.empty() && large.takes(running_->reply_bytes))
    add_to(large, running_->words, running_->reply_bytes);
  if (!running_->words.empty() && is_slow(took)) log_slow(std::move(running_->words), took);
  running_.reset();
}

void CommandRecorder::count_subcommand(const Words& words) {
  if (running_ && !running_->has_failed)
    host_.statistics.subcommands[lower_case(words[0] + '|' + words[1])].add(elapsed());
}

void CommandRecorder::log_batch(const DataQueue& data, Duration took, std::size_t reply_bytes) {
  if (is_slow(took)) log_slow(SlowLog::excerpt_of(data.views_asked(0)), took);
  const auto size = static_cast<std::int64_t>(reply_bytes);
  if (SlowLog& large = host_.command_log.large_replies; size > 0 && large.takes(size))
    add_to(large, SlowLog::excerpt_of(data.views_asked(0)), size);
}

void CommandRecorder::log_if_large(WordViews request) {
  std::int64_t bytes = 0;
  for (const std::string_view word : request) bytes += std::ssize(word);
  SlowLog& log = host_.command_log.large_requests;
  if (log.takes(bytes)) add_to(log, SlowLog::excerpt_of(request), bytes);
}

void CommandRecorder::show_to_monitors(std::span<const std::string> words) {
  if (!host_.monitor.empty() && !host_.monitor.has(client_.id()))
    host_.monitor.show(host_, client_.database(), client_.address(), words);
}

void CommandRecorder::log_slow(Words excerpt, Duration took) {
  if (host_.latency.is_slow(took)) host_.latency.add(unix_seconds_of(host_), took);
  if (host_.slow_log.is_slow(took)) add_to(host_.slow_log, std::move(excerpt), took / 1us);
}

void CommandRecorder::add_to(SlowLog& log, Words excerpt, std::int64_t amount) {
  log.add({.unix_seconds = unix_seconds_of(host_),
           .amount = amount,
           .address = client_.address(),
           .name = client_.name(),
           .words = std::move(excerpt)});
}

}  // namespace parley::resp
