// SPDX-License-Identifier: Apache-2.0
//
// Tells apart clusters that have the same file and the same keys, such as one that was rebuilt and
// its former self. A cluster's identity is the history id of its earliest object, which its
// founders drew at random. The revision records the ids, so the identity outlives that object.
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/field_codec.h"
#include "apps/control/revision/revision.h"

namespace parley::revision {

/// An identity has so many ids of each kind, because its nodes may host different objects.
inline constexpr std::size_t identity_ids_max = 8;

struct ClusterIdentity {
  HistoryIds known{};       ///< The earliest in the node's revision, or else in its logs.
  HistoryIds hosted{};      ///< The earliest in its logs.
  std::uint64_t store = 0;  ///< As Lineage::identity. 0: the store has never belonged to a cluster.
  bool has_revision = false;
  friend bool operator==(const ClusterIdentity&, const ClusterIdentity&) = default;
};

auto fields_of(MaybeConst<ClusterIdentity> auto& i) {
  return std::tie(i.known, i.hosted, i.store, i.has_revision);
}

ClusterIdentity identity_of(const Revision& revision, HistoryIds hosted, std::uint64_t store = 0);

enum class Kinship : std::uint8_t { Same, Other, Unknown };
/// By the earliest instance that both know.
Kinship compare_ids(const HistoryIds& left, const HistoryIds& right);

/// A node keeps a copy of its ids beside its stores, because it fetches a revision before it opens
/// them. None if the file is missing or damaged.
HistoryIds read_history_ids(const FilePath& directory);
Status write_history_ids(const FilePath& directory, const HistoryIds& ids);

}  // namespace parley::revision
