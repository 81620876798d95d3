// SPDX-License-Identifier: Apache-2.0
#include "apps/service/frontend/frontend_runner.h"

#include <exception>
#include <utility>

#include "apps/service/encoded_call.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/service/readable_replica.h"

namespace parley {
namespace {

/// A client with a long pipeline must not keep the node from its other work.
constexpr int offers_per_turn_max = 256;
constexpr std::size_t idle_input_capacity_max = std::size_t{8} << 10;

}  // namespace

FrontendRunner::FrontendRunner(ObjectService& service, Setup setup, Duration request_timeout)
    : service_(service),
      setup_(std::move(setup)),
      request_timeout_(request_timeout),
      wake_timer_(service.driver().make_timer([this] { turn_soon(); })),
      frontend_(setup_.create(*this)) {
  PARLEY_ASSERT(frontend_ != nullptr);
  turn_soon();
}

FrontendRunner::~FrontendRunner() {
  // The links may be gone already, and the frontend's destructor may still use its host.
  clients_.clear();
  frontend_.reset();
}

/// Any client can feed a frontend, so an exception must not end the node, and then the next one.
template <class Event>
bool FrontendRunner::survives(const Event& event) {
  try {
    event();
    return true;
  } catch (const std::exception& failure) {
    setup_.on_fault(std::string{"it threw an exception: "} + failure.what());
    return false;
  }
}

const FrontendRunner::Client* FrontendRunner::find_open(ConnectionId connection) const {
  const auto found = clients_.find(connection);
  return found == clients_.end() || found->second.link == nullptr ? nullptr : &found->second;
}

/// The next turn looks at the connection. Null if it is closed.
FrontendRunner::Client* FrontendRunner::touch(ConnectionId connection) {
  if (find_open(connection) == nullptr) return nullptr;
  touched_.insert(connection);
  turn_soon();
  return &clients_.at(connection);
}

ConnectionId FrontendRunner::open(FrontendLink& link) {
  const ConnectionId connection = ++last_connection_;
  clients_[connection].link = &link;
  touch(connection);
  if (!survives([&] { frontend_->on_open(connection); })) close(connection);
  return connection;
}

void FrontendRunner::receive(ConnectionId connection, ByteView bytes) {
  Client* const client = bytes.empty() ? nullptr : touch(connection);
  if (client == nullptr) return;
  client->input.erase(0, std::exchange(client->taken, 0));
  client->input += text_of(bytes);
  client->is_starved = false;
}

void FrontendRunner::on_input_ended(ConnectionId connection) {
  if (Client* const client = touch(connection)) client->has_ended = true;
}

void FrontendRunner::on_drained(ConnectionId connection) {
  Client* const client = touch(connection);
  if (client == nullptr || !std::exchange(client->awaits_drain, false)) return;
  if (!survives([&] { frontend_->on_drained(connection); })) close(connection);
}

void FrontendRunner::on_lost(ConnectionId connection) {
  if (Client* const client = touch(connection)) client->link = nullptr;
}

void FrontendRunner::on_settled() {
  if (!clients_.empty()) turn_soon();
}

void FrontendRunner::stop() {
  if (std::exchange(is_stopping_, true)) return;
  survives([&] { frontend_->on_stopping(); });
  events_.leave_feed();
  turn_soon();
}

bool FrontendRunner::takes_input(const Client& client) const {
  return client.link != nullptr && !client.is_paused && !is_stopping_ &&
         client.link->unsent() < unsent_max;
}

bool FrontendRunner::wants_input(ConnectionId connection) const {
  const Client* const client = find_open(connection);
  return client != nullptr && takes_input(*client) && client->is_starved && !client->has_ended;
}

bool FrontendRunner::awaits_drain(ConnectionId connection) const {
  const Client* const client = find_open(connection);
  return client != nullptr && (client->awaits_drain || client->link->unsent() >= unsent_max);
}

std::size_t FrontendRunner::input_bytes(ConnectionId connection) const {
  const Client* const client = find_open(connection);
  return client == nullptr ? 0 : client->input.size();
}

std::size_t FrontendRunner::buffered_bytes(ConnectionId connection) const {
  const Client* const client = find_open(connection);
  return client == nullptr ? 0 : client->buffered;
}

void FrontendRunner::set_buffered(ConnectionId connection, std::size_t bytes) {
  if (Client* const client = touch(connection)) client->buffered = bytes;
}

std::uint64_t FrontendRunner::calls_total(CallResultKind kind) const {
  const auto found = results_.find(kind);
  return found == results_.end() ? 0 : found->second;
}

void FrontendRunner::send(ConnectionId connection, ByteView bytes) {
  if (Client* const client = touch(connection)) client->link->send(bytes);
}

std::size_t FrontendRunner::unsent(ConnectionId connection) {
  const Client* const client = find_open(connection);
  const std::size_t bytes = client == nullptr ? 0 : client->link->unsent();
  if (bytes > 0 && !client->awaits_drain) touch(connection)->awaits_drain = true;
  return bytes;
}

void FrontendRunner::close(ConnectionId connection) {
  if (Client* const client = touch(connection)) std::exchange(client->link, nullptr)->close();
}

void FrontendRunner::close_all() {
  for (const auto& entry : clients_) close(entry.first);
}

void FrontendRunner::pause_reading(ConnectionId connection, bool is_paused) {
  Client* const client = touch(connection);
  if (client == nullptr) return;
  client->is_paused = is_paused;
  if (!is_paused) client->is_starved = client->taken == client->input.size();
}

const InstanceRoute* FrontendRunner::route() const {
  const Tables& tables = service_.tables();
  const InstanceRoute* const named = tables.instance(setup_.object);
  const InstanceRoute* const serving =
      named == nullptr ? nullptr : tables.instance(service_.serving(named->id));
  const ObjectEntry* const entry =
      serving == nullptr ? nullptr : tables.deployment.object(serving->id);
  return entry != nullptr && entry->callers().contains(service_.self()) ? serving : nullptr;
}

void FrontendRunner::call(ByteView method, bool reads, Done done) {
  const std::uint64_t number = ++last_call_;
  // The plugin's code may be unloaded with the runner, so the service must not keep `done`.
  calls_.emplace(number, PendingCall{std::move(done), method.size()});
  call_bytes_ += method.size();
  const auto finish = [this, number, life = std::weak_ptr{life_}](const CallResult& result) {
    if (!life.expired()) on_result(number, result);
  };
  const auto refuse = [&](CallResultKind kind, std::string_view why) {
    service_.driver().post([finish, result = CallResult{kind, to_bytes(why)}] { finish(result); });
  };
  const InstanceRoute* const object = route();
  if (object == nullptr) return refuse(CallResultKind::NotApplied, "this node takes no calls");
  // The service gives a command its timestamp, and would corrupt any other bytes.
  if (service_.target(object->id).commands() != nullptr && !decode_command_view(method))
    return refuse(CallResultKind::NotSupported, "the method is not an encoded Command");
  const Duration timeout = resp::timeout_for(request_timeout_, method.size());
  service_.submit({.instance = object->id,
                   .value = resp::encode_call_of_parts(reads, timeout, {}, method),
                   .timeout = timeout,
                   .buffering = PortBuffering::Request},
                  [finish](const ServiceAnswer& answer) {
                    const auto result = answer.value ? decode_result(*answer.view()) : std::nullopt;
                    finish(result ? *result : CallResult{CallResultKind::Unknown});
                  });
}

void FrontendRunner::on_result(std::uint64_t number, const CallResult& result) {
  const auto ended = calls_.extract(number);
  PARLEY_ASSERT(!ended.empty());
  call_bytes_ -= ended.mapped().size;
  ++results_[result.kind];
  turn_soon();
  // Only the frontend knows which client waits for the result.
  if (!survives([&] { ended.mapped().done(result); })) close_all();
}

std::optional<Bytes> FrontendRunner::read_replica(ByteView method) {
  const InstanceRoute* const object = route();
  if (object == nullptr || !service_.driver().durable_step()) return std::nullopt;
  return read_on_replica(service_, object->id, method);
}

bool FrontendRunner::take_event_signal() {
  const InstanceRoute* const object = route();
  return object != nullptr && !is_stopping_ && events_.take(object->id);
}

FrontendStatus FrontendRunner::status() const {
  const Deployment& deployment = service_.tables().deployment;
  const FrontendEntry* const entry = find_frontend(deployment, setup_.port);
  FrontendStatus found{.self = deployment.principals[service_.self().value].name,
                       .has_tls = entry != nullptr && !entry->tls.certificate.empty(),
                       .cluster = deployment.name};
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    if (std::string address = announced_address(deployment, node, setup_.port); !address.empty())
      found.addresses[deployment.principals[node.value].name] = std::move(address);
  }
  if (const InstanceRoute* const object = route()) {
    const ObjectStatus known = service_.status(object->id);
    found.leader = known.owner;
    found.term = known.time;
    found.is_ready = !is_stopping_ && setup_.is_ready(object->id);
  }
  return found;
}

void FrontendRunner::turn_soon() {
  if (std::exchange(turns_soon_, true)) return;
  service_.driver().post([this, life = std::weak_ptr{life_}] {
    if (!life.expired()) turn();
  });
}

void FrontendRunner::turn() {
  // `turns_soon_` stays set, so that what the frontend sends in this turn needs no further one.
  std::set<ConnectionId> concerned = std::exchange(touched_, {});
  for (const ConnectionId connection : concerned) offer_input(connection, clients_.at(connection));
  if (!survives([&] { frontend_->on_turn(); })) close_all();
  if (is_stopping_ && calls_.empty()) close_all();
  concerned.merge(std::exchange(touched_, {}));
  turns_soon_ = false;
  for (const ConnectionId connection : concerned) {
    if (Client& client = clients_.at(connection); client.link != nullptr) client.link->resume();
    const Client& client = clients_.at(connection);
    if (client.link == nullptr) {
      clients_.erase(connection);
      touched_.erase(connection);
      turn_soon();
      survives([&] { frontend_->on_closed(connection); });
    } else if (takes_input(client) && (!client.is_starved || client.has_ended)) {
      touch(connection);
    }
  }
  if (setup_.on_turn) setup_.on_turn();
}

void FrontendRunner::offer_input(ConnectionId connection, Client& client) {
  for (int i = 0; i < offers_per_turn_max && takes_input(client) && !client.is_starved; ++i) {
    const ByteView rest = view_of(client.input).subspan(client.taken);
    std::size_t taken = 0;
    if (!survives([&] { taken = frontend_->on_bytes(connection, rest); })) return close(connection);
    if (taken > rest.size()) {
      setup_.on_fault("on_bytes has taken more bytes than it was offered");
      return close(connection);
    }
    client.taken += taken;
    client.is_starved = taken == 0 || taken == rest.size();
  }
  if (client.taken == client.input.size()) {
    client.taken = 0;
    client.input.clear();
    if (client.input.capacity() > idle_input_capacity_max) client.input.shrink_to_fit();
  }
  if (client.has_ended && client.is_starved && takes_input(client)) close(connection);
}

}  // namespace parley
