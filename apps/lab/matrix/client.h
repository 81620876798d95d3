// SPDX-License-Identifier: Apache-2.0
//
// One Redis connection of a cluster scenario. It works with either driver, and closes when it is
// destroyed.
#pragma once

#include "apps/lab/matrix/cluster.h"

namespace parley::matrix {

class Client {
 public:
  Client(Cluster& cluster, NodeIndex node) : cluster_(cluster), stream_(cluster.connect(node)) {}

  void send(const std::vector<Words>& commands) {
    stream_->unsent += resp::encode_pipeline(commands);
  }

  /// The next reply if it has arrived. On a closed connection, that is one without a type.
  std::optional<FlatReply> poll() {
    std::string_view rest = stream_->received;
    std::optional<FlatReply> reply = resp::take_flat_reply(rest);
    stream_->received.erase(0, stream_->received.size() - rest.size());
    if (!reply && stream_->is_closed) return FlatReply{};
    return reply;
  }

  /// The reply has no type if none came by the deadline.
  FlatReply receive(Duration deadline) {
    std::optional<FlatReply> reply;
    cluster_.await(deadline - cluster_.now(), [&] {
      reply = poll();
      return reply.has_value();
    });
    return std::move(reply).value_or(FlatReply{});
  }

 private:
  Cluster& cluster_;
  std::shared_ptr<Stream> stream_;
};

}  // namespace parley::matrix
