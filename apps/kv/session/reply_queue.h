// SPDX-License-Identifier: Apache-2.0
//
// The bytes that one connection sends to its client, in the order of the commands. This class knows
// the protocol's version and the mode of CLIENT REPLY, and whether the connection ends after its
// output. An error that reports an outage also stops the pipeline (pipeline_guard.h). Pure.
#pragma once

#include "apps/kv/data_queue.h"
#include "apps/kv/pipeline_guard.h"
#include "apps/kv/session/command_recorder.h"

namespace parley::resp {

/// The requests that a connection has received and not answered yet.
struct UnansweredRequests {
  const RequestParser& parser;
  DataQueue& data;  ///< A reply waits there behind the replies to earlier commands.
};

class ReplyQueue {
 public:
  /// Replies that wait for the client; while there are more, nothing is begun.
  static constexpr std::size_t output_max = std::size_t{1} << 20;

  /// The arguments outlive it.
  ReplyQueue(const PortFacts& facts, SessionHost& host, std::uint64_t client,
             UnansweredRequests unanswered, CommandRecorder& recorder)
      : facts_(facts), host_(host), client_(client), unanswered_(unanswered), recorder_(recorder) {}

  /// Adds the reply to the running command, unless the client wants none.
  void add(const CommandReply& reply);
  /// Counts the error and adds it.
  void refuse(ErrorKind kind, std::string text);
  /// The running command has had its reply.
  void end_command() {
    recorder_.end();
    forget_skip();
  }
  /// Advances CLIENT REPLY SKIP by one command.
  void forget_skip() {
    if (mode_ == Mode::Skip) mode_ = Mode::On;
    if (mode_ == Mode::SkipNext) mode_ = Mode::Skip;
  }

  /// For bytes that are encoded already, and for taking them away.
  std::string& output() { return output_; }
  std::size_t bytes() const { return output_.size(); }
  bool is_full() const { return output_.size() >= output_max; }

  /// Whether the client wants the reply to the running command.
  bool are_wanted() const { return mode_ == Mode::On; }
  /// Runs CLIENT REPLY.
  void choose_mode(const Words& words);
  Protocol protocol() const { return protocol_; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }
  /// Applies RESET.
  void reset();

  /// The connection ends once the output has been sent, and runs no further command.
  bool is_closing() const { return is_closing_; }
  void close_after_output() { is_closing_ = true; }

  /// Takes a failure for lack of a quorum. `holds_command`: a parsed command waits behind the
  /// DataQueue. Returns whether the connection is closed in place of the error reply.
  bool stop_pipeline(bool holds_command);
  bool is_pipeline_stopped() const { return pipeline_.refuses_calls(); }
  /// Every complete command has been answered. This may close a pipeline that was stopped.
  void end_pipeline() {
    if (pipeline_.on_drained(unanswered_.parser.held() > 0)) is_closing_ = true;
  }
  /// Applies CLIENT ON-OUTAGE.
  void choose_closing_on_outage(bool closes) { pipeline_.choose_closing(closes); }

 private:
  enum class Mode : std::uint8_t { On, Off, SkipNext, Skip };

  const PortFacts& facts_;
  SessionHost& host_;
  std::uint64_t client_;
  UnansweredRequests unanswered_;
  CommandRecorder& recorder_;
  std::string output_;
  PipelineGuard pipeline_;
  Protocol protocol_ = Protocol::Resp2;
  Mode mode_ = Mode::On;
  bool is_closing_ = false;
};

}  // namespace parley::resp
