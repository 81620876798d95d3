// SPDX-License-Identifier: Apache-2.0
//
// Answers `GET /status`: writes this node's report, collects those of its peers, and summarizes
// them (apps/control/status). Callers that ask at about the same time share one round of requests,
// so the cost does not grow with their number. It only reads the node's parts, and reads the
// configuration again for each report. Belongs to the node's thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "apps/control/status/status_reporter.h"
#include "apps/host/dashboard/load_history.h"
#include "apps/host/dashboard/report_exchange.h"
#include "apps/host/dashboard/resource_use.h"
#include "apps/host/node/node_service.h"

namespace parley {

class NodeReporter {
 public:
  /// All of them outlive the reporter.
  struct Parts {
    EventLoop& loop;
    const Tables& tables;
    PrincipalId self;
    const Driver& driver;
    Links& links;
    const StatusReporter& status;
    const ProcessFacts& process;
  };

  explicit NodeReporter(const Parts& parts);

  /// Begins to record the load. `client_port` may be null. Precondition: the node has booted.
  void start(const ClientPort* client_port);
  /// Returns false if the frame is not a request for a report or a reply to one.
  bool on_frame(PrincipalId from, ByteView frame) { return exchange_.on_frame(from, frame); }
  void serve_status(HttpListener::Respond respond);
  void tell_of(const NodeFollower& follower) { follower_ = &follower; }
  void set_refused_certificates(std::set<std::string> uses) {
    refused_certificates_ = std::move(uses);
  }
  /// Why the node does not listen on one of its addresses. Empty: it listens on all.
  void set_listen_failure(std::string cause) { listen_failure_ = std::move(cause); }
  /// As NodeEnvironment::add_port_facts.
  void add_port_facts(dashboard::NodeReport& made) const;

 private:
  using Time = SteadyClock::time_point;

  void sample_load();
  void begin_round();
  void on_round_done(const PrincipalSet& shown);
  dashboard::NodeReport report() const;
  std::string report_for_peer() const;

  Parts parts_;
  const ClientPort* client_port_ = nullptr;
  const NodeFollower* follower_ = nullptr;
  std::uint64_t memory_refusals_ = 0;  ///< At the latest sample.
  Time report_refusal_until_{};
  dashboard::LoadHistory load_;
  dashboard::DiskUse disk_use_;
  LoopTimer sample_timer_;
  dashboard::ReportExchange exchange_;
  std::vector<HttpListener::Respond> waiting_;
  Time next_round_{};  ///< The earliest time at which it may begin.
  LoopTimer round_timer_;
  std::set<std::string> refused_certificates_;
  std::string listen_failure_;
};

}  // namespace parley
