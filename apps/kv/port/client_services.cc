// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/port/client_services.h"

#include <utility>

#include "apps/host/node/node_service.h"
#include "apps/host/os/log.h"
#include "apps/kv/port/cluster_view.h"
#include "apps/kv/port/connection.h"
#include "core/objects/engine.h"

namespace parley::resp {
namespace {

constexpr Duration listeners_health_interval = 100ms;
constexpr Duration streams_check_interval = 1s;
/// The clients of a master that has crashed are reconnecting already, and ioredis closes for good
/// if +switch-master arrives while it asks a Sentinel. After this time they have subscribed again.
constexpr Duration switch_master_delay = 1s;
/// The loop serves other clients and the links after this many deliveries.
constexpr std::size_t deliveries_per_turn_max = 65'536;
/// Of messages that wait for the disk or for their turn.
constexpr std::size_t undelivered_bytes_max = std::size_t{256} << 20;
/// A subscriber with fewer unread bytes is not disconnected when the reply buffers are full.
constexpr std::size_t subscriber_spared_bytes = std::size_t{8} << 10;

}  // namespace

ClientServices::ClientServices(const ClientPortParts& parts, InstanceId object)
    : node_(parts),
      object_(object),
      deadline_timer_(parts.loop,
                      [this] {
                        armed_for_.reset();
                        review();
                      }),
      health_timer_(parts.loop, [this] { check_health(); }) {
  node_.driver.attach_settled([weak = std::weak_ptr{alive_}] {
    if (const auto self = weak.lock()) (*self)->on_settled();
  });
}

std::shared_ptr<Connection> ClientServices::find(std::uint64_t client) const {
  const auto found = connections().find(client);
  return found == connections().end() ? nullptr : found->second;
}

const ObjectEngine* ClientServices::engine() const {
  if (!facts().has_object()) return nullptr;
  return dynamic_cast<const ObjectEngine*>(node_.driver.node().machine(object_));
}

const Object* ClientServices::replica() {
  const ObjectEngine* const found = engine();
  const SessionObject* const state = found == nullptr ? nullptr : found->committed_state();
  if (state == nullptr) return nullptr;
  const SharedMembership membership = node_.driver.node().membership(object_);
  const bool follows_log =
      membership->members.contains(node_.self) || membership->learners.contains(node_.self);
  return follows_log ? &state->inner() : nullptr;
}

bool ClientServices::is_outside_members() {
  const ObjectEngine* const found = engine();
  return found != nullptr && found->committed_state() != nullptr && replica() == nullptr;
}

const EventSource* ClientServices::event_source() {
  return dynamic_cast<const EventSource*>(replica());
}

ClusterView ClientServices::cluster_view() {
  return view_of_cluster(node_, facts(), object_);
}

std::vector<ClientInfo> ClientServices::clients() {
  std::vector<ClientInfo> infos;
  infos.reserve(connections().size());
  for (const auto& [id, connection] : connections()) infos.push_back(connection->info());
  return infos;
}

ClientInfo ClientServices::with_socket_info(ClientInfo info) {
  const std::shared_ptr<Connection> connection = find(info.id);
  return connection == nullptr ? std::move(info) : connection->info();
}

void ClientServices::disconnect(std::uint64_t client) {
  if (const std::shared_ptr<Connection> connection = find(client)) connection->disconnect();
}

void ClientServices::unblock(std::uint64_t client, const std::string& error) {
  const std::shared_ptr<Connection> connection = find(client);
  if (connection == nullptr) return;
  connection->session().unblock(error);
  connection->resume_soon();
}

void ClientServices::watch_replica() {
  if (has_listeners()) {
    // A new subscriber must not receive what was applied before it came.
    read_events();
    if (waiters.has_work() || subscriptions.posted() > awaited_) review_soon();
  } else if (const EventSource* const source = event_source()) {
    cursor_ = source->events_end();
  }
  if (std::exchange(checks_health_, true)) return;
  unready_since_.reset();
  master_.reset();
  const ClusterView view = cluster_view();
  if (view.master() != nullptr) master_ = *view.master();
  health_timer_.start_after(listeners_health_interval);
}

void ClientServices::on_settled() {
  if (reviews_soon_ || !has_listeners()) return;
  const EventSource* const source = event_source();
  if (source != nullptr && source->events_end() != cursor_) review_soon();
}

void ClientServices::review_waiters() {
  const std::optional<Duration> deadline = waiters.next_deadline();
  // Waking too early is cheaper than moving the timer for every client that leaves.
  if (deadline && (!armed_for_ || *deadline < *armed_for_)) {
    armed_for_ = deadline;
    deadline_timer_.start_at(SteadyClock::time_point{*deadline});
  }
  if (waiters.has_work()) review_soon();
}

/// From a task of its own, because the clients that it wakes call the driver.
void ClientServices::review_soon() {
  if (std::exchange(reviews_soon_, true)) return;
  node_.loop.post([weak = std::weak_ptr{alive_}] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    (*self)->reviews_soon_ = false;
    (*self)->review();
  });
}

void ClientServices::review() {
  read_events();
  if (const Object* const object = replica()) {
    wake(waiters.take_ready(*object));
  } else {
    // Without a replica nobody can be examined, and the review would repeat for ever.
    for (const std::uint64_t client : waiters.parked_clients()) {
      unblock(client, "CLUSTERDOWN this node is no longer a member, not applied");
    }
  }
  wake(waiters.take_expired(steady_time()));
  if (replica() != nullptr) review_waiters();
  await_durable();
  deliver();
}

void ClientServices::read_events() {
  const EventSource* const source = event_source();
  if (source == nullptr) return;
  const bool complete = source->read_events(cursor_, [this](const ObjectEvent& event) {
    switch (event.kind) {
      case ObjectEvent::Kind::KeyReady:
        return waiters.signal(event.database, event.name);
      case ObjectEvent::Kind::AllReady:
        return waiters.signal_all();
      case ObjectEvent::Kind::Message:
        return subscriptions.post(event.name, event.payload);
    }
  });
  cursor_ = source->events_end();
  if (complete) return;
  waiters.signal_all();
  drop_subscribers("this node has skipped messages to catch up with the leader");
}

void ClientServices::wake(std::vector<Waiters::Wake> wakes) {
  // First all sessions change, because resuming one may run commands that concern the others.
  std::vector<std::shared_ptr<Connection>> woken;
  for (Waiters::Wake& each : wakes) {
    std::shared_ptr<Connection> connection = find(each.client);
    if (connection == nullptr) continue;
    // The loop may not have read the end of the stream yet.
    if (!each.words.empty() && connection->peer_has_closed()) {
      connection->disconnect();
      continue;
    }
    connection->session().wake(std::move(each));
    woken.push_back(std::move(connection));
  }
  for (const std::shared_ptr<Connection>& connection : woken) connection->resume();
}

/// A replica may apply an entry in the step that writes it, as the only member of a cluster does.
/// The driver holds back the answer to any request until such writes are synced, so an empty
/// request tells when the messages so far are as durable as an acknowledged write.
void ClientServices::await_durable() {
  const std::uint64_t last = subscriptions.posted();
  if (std::exchange(awaited_, last) == last) return;
  if (!facts().has_object()) {
    durable_ = last;
    return;
  }
  node_.driver.request(
      object_, port_host_reports, {}, facts().request_timeout,
      [weak = std::weak_ptr{alive_}, last](const std::optional<SharedBytes>& answer) {
        const auto self = weak.lock();
        if (self == nullptr) return;
        ClientServices& services = **self;
        if (!answer) services.drop_subscribers("the disk has stalled");
        services.durable_ = std::max(services.durable_, last);
        services.deliver();
      });
}

void ClientServices::deliver() {
  if (subscriptions.undelivered_bytes() > undelivered_bytes_max) {
    drop_subscribers("messages are published faster than this node can deliver them");
  }
  const Subscriptions::Deliveries taken = subscriptions.take(durable_, deliveries_per_turn_max);
  if (taken.messages.empty()) return;
  if (taken.messages.back().number < durable_) review_soon();
  const BufferBudget& budget = buffers().replies();
  for (const auto& [client, deliveries] : taken.by_client) {
    const std::shared_ptr<Connection> connection = find(client);
    if (connection == nullptr) continue;
    bool overflows = false;
    for (const Subscriptions::Delivery& delivery : deliveries) {
      overflows = connection->unread_bytes() > subscriber_bytes_max;
      if (overflows) break;
      connection->session().deliver(delivery);
    }
    if (!overflows) connection->resume();
    const bool is_slow = connection->unread_bytes() > subscriber_spared_bytes;
    if (!overflows && (!is_slow || !budget.exceeded())) continue;
    buffers().report(overflows ? Overflow::Subscriber : Overflow::Replies,
                     connection->info().address);
    connection->disconnect();
  }
}

/// A subscriber that may miss a message is disconnected, so that it knows.
void ClientServices::drop_subscribers(const std::string& why) {
  const std::vector<std::uint64_t> subscribers = subscriptions.clients();
  if (subscribers.empty()) return;
  log_warning(facts().node,
              "disconnecting all subscribers (" + std::to_string(subscribers.size()) + "): " + why);
  for (const std::uint64_t client : subscribers) disconnect(client);
  static_cast<void>(subscriptions.take(subscriptions.posted(), SIZE_MAX));
}

void ClientServices::release_clients(const std::string& why) {
  for (const std::uint64_t client : waiters.parked_clients()) {
    unblock(client, "CLUSTERDOWN " + why + ", not applied");
  }
  drop_subscribers(why);
}

void ClientServices::stop_services() {
  stopping_ = true;
  check_health();
}

void ClientServices::check_health() {
  checks_health_ = has_listeners();
  if (!checks_health_) return;
  health_timer_.start_after(listeners_health_interval);
  if (stopping_) return release_clients("the node is stopping");
  if (replica() == nullptr && cluster_version() >= 4) {
    return release_clients("this node is no longer a member");
  }
  const ClusterView view = cluster_view();
  const auto now = SteadyClock::now();
  if (!view.is_ready()) {
    if (!unready_since_) unready_since_ = now;
    if (now - *unready_since_ >= facts().request_timeout) release_clients(view.unready_because);
    return;
  }
  unready_since_.reset();
  announce_master(view, now);
  if (replica() != nullptr && now - streams_checked_at_ >= streams_check_interval) {
    streams_checked_at_ = now;
    wake(waiters.take_without_stream(*replica(), wall_clock_ms()));
  }
}

void ClientServices::announce_master(const ClusterView& view, SteadyClock::time_point now) {
  const ClusterView::Node* const master = view.master();
  if (master == nullptr) return;
  const std::optional<ClusterView::Node> before = std::exchange(master_, *master);
  if (before && before->name != master->name) {
    switches_.push_back({now + switch_master_delay, subscriptions.audience(), *before, *master});
  }
  for (; !switches_.empty() && switches_.front().due <= now; switches_.pop_front()) {
    const Switch& next = switches_.front();
    for (const std::string& name : view.master_names()) {
      for (const auto& [channel, message] : switch_announcements(name, next.from, next.to)) {
        subscriptions.post(channel, message, next.audience);
      }
    }
    review_soon();
  }
}

}  // namespace parley::resp
