// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_services.h"

#include <utility>

#include "apps/kv/member_requests.h"
#include "apps/kv/remote_file.h"
#include "apps/kv/served_by_node.h"
#include "apps/service/handovers.h"
#include "apps/service/resp_settings.h"
#include "core/api/partitioned_object.h"

namespace parley::resp {
namespace {

constexpr Duration listeners_health_interval = 100ms;
constexpr Duration handover_poll_interval = 2ms;
constexpr Duration streams_check_interval = 1s;
/// The loop serves other clients and the links after this many deliveries.
constexpr std::size_t deliveries_per_turn_max = 65'536;
/// Of messages that wait for the disk or for their turn.
constexpr std::size_t undelivered_bytes_max = std::size_t{256} << 20;
/// A subscriber with fewer unread bytes is not disconnected when the reply buffers are full.
constexpr std::size_t subscriber_spared_bytes = std::size_t{8} << 10;

std::uint64_t changes_of(const Object* replica) {
  const auto* const counting = dynamic_cast<const PartitionedObject*>(replica);
  return counting == nullptr ? 0 : counting->change_counter();
}

/// Whether the node has the seeded bug that ignores a signal during a client's first attempt.
bool loses_wake_ups(ServiceMutation mutation, SessionHost& host) {
  return mutation == ServiceMutation::LostWakeUp ||
         (mutation == ServiceMutation::LostWakeUpWithoutReplica && host.replica() == nullptr);
}

}  // namespace

ClientServices::ClientServices(ObjectService& service, PortFacts facts)
    : facts_(std::move(facts)),
      service_(service),
      router_(
          service, facts_, [this](Duration took) { observe_call(took); },
          [this] { complete_batch(); }),
      events_(service, facts_,
              {[this] { return has_listeners(); }, [this] { on_source_switched(); }}),
      instance_use_(service.handovers().use(facts_.instance)),
      handover_timer_(service.driver().make_timer([this] { follow_handover(); })),
      deadline_timer_(service.driver().make_timer([this] {
        armed_for_.reset();
        review();
      })),
      health_timer_(service.driver().make_timer([this] { check_health(); })) {}

std::shared_ptr<ClientLink> ClientServices::find(std::uint64_t client) const {
  const auto found = connections_.find(client);
  return found == connections_.end() ? nullptr : found->second;
}

std::uint32_t ClientServices::cluster_version() {
  return facts_.has_object() ? service_.cluster_version(facts_.instance) : cluster_version_baseline;
}

bool ClientServices::is_outside_members() {
  return facts_.has_object() && service_.replica(facts_.instance) != nullptr &&
         replica() == nullptr;
}

bool ClientServices::stores_data() {
  return !facts_.has_object() || (service_.follows_log(facts_.instance) && !is_outside_members());
}

std::optional<StoreFigures> ClientServices::reported_figures() {
  const InstanceId instance = service_.serving(facts_.instance);
  const ReplicaSupervisor* const supervisor = service_.supervisor_of(instance);
  if (supervisor == nullptr || service_.driver().suspension(instance) != nullptr)
    return std::nullopt;
  return supervisor->reported_figures();
}

Delegates ClientServices::delegates(const Served* object) {
  if (object == nullptr ? stores_data() : service_.follows_log(service_.serving(object->instance)))
    return {};
  return object == nullptr ? delegates_for(service_, facts_.instance, cluster_view())
                           : delegates_for(service_, object->instance, {});
}

std::shared_ptr<RemoteFile> ClientServices::remote_file(std::int64_t revision) {
  return facts_.is_client ? file_of_fetched_state(service_, facts_, *this)
                          : file_of_member(service_.driver(), facts_, *this, revision);
}

/// Blocked clients are examined differently with and without a replica, so all get another look.
void ClientServices::on_source_switched() {
  if (!has_listeners()) return;
  waiters.signal_all();
  review_soon();
}

std::vector<ClientInfo> ClientServices::clients() {
  std::vector<ClientInfo> infos;
  infos.reserve(connections_.size());
  for (const auto& [id, connection] : connections_) infos.push_back(connection->info());
  return infos;
}

ClientInfo ClientServices::with_socket_info(ClientInfo info) {
  const std::shared_ptr<ClientLink> connection = find(info.id);
  return connection == nullptr ? std::move(info) : connection->info();
}

ClusterView ClientServices::view_for(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection == nullptr ? cluster_view() : view_of_port(connection->port_name());
}

bool ClientServices::peer_has_closed(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection == nullptr || connection->peer_has_closed();
}

bool ClientServices::has_unread_requests(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection != nullptr && connection->has_unread_requests();
}

Duration ClientServices::idle_time(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection == nullptr ? Duration::max() : connection->idle_time();
}

Duration ClientServices::silent_time(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection == nullptr ? Duration::max() : connection->silent_time();
}

void ClientServices::disconnect(std::uint64_t client) {
  if (const std::shared_ptr<ClientLink> connection = find(client)) connection->disconnect();
}

void ClientServices::unblock(std::uint64_t client, const std::string& error) {
  const std::shared_ptr<ClientLink> connection = find(client);
  if (connection == nullptr) return;
  connection->session().unblock(error);
  connection->resume_soon();
}

Session* ClientServices::find_session(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  return connection == nullptr || connection->session().closing() ? nullptr
                                                                  : &connection->session();
}

void ClientServices::on_unasked_output(std::uint64_t client) {
  const std::shared_ptr<ClientLink> connection = find(client);
  if (connection == nullptr) return;
  if (connection->unread_bytes() <= subscriber_bytes_max) return connection->resume_soon();
  on_subscriber_evicted(*connection, true);
  connection->disconnect();
}

bool ClientServices::answer_after_changes(std::uint64_t client, ByteView result) {
  if (facts_.mutation == ServiceMutation::RepliesBeforeInvalidation) return false;
  barrier_.await([this, client, kept = to_bytes(result)](bool has_caught_up) {
    if (tracker.mode_of(client) != nullptr) {
      if (!has_caught_up) tracker.invalidate_all(client);
      watch_replica();
    }
    if (const std::shared_ptr<ClientLink> connection = find(client)) connection->take_answer(kept);
  });
  return true;
}

void ClientServices::watch_replica() {
  if (has_listeners()) {
    // A new subscriber must not receive what was applied before it came.
    read_events();
    if (waiters.has_work() || tracker.has_work() || subscriptions.posted() > awaited_)
      review_soon();
  } else {
    events_.begin_listening();
  }
  if (std::exchange(checks_health_, true)) return;
  unready_since_.reset();
  masters_.begin(cluster_view());
  health_timer_->start_after(listeners_health_interval);
}

/// Moves on to the instance that serves the object now. Listeners first get the rest of the
/// predecessor's events, while their calls already go to the successor.
void ClientServices::follow_handover() {
  Handovers& handovers = service_.handovers();
  const InstanceId next = service_.serving(facts_.instance);
  if (next == facts_.instance) return;
  moving_since_ = moving_since_.value_or(steady_time());
  const std::optional<EventCursor> start = events_.start_at(next);
  const bool is_ready =
      has_listeners() ? start.has_value() : handovers.latest_replica(next) == next;
  if (!is_ready && steady_time() - *moving_since_ < facts_.request_timeout) {
    // The feed does not have the successor's events yet, so blocked clients probe their keys.
    if (replica() == nullptr && follows_events()) {
      waiters.signal_all();
      review_waiters();
    }
    return handover_timer_->start_after(handover_poll_interval);
  }
  if (has_listeners()) {
    read_events();
    waiters.signal_all();
  }
  moving_since_.reset();
  const ObjectEntry& entry = *service_.tables().deployment.object(next);
  instance_use_ = handovers.use(next);
  const InstanceId predecessor = std::exchange(facts_.instance, next);
  facts_.backend = backend_name_of(entry);
  facts_.is_client = entry.is_byzantine();
  facts_.capabilities = service_.capabilities(entry);
  events_.continue_after(predecessor, start.value_or(EventCursor{.sequence = UINT64_MAX}));
  // Leases may have run out during a long pause.
  tracking_renewed_at_ = {};
  if (!subscriptions.empty()) census_.report({});
  if (has_listeners()) review_soon();
}

void ClientServices::on_settled() {
  const std::uint64_t generation = service_.handovers().generation();
  if (std::exchange(routes_generation_, generation) != generation) {
    facts_.served = served_by_node(service_, resp_of(service_.tables().deployment));
    handover_timer_->start_after({});
  }
  events_.on_settled();
  if (reviews_soon_ || !has_listeners()) return;
  if (events_.has_unread()) review_soon();
  if (waiters.is_yielding() && replica() != nullptr && changes_of(replica()) != reviewed_changes_)
    review_soon();
}

void ClientServices::review_waiters() {
  const std::optional<Duration> deadline = waiters.next_deadline();
  // Waking too early is cheaper than moving the timer for every client that leaves.
  if (deadline && (!armed_for_ || *deadline < *armed_for_)) {
    armed_for_ = deadline;
    deadline_timer_->start_after(*deadline - steady_time());
  }
  if (waiters.has_work()) review_soon();
}

/// From a task of its own, because the clients that it wakes call the driver.
void ClientServices::review_soon() {
  if (std::exchange(reviews_soon_, true)) return;
  service_.driver().post([this] {
    reviews_soon_ = false;
    review();
  });
}

void ClientServices::review() {
  read_events();
  if (const Object* const object = replica()) {
    wake_ready(*object);
  } else if (follows_events()) {
    wake(waiters.take_signalled());
  } else {
    // Without a replica nobody can be examined, and the review would repeat for ever.
    for (const std::uint64_t client : waiters.parked_clients()) {
      unblock(client, "CLUSTERDOWN this node is no longer a member, not applied");
    }
  }
  wake(waiters.take_expired(steady_time()));
  if (follows_events()) review_waiters();
  send_owed_invalidations(*this);
  await_durable();
  deliver();
}

void ClientServices::wake_ready(const Object& object) {
  std::vector<Waiters::Wake> wakes = waiters.take_ready({object, facts_.life}, steady_time());
  if (waiters.is_yielding()) reviewed_changes_ = changes_of(&object);
  wake(std::move(wakes));
}

/// Adds the attempts that would otherwise follow in a batch of their own.
void ClientServices::complete_batch() {
  if (!reviews_soon_ || waiters.empty()) return;
  read_events();
  if (const Object* const object = replica()) wake_ready(*object);
}

void ClientServices::read_events() {
  std::set<std::uint64_t> dropped;
  const bool complete = events_.read([&](const ObjectEvent& event) { on_event(event, dropped); });
  for (const std::uint64_t client : dropped) disconnect(client);
  if (complete) return;
  waiters.signal_all();
  drop_subscribers("this node has skipped messages to catch up with the leader");
}

void ClientServices::on_event(const ObjectEvent& event, std::set<std::uint64_t>& dropped) {
  using Kind = ObjectEvent::Kind;
  switch (event.kind) {
    case Kind::KeyReady:
      if (loses_wake_ups(facts_.mutation, *this) && waiters.blocked_count() == 0) return;
      return waiters.signal(event.database, event.name);
    case Kind::AllReady:
      return waiters.signal_all();
    case Kind::Message:
      return subscriptions.post(event.name, event.payload, UINT64_MAX, event.revision);
    case Kind::ShardMessage:
      return subscriptions.post(event.name, event.payload, UINT64_MAX, event.revision,
                                Subscriptions::shard_channels);
    case Kind::KeyChanged:
      return tracker.on_changed(event.name, event.payload, event.revision);
    case Kind::KeyRead:
      barrier_.on_mark(event.revision);
      return tracker.on_read(event.name, event.payload);
    case Kind::AllChanged:
      return tracker.on_all_changed(event.revision);
    case Kind::UserChanged:
      for (const std::uint64_t client : named_clients) {
        Session* const session = find_session(client);
        if (session != nullptr &&
            !session->on_user_changed(event.name, event.payload, event.revision))
          dropped.insert(client);
      }
      return;
    case Kind::MessagesLost:
      std::set<std::uint64_t> affected = event.name == invalidation_channel
                                             ? tracker.receivers(event.revision)
                                             : subscriptions.clients_under(event.name);
      if (affected.empty()) return;
      log_warning("disconnecting " + std::to_string(affected.size()) +
                  " clients: the store could not keep the messages on channels that begin with " +
                  quoted_word(event.name));
      return dropped.merge(affected);
  }
}

/// The store reports changed keys only under a lease, and expired keys only when it removes them.
void ClientServices::keep_events_coming(Duration now) {
  if (!census_.is_active() || (tracker.empty() && subscriptions.clients_under("__key").empty()))
    return;
  sweeper_.sweep(replica());
  if (tracker.empty() || now - tracking_renewed_at_ < SubscriberCensus::renewal_interval) return;
  tracking_renewed_at_ = now;
  submit_unanswered(
      {port_call, encode_call(call_of(facts_, encode_words(unstamped, {"PARLEY.TRACK"}), false))});
}

void ClientServices::wake(std::vector<Waiters::Wake> wakes) {
  // First all sessions change, because resuming one may run commands that concern the others.
  std::vector<std::shared_ptr<ClientLink>> woken;
  for (Waiters::Wake& each : wakes) {
    std::shared_ptr<ClientLink> connection = find(each.client);
    if (connection == nullptr) continue;
    // The loop may not have read the end of the stream yet.
    if (!each.words.empty() && connection->peer_has_closed()) {
      connection->disconnect();
      continue;
    }
    connection->session().wake(std::move(each));
    woken.push_back(std::move(connection));
  }
  for (const std::shared_ptr<ClientLink>& connection : woken) connection->resume();
}

/// A message is delivered only when it is as durable as an acknowledged write.
void ClientServices::await_durable() {
  const std::uint64_t last = subscriptions.posted();
  if (std::exchange(awaited_, last) == last) return;
  if (!facts_.has_object() || facts_.mutation == ServiceMutation::DeliversBeforeSync) {
    durable_ = last;
    return;
  }
  service_.await_durable(facts_.instance, facts_.request_timeout, [this, last](bool durable) {
    if (!durable) drop_subscribers("the disk has stalled");
    durable_ = std::max(durable_, last);
    deliver();
  });
}

void ClientServices::renew_matching() {
  const std::vector<std::uint64_t> affected = subscriptions.renew_matching();
  if (affected.empty()) return;
  log_warning("disconnecting all subscribers of patterns (" + std::to_string(affected.size()) +
              "): matching the published channels exceeds its budget of work");
  for (const std::uint64_t client : affected) disconnect(client);
}

void ClientServices::deliver() {
  renew_matching();
  if (subscriptions.undelivered_bytes() > undelivered_bytes_max) {
    drop_subscribers("messages are published faster than this node can deliver them");
  }
  const Subscriptions::Deliveries taken = subscriptions.take(durable_, deliveries_per_turn_max);
  if (taken.messages.empty()) return;
  if (taken.messages.back().number < durable_) review_soon();
  for (const auto& [client, deliveries] : taken.by_client) {
    const std::shared_ptr<ClientLink> connection = find(client);
    if (connection == nullptr) continue;
    bool overflows = false;
    for (const Subscriptions::Delivery& delivery : deliveries) {
      const auto port = announced_to_.find(delivery.message->number);
      if (port != announced_to_.end() && port->second != connection->port_name()) continue;
      overflows = connection->unread_bytes() > subscriber_bytes_max;
      if (overflows) break;
      connection->session().deliver(delivery);
    }
    if (!overflows) connection->resume();
    const bool is_slow = connection->unread_bytes() > subscriber_spared_bytes;
    if (!overflows && (!is_slow || !has_full_reply_buffers())) continue;
    on_subscriber_evicted(*connection, overflows);
    connection->disconnect();
  }
  announced_to_.erase(announced_to_.begin(),
                      announced_to_.upper_bound(taken.messages.back().number));
}

/// A subscriber that may miss a message is disconnected, so that it knows.
void ClientServices::drop_subscribers(const std::string& why) {
  std::set<std::uint64_t> subscribers = tracker.receivers(UINT64_MAX);
  for (const std::uint64_t client : subscriptions.clients()) subscribers.insert(client);
  for (const std::uint64_t client : named_clients) {
    // This node may not learn that the monitor's user was deleted.
    if (monitor.has(client)) subscribers.insert(client);
  }
  if (subscribers.empty()) return;
  log_warning("disconnecting all subscribers (" + std::to_string(subscribers.size()) + "): " + why);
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
  pause.refuse_waiting();
  check_health();
}

void ClientServices::check_health() {
  renew_matching();
  checks_health_ = has_listeners();
  if (!checks_health_) return;
  health_timer_->start_after(listeners_health_interval);
  if (stopping_) return release_clients("the node is stopping");
  if (facts_.has_object() && service_.driver().suspension(facts_.instance) != nullptr) {
    return release_clients("the object is suspended on this node");
  }
  if (!follows_events() && cluster_version() >= cluster_version_events &&
      facts_.capabilities.has(Capability::Events)) {
    return release_clients("this node is no longer a member");
  }
  const ClusterView view = cluster_view();
  const Duration now = steady_time();
  if (!view.is_ready()) {
    if (!unready_since_) unready_since_ = now;
    if (now - *unready_since_ >= facts_.request_timeout) release_clients(view.unready_because);
    return;
  }
  unready_since_.reset();
  announce_master(view, now);
  keep_events_coming(now);
  // Clients may have parked during a rolling upgrade, before the cluster version rose.
  if (records_waits() && !std::exchange(has_recorded_waits_, true)) {
    waiters.renew_unrecorded();
    review_waiters();
  }
  if (now - streams_checked_at_ >= streams_check_interval) {
    streams_checked_at_ = now;
    find_expired_streams();
  }
}

/// The readers of a consumer group must learn that its stream has expired, also in an idle store.
void ClientServices::find_expired_streams() {
  if (const Object* const object = replica())
    return wake(waiters.take_without_stream(*object, wall_clock_ms()));
  const auto reads_group = [this](std::uint64_t client) {
    return waiters.command_of(client).form.kind == BlockingForm::Kind::ConsumerGroup;
  };
  if (census_.is_active() && std::ranges::any_of(waiters.parked_clients(), reads_group))
    sweeper_.sweep(nullptr);
}

void ClientServices::announce_master(const ClusterView& view, Duration now) {
  const auto audience = [this] { return subscriptions.audience(); };
  for (const MasterWatch::Switch& change : masters_.follow(view, now, audience)) {
    std::set<std::string> ports;
    for (const auto& [client, connection] : connections_) ports.emplace(connection->port_name());
    for (const std::string& port : ports) {
      for (const auto& [channel, message] : switch_announcements(view_of_port(port), change)) {
        const std::uint64_t before = subscriptions.posted();
        subscriptions.post(channel, message, change.audience);
        if (subscriptions.posted() > before) announced_to_[subscriptions.posted()] = port;
      }
    }
    review_soon();
  }
}

}  // namespace parley::resp
