// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision_history.h"

#include <fmt/core.h>

#include "apps/control/revision/checked_record.h"

namespace parley::revision {

constexpr std::string_view history_folder = "applied.files";

PastRevision past_revision_of(const Revision& revision, PluginPins builds) {
  const AppliedSettings applied = revision.applied.value_or(AppliedSettings{});
  return {revision.number, revision.documents.back().content, applied.time_ms, applied.user,
          std::move(builds)};
}

Status add_to_history(const FilePath& directory, const PastRevision& revision) {
  const FilePath folder = directory / history_folder;
  const FilePath file = folder / fmt::format("{:010}", revision.number);
  if (file.is_file()) return {};
  if (Status made = folder.make_directory(); !made) return made;
  if (Status written = write_checked_record(file, revision); !written) return written;
  const std::vector<FilePath> files = folder.readable_entries();
  for (std::size_t i = 0; i + past_revisions_max < files.size(); ++i) files[i].discard();
  return {};
}

std::vector<PastRevision> read_history(const FilePath& directory) {
  std::vector<PastRevision> history;
  for (const FilePath& file : (directory / history_folder).readable_entries()) {
    std::optional<PastRevision> past = read_checked_record<PastRevision>(file);
    if (past && (history.empty() || history.back().number < past->number))
      history.push_back(*std::move(past));
  }
  return history;
}

}  // namespace parley::revision
