// SPDX-License-Identifier: Apache-2.0
//
// A frontend plugin on one incarnation of a simulated node, and its clients. The plugin and its
// runner are the production code. Only sockets, TLS and buffer budgets are absent.
#pragma once

#include "apps/service/frontend/frontend_runner.h"
#include "apps/service/frontend/frontend_settings.h"
#include "core/base/prng.h"
#include "plugins/kit/frontend/example_client.h"

namespace parley {

/// A [[frontend]] that the simulator can talk to.
struct SimulatedProtocol {
  const FrontendEntry* entry;
  const FrontendFactory* factory;
  const kit::ExampleClient* client;  ///< Null if the plugin has none.
};
/// Those that call this object. They refer to the tables.
std::vector<SimulatedProtocol> simulated_protocols(const Tables& tables, std::string_view object);

class SimulatedFrontend {
 public:
  /// nullopt: the connection has ended without a whole reply.
  using Done = std::function<void(std::optional<kit::ExampleClient::Reply> reply)>;
  using OnFault = std::function<void(const std::string& what)>;

  /// Its functions must not call this object, apart from their own Client.
  struct Listener {
    std::function<void(std::string_view bytes)> on_bytes;
    std::function<void()> on_closed;  ///< Runs once, also after `leave`.
  };
  /// The client's end of a connection.
  class Client {
   public:
    virtual ~Client() = default;
    virtual void write(std::string_view bytes) = 0;
    virtual void leave() = 0;
  };

  SimulatedFrontend(ObjectService& service, const SimulatedProtocol& protocol, std::uint64_t seed,
                    OnFault on_fault);

  /// Opens a connection, whose bytes travel in random pieces.
  std::weak_ptr<Client> connect(std::string first_bytes, Listener listener);
  /// Sends a request of the example client over a new connection. `done` must not call this object.
  /// The result closes the connection, and may be called at any later time.
  std::function<void()> request(std::string bytes, Done done);
  void on_settled() { runner_.on_settled(); }
  void on_crashed();

 private:
  class Link;

  ServiceDriver& driver_;
  const kit::ExampleClient* client_;
  Prng prng_;
  std::vector<std::shared_ptr<Link>> links_;
  FrontendRunner runner_;
};

}  // namespace parley
