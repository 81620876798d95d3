// SPDX-License-Identifier: Apache-2.0
//
// The files of the latest revisions that a node has run, for `parley config history`, `config get`
// and `apply --revision`. Each node keeps its own, so it lacks those that it has skipped.
#pragma once

#include "apps/control/file_path.h"
#include "apps/control/revision/field_codec.h"
#include "apps/control/revision/revision.h"

namespace parley::revision {

inline constexpr std::size_t past_revisions_max = 50;

struct PastRevision {
  std::uint64_t number = 0;
  std::string content{};      ///< As in Document.
  std::uint64_t time_ms = 0;  ///< 0: unknown, like an empty user.
  std::string user{};
  std::optional<PluginPins> plugins{};  ///< The builds that this node ran with it.
};

auto fields_of(MaybeConst<PastRevision> auto& p) {
  return std::tie(p.number, p.content, p.time_ms, p.user, p.plugins);
}

PastRevision past_revision_of(const Revision& revision, PluginPins builds);
/// Does nothing if the directory has the revision already. Otherwise it also drops the oldest.
Status add_to_history(const FilePath& directory, const PastRevision& revision);
/// The oldest is first.
std::vector<PastRevision> read_history(const FilePath& directory);

}  // namespace parley::revision
