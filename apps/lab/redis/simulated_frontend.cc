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
                                      public std::enable_shared_from_this<Link> {
 public:
  Link(SimulatedFrontend& owner, std::string request, Done done)
      : owner_(owner), request_(std::move(request)), done_(std::move(done)) {}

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

  /// The node learns of it from a task of its own, which a pause delays.
  void leave() {
    finish(std::nullopt);
    move_soon();
  }
  void finish(const std::optional<kit::ExampleClient::Reply>& reply) {
    if (done_) std::exchange(done_, nullptr)(reply);
  }
  bool is_over() const { return !is_open_ && !done_; }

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
    if (done_ && !unread_.empty()) {
      received_ += is_open_ ? take_piece(unread_) : std::exchange(unread_, {});
      if (const auto reply = owner_.client_.parse_reply(received_)) finish(reply);
      if (unread_.empty()) runner.on_drained(id_);
    }
    if (!is_open_) return finish(std::nullopt);
    if (!done_) {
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
  std::string received_;
  Done done_;  ///< Empty once the client has left.
  bool is_open_ = true;
  bool moves_soon_ = false;
};

SimulatedFrontend::SimulatedFrontend(ObjectService& service, const SimulatedProtocol& protocol,
                                     std::uint64_t seed, OnFault on_fault)
    : driver_(service.driver()),
      client_(*protocol.client),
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

std::function<void()> SimulatedFrontend::request(std::string bytes, Done done) {
  std::erase_if(links_, [](const std::shared_ptr<Link>& link) { return link->is_over(); });
  const std::weak_ptr<Link> link =
      links_.emplace_back(std::make_shared<Link>(*this, std::move(bytes), std::move(done)));
  driver_.post([link] {
    if (const std::shared_ptr<Link> alive = link.lock()) alive->open();
  });
  return [link] {
    if (const std::shared_ptr<Link> alive = link.lock()) alive->leave();
  };
}

void SimulatedFrontend::on_crashed() {
  for (const std::shared_ptr<Link>& link : links_) link->finish(std::nullopt);
}

}  // namespace parley
