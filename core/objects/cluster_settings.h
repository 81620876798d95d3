// SPDX-License-Identifier: Apache-2.0
//
// What the replicas of one object agree on through its log besides its state: the cluster
// version, which selects the rules that entries are applied under, and the memory quota.
//
// A state starts at version 1, that of release 0.1.0. Links refuse that release, so any node may
// raise the version to 2. A higher version is agreed only when every member has announced in the
// log that it supports it. The version never goes down.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/api/managed_object.h"
#include "core/base/codec.h"
#include "core/base/principal_set.h"

namespace parley {

/// Every node that can join a cluster supports this version.
inline constexpr std::uint32_t cluster_version_baseline = 2;
/// From this version on, the state remembers calls by their ClientCallId (client_calls.h).
inline constexpr std::uint32_t cluster_version_client_ids = 3;
/// From this version on, methods and results may be large (large_values.h), and every member of
/// a backend with follower reads serves them.
inline constexpr std::uint32_t cluster_version_large_values = 4;
/// From this version on, an object may record blocked clients and defer methods for their sake.
inline constexpr std::uint32_t cluster_version_waits = 5;
/// The highest version whose rules this release implements.
inline constexpr std::uint32_t cluster_version_supported = 8;

/// A quota as one node proposes it.
struct QuotaProposal {
  enum class Kind : std::uint8_t {
    None,
    Set,    ///< The node knows every member's limit.
    Lower,  ///< It does not, so the quota may only go down.
    /// The state may grow by `bytes` in this method. For backends with one state per partition,
    /// where no state knows the total.
    Headroom,
  };
  Kind kind = Kind::None;
  std::uint64_t bytes = 0;

  /// The logged quota after this proposal.
  std::uint64_t applied_to(std::uint64_t quota) const;
  friend bool operator==(const QuotaProposal&, const QuotaProposal&) = default;
};

/// A change of settings. It travels in front of a method and takes effect before it.
struct SettingsChange {
  std::uint32_t version = cluster_version_baseline;  ///< One that the sender knows to be agreed.
  QuotaProposal quota{};
};

/// One node's statement of the highest version that it supports.
struct VersionAnnouncement {
  PrincipalId node{};
  std::uint32_t supported = cluster_version_supported;
  std::uint64_t epoch = 0;  ///< Of the members, as that node knows them.
  PrincipalSet members{};
};

void write_change(Writer& out, const SettingsChange& change);
/// Total; a malformed one fails the reader.
SettingsChange read_change(Reader& in);
void write_announcement(Writer& out, const VersionAnnouncement& announcement);
VersionAnnouncement read_announcement(Reader& in);

class ClusterSettings {
 public:
  std::uint32_t version() const { return version_; }
  std::uint64_t quota() const { return quota_; }
  /// The highest version that the node supports, according to its latest announcement.
  std::uint32_t announced_by(PrincipalId node) const;
  /// Whether applying the change would make a difference.
  bool is_changed_by(const SettingsChange& change) const;

  void apply(const SettingsChange& change);
  void apply(const VersionAnnouncement& announcement);

  /// Starts with the version in every format, so that any release can read that much.
  void encode(Writer& out) const;
  /// Total. Of a version above `supported`, only the version is read.
  static std::optional<ClusterSettings> decode(ByteView bytes, std::uint32_t supported);

 private:
  std::uint32_t version_ = 1;
  std::uint64_t quota_ = no_memory_quota;
  std::uint64_t epoch_ = 0;
  PrincipalSet members_{};  ///< Of the highest epoch that was announced.
  std::map<PrincipalId, std::uint32_t> announced_{};
};

/// Ends the process with a message unless this node supports the version. Going on would apply
/// entries under the wrong rules, and the replicas would diverge silently.
void require_cluster_version(std::uint32_t version, std::uint32_t supported);

}  // namespace parley
