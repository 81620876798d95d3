// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/witness_record.h"

#include "apps/control/records/record.h"

namespace parley {
namespace {

constexpr std::size_t reported_starts_max = 16;
constexpr std::size_t kept_lengths_max = 1'024;  ///< A hello has at most 64 KiB.

}  // namespace

WitnessRecord WitnessRecord::read(const FilePath& folder) {
  return records::Record{folder, records::Kind::Witness}.find_fields<WitnessRecord>().value_or(
      WitnessRecord{});
}

Status WitnessRecord::write(const FilePath& folder) const {
  return records::Record{folder, records::Kind::Witness}.write_fields(*this);
}

const LogMark* WitnessRecord::mark_of(InstanceId log, PrincipalId peer) const {
  return peers.contains(log) && peers.at(log).contains(peer) ? &peers.at(log).at(peer) : nullptr;
}

bool WitnessRecord::falls_short_of(InstanceId log, const LogMark& mark) const {
  if (mark.records == 0) return false;
  if (mark.directory != directory)
    return !std::ranges::contains(rejoined, log) &&
           (!inherited.contains(log) || inherited.at(log) < mark.records);
  if (mark.start < first_start) return false;
  if (mark.start - first_start >= starts.size()) return true;
  const ReportedStart& start = starts[mark.start - first_start];
  return start.token != mark.token ||
         (start.kept.contains(log) && start.kept.at(log) < mark.records);
}

void WitnessRecord::on_found(InstanceId log, std::uint64_t records, std::uint64_t own_token) {
  const auto lower = [&](LogLengths& lengths) {
    if (!lengths.contains(log) || records < lengths.at(log)) lengths[log] = records;
  };
  lower(inherited);
  for (ReportedStart& start : starts) {
    if (start.token != own_token) lower(start.kept);
  }
}

void WitnessRecord::forget(InstanceId log) {
  peers.erase(log);
  inherited.erase(log);
  std::erase(rejoined, log);
  for (ReportedStart& start : starts) start.kept.erase(log);
}

void WitnessRecord::add_start(std::uint64_t token) {
  starts.push_back({token});
  while (starts.size() > reported_starts_max ||
         (starts.size() > 1 && starts.size() * inherited.size() > kept_lengths_max)) {
    starts.erase(starts.begin());
    ++first_start;
  }
}

}  // namespace parley
