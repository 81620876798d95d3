// SPDX-License-Identifier: Apache-2.0
//
// The part of a port that acts on connections other than the one that is being served. It reads the
// store's events (node_events.h) to wake blocked clients and deliver messages, and it releases
// these clients when the node has been unready for too long. It does nothing while no client is
// blocked, subscribed, tracking or logged in as a user. Pure: the service supplies its time and its
// timers.
#pragma once

#include <map>
#include <memory>

#include "apps/kv/call_router.h"
#include "apps/kv/client_link.h"
#include "apps/kv/expiry_sweeper.h"
#include "apps/kv/job_returns.h"
#include "apps/kv/node_events.h"
#include "apps/kv/pause_keeper.h"
#include "apps/kv/session_host.h"
#include "apps/kv/subscriber_census.h"
#include "apps/kv/tracking/replica_barrier.h"

namespace parley::resp {

class ClientServices : public SessionHost {
 public:
  const PortFacts& facts() const { return facts_; }
  CallRouter& router() { return router_; }
  std::uint64_t direct_reads_total() const { return router_.direct_reads().reads_total(); }
  const JobReturns& returns() const { return returns_; }
  /// To be called whenever the node has taken steps. It does not call the node.
  void on_settled();

  std::uint64_t wall_clock_ms() override { return service_.stamp_ms(facts_.instance); }
  std::uint32_t cluster_version() override;
  ObjectStatus object_status(const Served& object) override {
    return service_.status(object.instance);
  }
  Duration steady_time() override { return service_.driver().now(); }
  const Object* replica() override { return events_.replica(); }
  bool follows_events() override { return replica() != nullptr || events_.is_available(); }
  bool is_outside_members() override;
  bool stores_data() override;
  std::optional<StoreFigures> reported_figures() override;
  Delegates delegates(const Served* object) override;
  std::shared_ptr<RemoteFile> remote_file(std::int64_t revision) override;
  bool records_waits() override {
    return facts_.has_object() && service_.records_waits(facts_.instance);
  }
  JobReturns* job_returns() override { return returns_.is_available() ? &returns_ : nullptr; }
  bool offers_direct_reads(Duration now) override {
    return router_.direct_reads().is_worth_asking(now);
  }
  std::optional<ReadableReplica> replica_for_rehearsal() override {
    return router_.replica_for_rehearsal();
  }
  void submit_unanswered(const Ask& ask) override { router_.submit_unanswered(ask); }
  bool peer_has_closed(std::uint64_t client) override;
  bool has_unread_requests(std::uint64_t client) override;
  Duration idle_time(std::uint64_t client) override;
  Duration silent_time(std::uint64_t client) override;
  ClusterView view_for(std::uint64_t client) override;
  void watch_replica() override;
  void review_waiters() override;
  std::vector<ClientInfo> clients() override;
  ClientInfo with_socket_info(ClientInfo info) override;
  void disconnect(std::uint64_t client) override;
  void unblock(std::uint64_t client, const std::string& error) override;
  Session* find_session(std::uint64_t client) override;
  void on_unasked_output(std::uint64_t client) override;
  bool answer_after_changes(std::uint64_t client, ByteView result) override;
  void review_pause() override { pause_keeper_.on_command(); }
  void on_request(Duration now) override { pause_keeper_.on_request(now); }
  void await_pause_lease(Duration received_at, const Ask::Done& done) override {
    pause_keeper_.await_lease(received_at, done);
  }
  void enforce_pause(const Words& command, const Ask::Done& done) override {
    pause_keeper_.enforce(command, done);
  }
  bool counts_across_nodes() override { return census_.is_active(); }
  void report_subscriptions(const Ask::Done& done) override { census_.report(done); }

 protected:
  /// It must live as long as the service's driver runs tasks.
  ClientServices(ObjectService& service, PortFacts facts);

  virtual ClusterView view_of_port(std::string_view /*port*/) { return cluster_view(); }
  virtual void observe_call(Duration /*took*/) {}
  virtual void log_warning(const std::string& /*text*/) {}
  virtual bool has_full_reply_buffers() { return false; }
  /// `overflows`: it has exceeded subscriber_bytes_max. Otherwise the reply buffers are full.
  virtual void on_subscriber_evicted(const ClientLink& /*link*/, bool /*overflows*/) {}
  /// From now on no client stays parked or subscribed.
  void stop_services();

  PortFacts facts_;
  std::map<std::uint64_t, std::shared_ptr<ClientLink>> connections_;

 private:
  bool has_listeners() const {
    return !waiters.empty() || !subscriptions.empty() || !tracker.empty() || !named_clients.empty();
  }
  std::shared_ptr<ClientLink> find(std::uint64_t client) const;
  void on_source_switched();
  void follow_handover();
  void review_soon();
  void review();
  void wake_ready(const Object& object);
  void complete_batch();
  void read_events();
  /// Adds the clients that must be disconnected because of the event.
  void on_event(const ObjectEvent& event, std::set<std::uint64_t>& dropped);
  void keep_events_coming(Duration now);
  void find_expired_streams();
  void wake(std::vector<Waiters::Wake> wakes);
  void await_durable();
  void deliver();
  void renew_matching();
  void drop_subscribers(const std::string& why);
  /// Answers all parked clients with an error, and disconnects all subscribers.
  void release_clients(const std::string& why);
  void check_health();
  void announce_master(const ClusterView& view, Duration now);

  ObjectService& service_;
  CallRouter router_;
  SubscriberCensus census_{service_, facts_, subscriptions};
  ReplicaBarrier barrier_{service_, facts_, *this};
  ExpirySweeper sweeper_{service_, facts_};
  JobReturns returns_{service_, facts_, *this};
  PauseKeeper pause_keeper_{service_, facts_, *this};
  Duration tracking_renewed_at_{};
  NodeEvents events_;
  std::shared_ptr<const void> instance_use_;
  std::uint64_t routes_generation_ = 0;
  std::optional<Duration> moving_since_;
  bool reviews_soon_ = false;
  std::uint64_t reviewed_changes_ = 0;  ///< The replica's counter when clients last yielded.
  std::uint64_t awaited_ = 0;  ///< The latest message for which the node was asked to sync.
  std::uint64_t durable_ = 0;  ///< The latest message that may be delivered.
  Duration streams_checked_at_{};
  std::optional<Duration> unready_since_;
  MasterWatch masters_;
  /// The port whose clients alone get an undelivered announcement, by the message's number.
  std::map<std::uint64_t, std::string> announced_to_;
  std::optional<Duration> armed_for_;
  bool checks_health_ = false;
  bool has_recorded_waits_ = false;
  bool stopping_ = false;
  std::unique_ptr<ServiceDriver::Timer> handover_timer_;
  std::unique_ptr<ServiceDriver::Timer> deadline_timer_;
  std::unique_ptr<ServiceDriver::Timer> health_timer_;
};

}  // namespace parley::resp
