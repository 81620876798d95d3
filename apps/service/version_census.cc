// SPDX-License-Identifier: Apache-2.0
#include "apps/service/version_census.h"

#include <algorithm>
#include <utility>

#include "core/api/membership.h"
#include "core/base/limits.h"

namespace parley {
namespace {

/// The replica may since have been rolled back to a release that sends no report.
constexpr Duration release_report_lifetime = 2s;

}  // namespace

void VersionCensus::observe(const std::map<PrincipalId, std::uint64_t>& message_counts,
                            Duration now) {
  for (const auto& [node, messages] : message_counts) {
    Activity& known = activity_[node];
    if (known.messages != messages) known = {messages, now};
  }
}

PrincipalSet VersionCensus::running(Duration now) const {
  PrincipalSet nodes;
  for (const auto& [node, activity] : activity_) {
    if (now - activity.at < silence_max) nodes.insert(node);
  }
  return nodes;
}

Bytes VersionCensus::report(const Release& own, Duration now) const {
  Bytes bytes;
  Writer out{bytes};
  out.varint(static_cast<std::uint64_t>(now / 1ms));
  out.varint(own.supported);
  out.varint(own.current);
  out.flag(own.is_founder);
  out.principals(running(now) & gateways_);
  return bytes;
}

void VersionCensus::receive(PrincipalId node, ByteView report, Duration now) {
  Reader in{report};
  Report read{in.varint(),
              {in.varint(), in.varint(), in.flag()},
              in.principals(limits::principals_count_max),
              now};
  if (!in.ok() || !replicas_.contains(node)) {
    reports_.erase(node);
  } else if (!reports_.contains(node) || reports_[node].sent_at != read.sent_at) {
    reports_[node] = std::move(read);
  }
}

std::uint64_t VersionCensus::reached_version() const {
  std::vector<std::uint64_t> versions;
  versions.reserve(reports_.size());
  for (const auto& [replica, known] : reports_) versions.push_back(known.release.current);
  std::ranges::sort(versions, std::greater{});
  const std::size_t faulty = faulty_max(replicas_.size());
  // Only equal reports count. A faulty replica could otherwise choose a version between those of
  // two correct ones, although the cluster has skipped it.
  for (std::size_t i = 0; i + faulty < versions.size(); ++i) {
    if (versions[i] == versions[i + faulty]) return versions[i];
  }
  return 0;
}

PrincipalSet VersionCensus::excused(std::uint32_t version, Duration now) {
  const std::size_t faulty = faulty_max(replicas_.size());
  PrincipalSet lacking = replicas_;
  std::size_t founders = 0;
  for (const auto& [replica, known] : reports_) {
    if (known.release.supported < version || now - known.received_at > release_report_lifetime)
      continue;
    lacking.erase(replica);
    founders += known.release.is_founder ? 1 : 0;
  }
  if (lacking.size() > faulty) {
    quorum_since_.reset();
    return {};
  }
  quorum_since_ = quorum_since_.value_or(now);
  const bool is_new = founders + faulty >= replicas_.size();
  if (now - *quorum_since_ < (is_new ? founding_wait_max : silence_max)) {
    return lacking.empty() ? replicas_ : PrincipalSet{};
  }
  if (!is_new && !(lacking & running(now)).empty()) return {};
  PrincipalSet nodes = replicas_;
  (gateways_ - PrincipalSet{self_}).for_each([&](PrincipalId gateway) {
    const auto witnesses = std::ranges::count_if(reports_, [&](const auto& each) {
      return !lacking.contains(each.first) && each.second.running.contains(gateway);
    });
    if (std::cmp_less_equal(witnesses, faulty)) nodes.insert(gateway);
  });
  return nodes;
}

}  // namespace parley
