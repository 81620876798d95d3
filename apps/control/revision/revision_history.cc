// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision_history.h"

#include <fmt/format.h>

#include "apps/control/records/record.h"

namespace parley::revision {

PastRevision past_revision_of(const Revision& revision, PluginPins builds) {
  const AppliedSettings applied = revision.applied.value_or(AppliedSettings{});
  return {revision.number, revision.documents.back().content, applied.time_ms, applied.user,
          std::move(builds)};
}

Status add_to_history(const FilePath& directory, const PastRevision& revision) {
  const records::Record record{directory, records::Kind::PastRevision,
                               fmt::format("{:010}", revision.number)};
  if (record.find()) return {};
  if (Status stored = record.write_fields(revision); !stored) return stored;
  const auto all = records::records_in(directory, records::Kind::PastRevision);
  for (std::size_t i = 0; i + past_revisions_max < all.size(); ++i) all[i].discard();
  return {};
}

std::vector<PastRevision> read_history(const FilePath& directory) {
  std::vector<PastRevision> history;
  for (const records::Record& record :
       records::records_in(directory, records::Kind::PastRevision)) {
    std::optional<PastRevision> past = record.find_fields<PastRevision>();
    if (past && (history.empty() || history.back().number < past->number))
      history.push_back(*std::move(past));
  }
  return history;
}

}  // namespace parley::revision
