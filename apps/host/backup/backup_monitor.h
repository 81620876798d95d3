// SPDX-License-Identifier: Apache-2.0
//
// Runs the backups that [backup] asks of one node, follows changes of the deployment, and reports
// metrics. Belongs to the node's thread.
#pragma once

#include <map>
#include <memory>

#include "apps/host/os/metrics.h"
#include "apps/service/backup/backup_settings.h"
#include "apps/service/object_service.h"

namespace parley {

class BackupWriter;
class NodeHealth;
class ObjectBackup;
namespace dashboard {
struct NodeReport;
}  // namespace dashboard

class BackupMonitor {
 public:
  /// The arguments outlive it. Precondition: both have started.
  BackupMonitor(ObjectService& objects, const NodeHealth& health);
  ~BackupMonitor();

  /// Queues the last tails.
  void stop();
  void add_metrics(MetricsText& out) const;
  void add_to(dashboard::NodeReport& report) const;

 private:
  void poll();

  ObjectService& objects_;
  const NodeHealth& health_;
  BackupSettings settings_;
  std::unique_ptr<BackupWriter> writer_;  ///< Null until the deployment has a [backup].
  std::map<std::string, std::unique_ptr<ObjectBackup>> backups_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
