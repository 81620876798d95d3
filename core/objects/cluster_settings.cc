// SPDX-License-Identifier: Apache-2.0
#include "core/objects/cluster_settings.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "core/base/limits.h"

namespace parley {
namespace {

constexpr int exit_code_configuration = 78;

std::uint32_t read_cluster_version(Reader& in) {
  const std::uint64_t version = in.varint();
  if (version < cluster_version_baseline || version > UINT32_MAX) in.fail();
  return static_cast<std::uint32_t>(version);
}

PrincipalId read_announcer(Reader& in) {
  const std::uint64_t node = in.varint();
  if (node >= limits::principals_count_max) in.fail();
  return PrincipalId{static_cast<std::uint32_t>(node)};
}

}  // namespace

std::uint64_t QuotaProposal::applied_to(std::uint64_t quota) const {
  if (kind == Kind::Set) return bytes;
  return kind == Kind::Lower ? std::min(quota, bytes) : quota;
}

void write_change(Writer& out, const SettingsChange& change) {
  out.varint(change.version);
  out.u8(static_cast<std::uint8_t>(change.quota.kind));
  out.varint(change.quota.bytes);
}

SettingsChange read_change(Reader& in) {
  SettingsChange change{.version = read_cluster_version(in)};
  const std::uint8_t kind = in.u8();
  if (kind > static_cast<std::uint8_t>(QuotaProposal::Kind::Headroom)) in.fail();
  change.quota = {static_cast<QuotaProposal::Kind>(kind), in.varint()};
  return change;
}

void write_announcement(Writer& out, const VersionAnnouncement& announcement) {
  out.varint(announcement.node.value);
  out.varint(announcement.supported);
  out.varint(announcement.epoch);
  out.principals(announcement.members);
}

VersionAnnouncement read_announcement(Reader& in) {
  return {read_announcer(in), read_cluster_version(in), in.varint(),
          in.principals(limits::principals_count_max)};
}

std::uint32_t ClusterSettings::announced_by(PrincipalId node) const {
  const auto found = announced_.find(node);
  return found == announced_.end() ? cluster_version_baseline : found->second;
}

bool ClusterSettings::is_changed_by(const SettingsChange& change) const {
  return change.version > version_ || change.quota.applied_to(quota_) != quota_;
}

void ClusterSettings::apply(const SettingsChange& change) {
  version_ = std::max(version_, change.version);
  quota_ = change.quota.applied_to(quota_);
}

void ClusterSettings::apply(const VersionAnnouncement& announcement) {
  version_ = std::max(version_, cluster_version_baseline);
  if (announcement.epoch >= epoch_) {
    epoch_ = announcement.epoch;
    members_ = announcement.members;
  }
  // The latest announcement counts, so a node that was downgraded withdraws its support.
  announced_.erase(announcement.node);
  if (announcement.supported > cluster_version_baseline) {
    announced_[announcement.node] = announcement.supported;
  }
  if (members_.empty()) return;
  std::uint32_t common = UINT32_MAX;
  members_.for_each([&](PrincipalId member) { common = std::min(common, announced_by(member)); });
  version_ = std::max(version_, common);
}

void ClusterSettings::encode(Writer& out) const {
  out.varint(version_);
  out.varint(quota_ + 1);  // No quota wraps around to 0.
  out.varint(epoch_);
  out.principals(members_);
  out.varint(announced_.size());
  for (const auto& [node, supported] : announced_) {
    out.varint(node.value);
    out.varint(supported);
  }
}

std::optional<ClusterSettings> ClusterSettings::decode(ByteView bytes, std::uint32_t supported) {
  Reader in{bytes};
  ClusterSettings settings;
  settings.version_ = read_cluster_version(in);
  if (in.ok() && settings.version_ > supported) return settings;
  settings.quota_ = in.varint() - 1;
  settings.epoch_ = in.varint();
  settings.members_ = in.principals(limits::principals_count_max);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const PrincipalId node = read_announcer(in);
    if (!settings.announced_.empty() && node <= settings.announced_.rbegin()->first) in.fail();
    settings.announced_[node] = read_cluster_version(in);
  }
  return in.finished(std::move(settings));
}

void require_cluster_version(std::uint32_t version, std::uint32_t supported) {
  if (version <= supported) return;
  static_cast<void>(std::fprintf(
      stderr,
      "error: the cluster is at cluster version %u, and this release of Parley supports "
      "versions up to %u. The node stops without applying the newer entries; its data is "
      "intact. Install the release that the other members run and start it again.\n",
      version, supported));
  std::_Exit(exit_code_configuration);
}

}  // namespace parley
