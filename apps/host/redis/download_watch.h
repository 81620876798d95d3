// SPDX-License-Identifier: Apache-2.0
//
// Ends the downloads of RDB files when the old data that they hold takes too much memory. The
// client then lacks the mark that ends the file, and reports a failure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/host/os/copy_guard.h"
#include "apps/host/os/log.h"
#include "apps/host/redis/connection.h"

namespace parley::resp {

class DownloadWatch {
 public:
  DownloadWatch(EventLoop& loop, std::string node)
      : node_(std::move(node)), timer_(loop, [this] { poll(); }) {}

  void add(const std::shared_ptr<Connection>& connection, const ObjectStatus& object) {
    if (!guard_) guard_.emplace(object.memory_quota, object.memory_used.value_or(0));
    connections_.push_back(connection);
    timer_.start_after(CopyGuard::poll_interval);
  }

 private:
  void poll() {
    const bool is_exceeded = guard_ && guard_->is_exceeded();
    std::erase_if(connections_, [&](const std::weak_ptr<Connection>& each) {
      const std::shared_ptr<Connection> connection = each.lock();
      if (connection == nullptr || !connection->session().downloads()) return true;
      if (!is_exceeded) return false;
      log_warning(node_,
                  "the download of an RDB file was ended, because the data that clients have "
                  "changed since it began takes too much memory");
      connection->disconnect();
      return true;
    });
    if (connections_.empty()) return guard_.reset();
    timer_.start_after(CopyGuard::poll_interval);
  }

  std::string node_;
  std::optional<CopyGuard> guard_;  ///< Since the oldest download began.
  std::vector<std::weak_ptr<Connection>> connections_;
  LoopTimer timer_;
};

}  // namespace parley::resp
