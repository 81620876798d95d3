// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/clients.h"
#include "apps/lab/run/workloads.h"

namespace parley {
namespace {

class EtcdWorkload final : public Workload {
 public:
  EtcdWorkload(RunContext& run, const WorkloadPlan& plan)
      : run_(run),
        count_(plan.clients),
        clients_(run.nodes, *etcd_lab::served_object(run.tables.deployment, plan.object), count_,
                 run.seed) {}

  void on_calm() override {
    is_calm_ = true;
    clients_.wind_down();
  }
  void on_alarm(std::uint64_t /*token*/) override { run_.violate(clients_.ledger().violation()); }
  bool is_done() const override { return is_calm_ && clients_.unfinished().empty(); }
  std::string unfinished() const override { return is_calm_ ? clients_.unfinished() : ""; }

  void finish(RunReport& report) override {
    clients_.ledger().audit();
    run_.violate(clients_.ledger().violation());
    report.callers += count_;
    if (is_done()) report.callers_done += count_;
    run_.add_checks(report, clients_.ledger().tallies());
  }

 private:
  RunContext& run_;
  std::uint32_t count_;
  etcd_lab::Clients clients_;
  bool is_calm_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_etcd_clients(RunContext& run, const WorkloadPlan& plan) {
  return std::make_unique<EtcdWorkload>(run, plan);
}

}  // namespace parley
