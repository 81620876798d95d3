// SPDX-License-Identifier: Apache-2.0
//
// Runs a node's Reconciler in production, and serves the routes of change_view.h. Files are read
// and written on the host's thread. Belongs to the node's thread.
#pragma once

#include <filesystem>

#include "apps/control/revision/reconciler.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/revision/change_view.h"
#include "apps/host/revision/revision_source.h"

namespace parley {
class Links;
class MetricsText;
namespace dashboard {
struct NodeReport;
}  // namespace dashboard
}  // namespace parley

namespace parley::revision {

class RevisionService final : private ReconcilerHost {
 public:
  struct Parts {
    EventLoop& loop;
    EventLoop& host_loop;
    ObjectService& service;
    Links& links;
    RevisionSource& source;
    std::function<void(ReloadRequest, Reloader::Done)> reload;
    MemberChanger::Progress progress;
    std::filesystem::path directory;
  };

  RevisionService(Parts parts, RegistryState stored);

  /// Returns false unless the frame is an authentic one of the registry.
  bool on_frame(PrincipalId from, ByteView frame);
  void serve(const HttpRequest& request, const HttpListener::Respond& respond);
  bool is_starting(InstanceId instance) const { return reconciler_.is_starting(instance); }
  void add_to(dashboard::NodeReport& report);
  void add_metrics(MetricsText& out) const;

 private:
  using Planning = std::function<Result<ChangePlan>(const Revision& current, const Survey& survey,
                                                    const DocumentReader& read)>;

  void send(PrincipalId to, ByteView message) override;
  void store(const RegistryState& state, Done done) override;
  void adopt(SharedRevision revision, bool check_only, Done done) override;
  std::uint64_t memory_free_bytes() override;
  void on_stored(const Revision& revision) override;

  Result<Planning> planning_of(const HttpRequest& request) const;
  void plan(const Planning& planning, bool applies, const HttpListener::Respond& respond);
  void on_planned(const ChangePlan& plan, bool applies, const HttpListener::Respond& respond);
  ChangeView view();

  Parts parts_;
  Reconciler reconciler_;
  std::string logged_;
  std::uint64_t memory_free_bytes_ = 0;
  SteadyClock::time_point memory_read_at_{};
};

}  // namespace parley::revision
