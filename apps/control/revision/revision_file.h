// SPDX-License-Identifier: Apache-2.0
//
// The file `revision` in a node's directory, and its spare copy. Neither exists before the first
// `parley apply`. A node that has lost both takes the revision from a peer (start/cluster_join.h),
// and then abstains, because it may have forgotten a promise (abstention.h).
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/messages.h"
#include "core/base/result.h"

namespace parley::revision {

/// The state is empty if the node has never stored one. It is an error if no copy is left intact.
Result<RegistryState> read_revision_file(const FilePath& directory);
Status write_revision_file(const FilePath& directory, const RegistryState& state);
/// Records the version of a stored state in `revision.seen`, which earlier releases did not write.
Status note_revision(const FilePath& directory, const RegistryState& stored);

struct SeenRevision {
  std::uint64_t generation = 0;
  std::uint64_t generation_id = 0;
  std::uint64_t version = 0;  ///< 0: the node has only voted on the first revision.
};

auto fields_of(MaybeConst<SeenRevision> auto& s) {
  return std::tie(s.generation, s.generation_id, s.version);
}

/// What the other records tell about a state of which no copy is left.
struct LostRevision {
  std::optional<SeenRevision> seen{};
  std::uint64_t number = 0;  ///< The latest that the node is known to have run.
  bool has_existed = false;  ///< The node had a revision, so it must not start from its file.

  /// An earlier revision could bring back an instance whose log the node has erased.
  bool is_replaced_by(const Revision& offered) const;
};

/// Nullopt if a copy is intact or only cannot be opened, or if nothing shows that one has existed.
std::optional<LostRevision> find_lost_revision(const FilePath& directory);
/// For a start that cannot ask a peer.
Error lost_revision_error(const FilePath& directory);
/// `taken` is revision 0 if the cluster has no revision yet.
Status replace_lost_revision(const FilePath& directory, const Revision& taken);

}  // namespace parley::revision
