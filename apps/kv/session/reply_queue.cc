// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/reply_queue.h"

#include <utility>

#include "apps/kv/command_words.h"

namespace parley::resp {

void ReplyQueue::add(const CommandReply& reply) {
  if (const std::string_view error = error_in(reply); !error.empty()) {
    host_.statistics.add_error(error);
    recorder_.note_error();
  }
  if (!are_wanted()) return;
  if (!unanswered_.data.empty()) return unanswered_.data.push_own_reply(reply, protocol_);
  const auto before = std::ssize(output_);
  append_reply(output_, reply, protocol_, facts_.like_valkey);
  recorder_.note_reply(std::ssize(output_) - before);
}

void ReplyQueue::refuse(ErrorKind kind, std::string text) {
  host_.count_error(kind);
  const bool is_outage = text.starts_with("CLUSTERDOWN") || kind == ErrorKind::Unknown;
  // The session parses no further command while one is running.
  if (is_outage && stop_pipeline(false)) return;
  add(failure(std::move(text)));
}

void ReplyQueue::choose_mode(const Words& words) {
  const std::string_view mode = words.size() == 3 ? std::string_view{words[2]} : "";
  if (equal_words(mode, "ON")) {
    mode_ = Mode::On;
    add(ok_reply());
  } else if (equal_words(mode, "OFF")) {
    mode_ = Mode::Off;
  } else if (equal_words(mode, "SKIP")) {
    if (mode_ != Mode::Off) mode_ = Mode::SkipNext;
  } else {
    refuse(ErrorKind::Command,
           facts_.like_valkey ? "ERR syntax error" : "ERR CLIENT REPLY: expected ON, OFF or SKIP");
  }
}

void ReplyQueue::reset() {
  pipeline_.choose_closing(std::nullopt);
  protocol_ = Protocol::Resp2;
  mode_ = Mode::On;
}

bool ReplyQueue::stop_pipeline(bool holds_command) {
  if (pipeline_.refuses_calls() || facts_.mutation == ServiceMutation::PipelineContinues)
    return false;
  if (pipeline_.closes_on_outage(facts_.closes_on_outage)) {
    is_closing_ = true;
    return true;
  }
  const DataQueue& data = unanswered_.data;
  const bool pipelines =
      data.has_several() || (holds_command && !data.empty()) || unanswered_.parser.held() > 0;
  pipeline_.on_failure({.pipelines = pipelines,
                        .has_unread_requests = host_.has_unread_requests(client_),
                        .reads_replies = mode_ != Mode::Off,
                        .idle_time = host_.idle_time(client_)},
                       facts_.request_timeout);
  return false;
}

}  // namespace parley::resp
