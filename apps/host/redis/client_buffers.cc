// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/client_buffers.h"

#include <algorithm>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/kv/subscriptions.h"
#include "apps/service/resp_settings.h"

namespace parley::resp {
namespace {

constexpr std::size_t transfers_bytes_max = std::size_t{8} << 20;

}  // namespace

BufferLimits buffer_limits(const RespSettings& settings, std::uint64_t memory_limit) {
  constexpr std::uint64_t mebibyte = 1 << 20;
  const std::size_t share = std::clamp(memory_limit / 8, 16 * mebibyte, 1024 * mebibyte);
  const std::size_t pipeline = settings.pipeline_bytes_max > 0
                                   ? settings.pipeline_bytes_max
                                   : std::min<std::size_t>(share, 256 * mebibyte);
  // The margin lets other clients send while one is at its limit.
  return {.pipeline = pipeline,
          .requests = std::max<std::size_t>(share, pipeline + 8 * mebibyte),
          .replies = settings.replies_bytes_max > 0 ? settings.replies_bytes_max : share};
}

/// A node holds about four copies of a request while it is replicated.
RequestLimits request_limits(const RespSettings& settings, std::uint64_t memory_limit) {
  constexpr std::size_t mebibyte = 1 << 20;
  const std::size_t bearable = std::max<std::size_t>(memory_limit / 16, 4 * mebibyte);
  const std::size_t bulk_max = std::min(settings.bulk_bytes_max, bearable);
  return {.bulk_max = bulk_max, .request_max = bulk_max + std::max(bulk_max, mebibyte)};
}

ClientBuffers::ClientBuffers(EventLoop& loop, std::string node, const BufferLimits& limits,
                             Duration request_timeout)
    : node_(std::move(node)),
      pipeline_max_(limits.pipeline),
      requests_(loop, BufferKind::Requests, limits.requests, {}),
      replies_(loop, BufferKind::Replies, limits.replies, request_timeout),
      transfers_(loop, BufferKind::Transfers, transfers_bytes_max, request_timeout) {}

void ClientBuffers::set_limits(const BufferLimits& limits, Duration request_timeout) {
  pipeline_max_ = limits.pipeline;
  requests_.set_limits(limits.requests, {});
  replies_.set_limits(limits.replies, request_timeout);
  transfers_.set_limits(transfers_bytes_max, request_timeout);
}

std::string ClientBuffers::explain(Overflow overflow) const {
  if (overflow == Overflow::Pipeline) {
    return "pipeline too long: more than " + std::to_string(pipeline_max_) +
           " bytes of requests were sent without reading replies ([resp] pipeline_max)";
  }
  if (overflow == Overflow::Requests) {
    return "request buffers are full: all clients together may have " +
           std::to_string(requests_.bytes_max()) + " bytes of unanswered requests";
  }
  if (overflow == Overflow::Subscriber) {
    return "the subscriber has more than " + std::to_string(subscriber_bytes_max) +
           " bytes of unread messages";
  }
  return "reply buffers are full: all clients together may have " +
         std::to_string(replies_.bytes_max()) + " bytes of unread replies ([resp] replies_max)";
}

std::string ClientBuffers::report(Overflow overflow, const std::string& peer) {
  const std::uint64_t count = ++overflows_[static_cast<std::size_t>(overflow)];
  std::string why = explain(overflow);
  if (worth_saying(count)) {
    log_warning(node_, "disconnecting the client at " + peer + ": " + why + " (" +
                           std::to_string(count) + " so far)");
  }
  return why;
}

void ClientBuffers::add_metrics(MetricsText& out) const {
  const std::pair<const char*, const BufferBudget*> budgets[] = {{"requests", &requests_},
                                                                 {"replies", &replies_}};
  for (const auto& [kind, budget] : budgets) {
    out.gauge("parley_resp_buffer_bytes", "Memory held or reserved for all clients.",
              {{"kind", kind}}, static_cast<double>(budget->used()));
  }
  for (const auto& [kind, budget] : budgets) {
    out.gauge("parley_resp_buffer_limit_bytes", "The limit of parley_resp_buffer_bytes.",
              {{"kind", kind}}, static_cast<double>(budget->bytes_max()));
  }
  const char* const limits[] = {"pipeline", "requests", "replies", "subscriber"};
  for (std::size_t i = 0; i < std::size(limits); ++i) {
    out.counter("parley_resp_evictions_total", "Clients disconnected at a buffer limit.",
                {{"limit", limits[i]}}, static_cast<double>(overflows_[i]));
  }
}

}  // namespace parley::resp
