// SPDX-License-Identifier: Apache-2.0
//
// Keeps the commands of a pipeline that take effect a prefix of those sent. Redis never fails a
// command for lack of a quorum, so clients do not expect the next one to run without it.
//
// After such a failure, the session refuses every call of the commands that it has received. More
// of the same pipeline may be on its way, and cannot be told from what the client sends after it
// has read the error. The session is therefore closed if its client was still sending.
//
// With `on_outage = "close"` it is always closed, and the failed command gets no reply. Pure.
#pragma once

#include <optional>
#include <utility>

#include "core/base/duration.h"

namespace parley::resp {

class PipelineGuard {
 public:
  static constexpr const char* reason = "an earlier command of this pipeline failed";

  /// The client at the moment of the failure.
  struct Client {
    bool pipelines;  ///< It has more than one unanswered command.
    bool has_unread_requests;
    bool reads_replies;
    Duration idle_time;
  };

  bool refuses_calls() const { return refuses_; }

  /// Overrides the port's setting for this connection. nullopt: the port's applies again.
  void choose_closing(std::optional<bool> closes) { closes_on_outage_ = closes; }
  bool closes_on_outage(bool by_default) const { return closes_on_outage_.value_or(by_default); }

  void on_failure(const Client& client, Duration request_timeout) {
    refuses_ = true;
    closes_ = client.has_unread_requests || !client.reads_replies ||
              (client.pipelines && client.idle_time < request_timeout / 4);
  }

  /// Every complete command has been answered. Returns whether the session must be closed.
  bool on_drained(bool has_partial_command) {
    return std::exchange(refuses_, false) && (closes_ || has_partial_command);
  }

 private:
  bool refuses_ = false;
  bool closes_ = false;
  std::optional<bool> closes_on_outage_;
};

}  // namespace parley::resp
