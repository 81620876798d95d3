// SPDX-License-Identifier: Apache-2.0
//
// The limits on what the clients of one port may have buffered, and their metrics.
#pragma once

#include <string>

#include "apps/host/os/metrics.h"
#include "apps/host/redis/buffer_budget.h"
#include "apps/kv/request_parser.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/deployment.h"

namespace parley::resp {

struct BufferLimits {
  std::size_t pipeline = 0;  ///< Requests of one client that wait until it reads replies.
  std::size_t requests = 0;  ///< Unanswered requests of all clients.
  std::size_t replies = 0;   ///< Unread and expected replies of all clients.
};

/// The configured limits; those that are 0 are derived from `memory_limit`.
BufferLimits buffer_limits(const RespSettings& settings, std::uint64_t memory_limit);

/// The sizes of a request that `bulk_max` allows, as far as a node with that memory can bear them.
RequestLimits request_limits(const RespSettings& settings, std::uint64_t memory_limit);

/// Why a client is disconnected.
enum class Overflow : std::uint8_t { Pipeline, Requests, Replies, Subscriber };

class ClientBuffers {
 public:
  /// `node` is the name for the log.
  ClientBuffers(EventLoop& loop, std::string node, const BufferLimits& limits,
                Duration request_timeout);

  void set_limits(const BufferLimits& limits, Duration request_timeout);

  std::size_t pipeline_max() const { return pipeline_max_; }
  BufferBudget& requests() { return requests_; }
  BufferBudget& replies() { return replies_; }
  /// Paces large replies. Hundreds of them at once would fit in memory, but would keep the event
  /// loop and the links from carrying heartbeats.
  BufferBudget& transfers() { return transfers_; }
  /// Counts and logs the disconnection of a client. Returns the explanation for that client.
  std::string report(Overflow overflow, const std::string& peer);
  void add_metrics(MetricsText& out) const;

 private:
  std::string explain(Overflow overflow) const;

  std::string node_;
  std::size_t pipeline_max_;
  BufferBudget requests_;
  BufferBudget replies_;
  BufferBudget transfers_;
  std::uint64_t overflows_[4] = {};
};

}  // namespace parley::resp
