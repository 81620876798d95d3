// SPDX-License-Identifier: Apache-2.0
//
// Decides when the cluster version of an object with a Byzantine backend may rise. Its replicas
// make no calls, so they report their releases to the gateways, which announce the version.
//
// A replica of an earlier release stops at the first entry of a later version. The version
// therefore waits for every running node, and never rises before n - f replicas support it. A new
// cluster waits only briefly for the other f, so that a faulty replica cannot hold it back. Pure.
#pragma once

#include <map>
#include <optional>

#include "core/base/codec.h"
#include "core/base/duration.h"

namespace parley {

class VersionCensus {
 public:
  /// A node that has sent nothing for this long is not waited for.
  static constexpr Duration silence_max = 10s;
  static constexpr Duration founding_wait_max = 1s;

  /// What a replica says about itself.
  struct Release {
    std::uint64_t supported = 0;
    std::uint64_t current = 0;  ///< The cluster version of its state.
    bool is_founder = false;    ///< It started without data.
  };

  VersionCensus(PrincipalId self, PrincipalSet replicas, PrincipalSet gateways)
      : self_(self), replicas_(std::move(replicas)), gateways_(std::move(gateways)) {}

  /// Notes which nodes are running, from the number of messages that each has sent to this one.
  void observe(const std::map<PrincipalId, std::uint64_t>& message_counts, Duration now);
  /// A replica's report.
  Bytes report(const Release& own, Duration now) const;
  /// Takes the latest report of a node, which may be the same as before. Accepts any bytes.
  void receive(PrincipalId node, ByteView report, Duration now);

  /// The highest cluster version that f + 1 replicas report alike, or 0.
  std::uint64_t reached_version() const;
  /// The nodes whose announcement this version need not wait for: none, or else all replicas and
  /// the gateways that are not running.
  PrincipalSet excused(std::uint32_t version, Duration now);

 private:
  struct Report {
    std::uint64_t sent_at = 0;  ///< By the replica's clock. It tells a new report from the last.
    Release release{};
    PrincipalSet running{};  ///< The gateways that the replica receives messages from.
    Duration received_at{};
  };
  struct Activity {
    std::uint64_t messages = 0;
    Duration at{};
  };

  PrincipalSet running(Duration now) const;

  PrincipalId self_;
  PrincipalSet replicas_;
  PrincipalSet gateways_;
  std::map<PrincipalId, Report> reports_;
  std::map<PrincipalId, Activity> activity_;
  std::optional<Duration> quorum_since_;  ///< Of replicas that support the version.
};

}  // namespace parley
