// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/cluster_identity.h"

#include "apps/control/records/record.h"

namespace parley::revision {
namespace {

HistoryIds earliest_of(HistoryIds ids) {
  while (ids.size() > identity_ids_max) ids.erase(std::prev(ids.end()));
  return ids;
}

}  // namespace

ClusterIdentity identity_of(const Revision& revision, HistoryIds hosted, std::uint64_t store) {
  HistoryIds known = revision.histories.value_or(HistoryIds{});
  known.insert(hosted.begin(), hosted.end());
  return {earliest_of(std::move(known)), earliest_of(std::move(hosted)), store,
          !revision.is_first()};
}

Kinship compare_ids(const HistoryIds& left, const HistoryIds& right) {
  for (const auto& [instance, id] : left) {
    const auto other = right.find(instance);
    if (other == right.end()) continue;
    return id == other->second ? Kinship::Same : Kinship::Other;
  }
  return Kinship::Unknown;
}

HistoryIds read_history_ids(const FilePath& directory) {
  return records::Record{directory, records::Kind::Histories}.find_fields<HistoryIds>().value_or(
      HistoryIds{});
}

Status write_history_ids(const FilePath& directory, const HistoryIds& ids) {
  return records::Record{directory, records::Kind::Histories}.write_fields(ids);
}

}  // namespace parley::revision
