// SPDX-License-Identifier: Apache-2.0
//
// The part of a port that acts on connections other than the one that is being served. It reads the
// events of the committed replica to wake blocked clients and deliver messages, and it releases
// these clients when the node has been unready for too long. It does nothing while no client is
// blocked or subscribed. Belongs to the node's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "apps/host/node/client_port.h"
#include "apps/kv/session_host.h"
#include "core/api/event_source.h"

namespace parley {
class ObjectEngine;
}

namespace parley::resp {

class ClientBuffers;
class Connection;

class ClientServices : public SessionHost {
 public:
  using Connections = std::map<std::uint64_t, std::shared_ptr<Connection>>;

  Duration steady_time() override { return SteadyClock::now().time_since_epoch(); }
  const Object* replica() override;
  bool is_outside_members() override;
  void watch_replica() override;
  void review_waiters() override;
  ClusterView cluster_view() override;
  std::vector<ClientInfo> clients() override;
  ClientInfo with_socket_info(ClientInfo info) override;
  void disconnect(std::uint64_t client) override;
  void unblock(std::uint64_t client, const std::string& error) override;

 protected:
  /// `object`: the instance of the port's object, if it has one.
  ClientServices(const ClientPortParts& parts, InstanceId object);

  virtual const PortFacts& facts() const = 0;
  virtual const Connections& connections() const = 0;
  virtual ClientBuffers& buffers() = 0;
  /// From now on no client stays parked or subscribed.
  void stop_services();

 private:
  /// A change of master that is not announced yet.
  struct Switch {
    SteadyClock::time_point due;
    std::uint64_t audience;
    ClusterView::Node from;
    ClusterView::Node to;
  };

  bool has_listeners() const { return !waiters.empty() || !subscriptions.empty(); }
  std::shared_ptr<Connection> find(std::uint64_t client) const;
  const ObjectEngine* engine() const;
  const EventSource* event_source();
  void on_settled();
  void review_soon();
  void review();
  void read_events();
  void wake(std::vector<Waiters::Wake> wakes);
  void await_durable();
  void deliver();
  void drop_subscribers(const std::string& why);
  /// Answers all parked clients with an error, and disconnects all subscribers.
  void release_clients(const std::string& why);
  void check_health();
  void announce_master(const ClusterView& view, SteadyClock::time_point now);

  const ClientPortParts node_;
  InstanceId object_;
  EventCursor cursor_;
  bool reviews_soon_ = false;
  std::uint64_t awaited_ = 0;  ///< The latest message for which the node was asked to sync.
  std::uint64_t durable_ = 0;  ///< The latest message that may be delivered.
  SteadyClock::time_point streams_checked_at_{};
  std::optional<SteadyClock::time_point> unready_since_;
  std::optional<ClusterView::Node> master_;  ///< As last seen.
  std::deque<Switch> switches_;
  std::optional<Duration> armed_for_;
  bool checks_health_ = false;
  bool stopping_ = false;
  LoopTimer deadline_timer_;
  LoopTimer health_timer_;
  /// Tasks that outlive this object hold a weak reference.
  std::shared_ptr<ClientServices*> alive_ = std::make_shared<ClientServices*>(this);
};

}  // namespace parley::resp
