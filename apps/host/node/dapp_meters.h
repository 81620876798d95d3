// SPDX-License-Identifier: Apache-2.0
//
// Counts the calls of a node's DApps by procedure and outcome, and logs the errors in their
// procedures. It belongs to the node's thread.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/host/languages/dapp_view.h"
#include "core/kernel/node.h"

namespace parley {

class MetricsText;

class DAppMeters {
 public:
  /// Finds the node's DApps. Call it again after each reload.
  void watch(const Tables& tables, const Node& node);
  void on_notes(const std::vector<NodeOutput::Noted>& notes);
  void add_metrics(MetricsText& out) const;

 private:
  static constexpr std::array outcomes{"ok", "refused", "not_applied", "unknown"};

  struct Watched {
    std::string name;
    std::unique_ptr<const DAppView> view;
    std::vector<std::string> procedures{};
    std::vector<std::array<std::uint64_t, outcomes.size()>> calls{};            ///< By procedure.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> errors{};  ///< By place.
  };

  void log_error_in(Watched& watched, const Note& note) const;

  std::string node_name_;
  std::map<InstanceId, Watched> watched_;
};

}  // namespace parley
