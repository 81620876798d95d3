// SPDX-License-Identifier: Apache-2.0
//
// Answers `GET /status`: writes this node's report, collects those of its peers, and summarizes
// them (apps/host/dashboard). Callers that ask at about the same time share one round of requests,
// so the cost does not grow with their number. It only reads the node's parts, and reads the
// configuration again for each report. Belongs to the node's thread.
#pragma once

#include <string>
#include <vector>

#include "apps/host/dashboard/load_history.h"
#include "apps/host/dashboard/report_exchange.h"
#include "apps/host/node/node_service.h"

namespace parley {

namespace revision {
class RevisionService;
}  // namespace revision

class NodeReporter {
 public:
  /// All of them outlive the reporter.
  struct Parts {
    EventLoop& loop;
    const Tables& tables;
    PrincipalId self;
    const Driver& driver;
    Links& links;
    const NodeHealth& health;
    const NodeService& service;
    ObjectService& objects;
    const ProcessFacts& process;
  };

  explicit NodeReporter(const Parts& parts);

  /// Begins to record the load. `client_port` may be null. Precondition: the node has booted.
  void start(const ClientPort* client_port);
  /// Returns false if the frame is not a request for a report or a reply to one.
  bool on_frame(PrincipalId from, ByteView frame) { return exchange_.on_frame(from, frame); }
  void serve_status(HttpListener::Respond respond);
  void tell_of(const StoreScrubber& scrubber) { scrubber_ = &scrubber; }
  void tell_of(revision::RevisionService& revisions) { revisions_ = &revisions; }
  void tell_of(const ClientPort* port) { client_port_ = port; }
  void tell_of(const BackupMonitor& backup) { backup_ = &backup; }
  /// Null if the node follows no revisions.
  const revision::RevisionService* revisions() const { return revisions_; }

 private:
  using Time = SteadyClock::time_point;

  void sample_load();
  void begin_round();
  void on_round_done(const PrincipalSet& shown);
  PrincipalSet shown_nodes() const;
  dashboard::NodeReport report() const;
  void add_connections(dashboard::NodeReport& made) const;
  std::string report_for_peer() const;
  dashboard::InstanceView view_of_instance(const InstanceRoute& route) const;
  void add_quorum(const InstanceRoute& route, dashboard::InstanceView& view) const;
  std::string name(PrincipalId node) const;

  Parts parts_;
  const ClientPort* client_port_ = nullptr;
  const StoreScrubber* scrubber_ = nullptr;
  revision::RevisionService* revisions_ = nullptr;
  const BackupMonitor* backup_ = nullptr;
  Time started_{};
  std::uint64_t memory_refusals_ = 0;  ///< At the latest sample.
  Time report_refusal_until_{};
  dashboard::LoadHistory load_;
  LoopTimer sample_timer_;
  dashboard::ReportExchange exchange_;
  std::vector<HttpListener::Respond> waiting_;
  Time next_round_{};  ///< The earliest time at which it may begin.
  LoopTimer round_timer_;
};

}  // namespace parley
