// SPDX-License-Identifier: Apache-2.0
//
// The addresses of one "host:port", looked up without blocking the event loop. Each lookup runs on
// a thread of its own that ends with it, so a name server that hangs delays neither other names
// nor shutdown. A numeric address needs no thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/host/os/event_loop.h"
#include "apps/host/os/socket.h"

namespace parley {

/// Resolves "host:port". It may block, and it may outlive whatever started it.
using Resolver = std::function<Result<std::vector<SocketAddress>>(const std::string&)>;

Result<std::vector<SocketAddress>> system_resolver(const std::string& text);

class NameLookup {
 public:
  /// `done` runs on the loop after each lookup; its argument tells whether the addresses changed.
  NameLookup(EventLoop& loop, std::string text, Resolver resolver, std::function<void(bool)> done);
  /// Abandons a running lookup.
  ~NameLookup();
  NameLookup(const NameLookup&) = delete;

  /// Starts a lookup, unless one is running or the address is numeric.
  void refresh();
  /// The result of the last successful lookup; empty before the first.
  const std::vector<SocketAddress>& addresses() const { return addresses_; }
  /// Why the last lookup failed; empty if it succeeded.
  const std::string& error() const { return error_; }

 private:
  struct Request;

  void finish(const Result<std::vector<SocketAddress>>& found);

  EventLoop& loop_;
  std::string text_;
  Resolver resolver_;
  std::function<void(bool)> done_;
  bool numeric_ = false;
  std::vector<SocketAddress> addresses_;
  std::string error_;
  std::shared_ptr<Request> running_;
};

}  // namespace parley
