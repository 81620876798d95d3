// SPDX-License-Identifier: Apache-2.0
//
// The client's side of one gRPC call on a connection of its own. It decodes no headers, so a call
// that ends without a message has failed for an unknown reason.
#pragma once

#include "apps/lab/etcd/proto.h"
#include "apps/lab/redis/simulated_frontend.h"

namespace parley::etcd_lab {

class GrpcCall : public std::enable_shared_from_this<GrpcCall> {
 public:
  /// nullopt: the call has ended. It must not call the frontend.
  using Receive = std::function<void(std::optional<Fields> message)>;

  /// The server may send `window` bytes before `grant_window`.
  static std::shared_ptr<GrpcCall> open(SimulatedFrontend& frontend, std::string_view method,
                                        std::uint32_t window, Receive receive);
  void send(const Proto& message, bool is_last);
  /// Lets the server send as many bytes as have arrived.
  void grant_window();
  void close();

 private:
  void send_frame(std::uint8_t type, std::uint8_t flags, std::uint8_t stream,
                  std::string_view body);
  void on_bytes(std::string_view bytes);
  void end();

  std::weak_ptr<SimulatedFrontend::Client> client_;
  Receive receive_;
  std::string frames_;
  std::string data_;
  std::uint32_t ungranted_ = 0;
};

}  // namespace parley::etcd_lab
