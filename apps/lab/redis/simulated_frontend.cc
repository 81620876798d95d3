// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/redis/simulated_frontend.h"

#include <utility>

#include "core/kernel/tables.h"

namespace parley {

std::vector<SimulatedProtocol> simulated_protocols(const Tables& tables, std::string_view object) {
  std::vector<SimulatedProtocol> protocols;
  for (const FrontendEntry& entry : frontends_of(tables.deployment).entries) {
    const auto* const factory =
        tables.catalogue->factory<FrontendFactory>(PARLEY_KIND_FRONTEND, entry.plugin.name);
    if (factory != nullptr && entry.object == object)
      protocols.push_back({&entry, factory, dynamic_cast<const kit::ExampleClient*>(factory)});
  }
  return protocols;
}

/// Moves some bytes in each direction with each task of the node.
class SimulatedFrontend::Link final : public FrontendLink,
                                      public Client,
                                      public std::enable_shared_from_this<Link> {
 public:
  Link(SimulatedFrontend& owner, std::string request, Listener listener)
      : owner_(owner), request_(std::move(request)), listener_(std::move(listener)) {}

  void open() { id_ = owner_.runner_.open(*this); }
  void send(ByteView bytes) override { unread_ += text_of(bytes); }
  std::size_t unsent() const override { return unread_.size(); }
  void close() override {
    is_open_ = false;
    move_soon();
  }
  void resume() override {
    if (!unread_.empty() || (!request_.empty() && owner_.runner_.wants_input(id_))) move_soon();
  }

  void write(std::string_view bytes) override {
    request_ += bytes;
    if (id_ != 0) move_soon();
  }
  /// The node learns of it from a task of its own, which a pause delays.
  void leave() override {
    finish();
    move_soon();
  }
  void finish() {
    if (!std::exchange(has_left_, true)) listener_.on_closed();
  }
  bool is_over() const { return !is_open_ && has_left_; }

 private:
  void move_soon() {
    if (std::exchange(moves_soon_, true)) return;
    owner_.driver_.post([weak = weak_from_this()] {
      if (const std::shared_ptr<Link> self = weak.lock()) self->move();
    });
  }

  std::string take_piece(std::string& bytes) {
    const bool takes_all = bytes.empty() || owner_.prng_.below(2) == 0;
    std::string piece =
        bytes.substr(0, takes_all ? bytes.size() : 1 + owner_.prng_.below(bytes.size()));
    bytes.erase(0, piece.size());
    return piece;
  }

  void move() {
    moves_soon_ = false;
    FrontendRunner& runner = owner_.runner_;
    if (!has_left_ && !unread_.empty()) {
      listener_.on_bytes(is_open_ ? take_piece(unread_) : std::exchange(unread_, {}));
      if (unread_.empty()) runner.on_drained(id_);
    }
    if (!is_open_) return finish();
    if (has_left_) {
      is_open_ = false;
      return runner.on_lost(id_);
    }
    if (runner.wants_input(id_)) runner.receive(id_, view_of(take_piece(request_)));
    resume();
  }

  SimulatedFrontend& owner_;
  ConnectionId id_ = 0;
  std::string request_;  ///< What the client has not sent yet.
  std::string unread_;
  Listener listener_;
  bool has_left_ = false;
  bool is_open_ = true;
  bool moves_soon_ = false;
};

SimulatedFrontend::SimulatedFrontend(ObjectService& service, const SimulatedProtocol& protocol,
                                     std::uint64_t seed, OnFault on_fault)
    : driver_(service.driver()),
      client_(protocol.client),
      prng_(seed),
      runner_(service,
              {.port = protocol.entry->name,
               .object = protocol.entry->object,
               .create =
                   [protocol](FrontendHost& host) {
                     return protocol.factory->create(host, protocol.entry->plugin.config);
                   },
               .is_ready = [&service](InstanceId id) { return !service.status(id).owner.empty(); },
               .on_fault = std::move(on_fault)},
              protocol.entry->request_timeout) {}

std::weak_ptr<SimulatedFrontend::Client> SimulatedFrontend::connect(std::string first_bytes,
                                                                    Listener listener) {
  std::erase_if(links_, [](const std::shared_ptr<Link>& link) { return link->is_over(); });
  const std::weak_ptr<Link> link = links_.emplace_back(
      std::make_shared<Link>(*this, std::move(first_bytes), std::move(listener)));
  driver_.post([link] {
    if (const std::shared_ptr<Link> alive = link.lock()) alive->open();
  });
  return link;
}

std::function<void()> SimulatedFrontend::request(std::string bytes, Done done) {
  struct Exchange {
    Done done;
    std::string received{};
    std::optional<kit::ExampleClient::Reply> reply{};
    std::weak_ptr<Client> connection{};
  };
  const auto exchange = std::make_shared<Exchange>(Exchange{std::move(done)});
  std::function<void()> leave = [exchange] {
    if (const std::shared_ptr<Client> alive = exchange->connection.lock()) alive->leave();
  };
  const auto on_bytes = [exchange, leave, client = client_](std::string_view piece) {
    exchange->reply = client->parse_reply(exchange->received += piece);
    if (exchange->reply) leave();
  };
  exchange->connection =
      connect(std::move(bytes), {on_bytes, [exchange] { exchange->done(exchange->reply); }});
  return leave;
}

void SimulatedFrontend::on_crashed() {
  for (const std::shared_ptr<Link>& link : links_) link->finish();
}

}  // namespace parley
