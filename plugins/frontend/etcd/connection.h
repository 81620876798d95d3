// SPDX-License-Identifier: Apache-2.0
//
// One client's connection. It finds the version of HTTP, cuts the bodies of requests into messages,
// and passes those to the Service. It gives the node only as much output as the client takes, so
// the rest waits in its streams, where one slow stream does not hold up the others.
#pragma once

#include <map>

#include "plugins/frontend/etcd/service.h"

namespace parley::etcd {

class Connection final : private HttpHandler {
 public:
  /// The references outlive it.
  Connection(Port& port, Service& service, ConnectionId id);
  ~Connection();
  Connection(const Connection&) = delete;

  /// Returns how many bytes it has taken.
  std::size_t receive(Text bytes);
  /// Returns whether it has sent a part of a large backlog, for which other work may be waiting.
  bool flush();
  /// Ends the streams with that error: all, or those whose clients have asked for a leader.
  void end_streams(mvcc::Code code, bool ends_all);
  void stop();

 private:
  struct Call {
    SharedRpc rpc;
    std::string input{};  ///< What has not become a message yet.
    bool has_message = false;
  };

  void on_head(StreamId stream, const RequestHead& head) override;
  void on_body(StreamId stream, Text bytes) override;
  void on_body_ended(StreamId stream) override;
  void on_closed(StreamId stream) override;

  /// Null unless the call still takes requests. A response may remove it from `calls_`.
  std::shared_ptr<Call> find(StreamId stream) const;
  void take_grpc(Call& call, Text bytes);
  void take_json(Call& call);
  void take_message(Call& call, Text message);
  void set_input(Call& call, std::string input);

  Service& service_;
  std::shared_ptr<Channel> channel_;
  std::unique_ptr<HttpServer> http_;  ///< Null until the first bytes have shown the version.
  std::map<StreamId, std::shared_ptr<Call>> calls_;
  bool has_left_input_ = false;  ///< The node offers it again only if it is asked to.
};

}  // namespace parley::etcd
