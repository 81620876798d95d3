// SPDX-License-Identifier: Apache-2.0
#include "apps/control/records/record_check.h"

#include <fmt/format.h>

#include <array>

#include "apps/control/code/kept_plugins.h"
#include "apps/control/recover/saved_state.h"
#include "apps/control/revision/revision_file.h"

namespace parley::records {
namespace {

Fault fault_of(const Read<std::string>& found) {
  if (const Damaged* const damage = std::get_if<Damaged>(&found))
    return damage->obstacle.empty() ? Fault::Damaged : Fault::Unreadable;
  return std::holds_alternative<Missing>(found) ? Fault::Missing : Fault::Different;
}

Finding finding_of(const FilePath& file, Fault fault, std::string_view outcome) {
  return {file, fmt::format("The file is {}. {}.", in_words(fault), outcome)};
}

void check_small_record(const Record& record, std::vector<Finding>& findings) {
  const Row& row = record.row();
  const Examination found = examine(record);
  for (const auto& [file, fault] : found.faulty) {
    if (!found.content) {
      findings.push_back(finding_of(file, fault, row.after_damage()));
    } else if (fault == Fault::Different) {
      // A checksum shows that only a crash between the two writes has left the difference.
      if (row.spare == Spare::Always) continue;
      findings.push_back({record.path(),
                          "The file differs from its spare copy, and has no checksum, so either "
                          "may be damaged. The next start writes both again."});
    } else if (fault != Fault::Missing || row.spare == Spare::Always || file == record.path()) {
      findings.push_back(
          finding_of(file, fault, "The next start writes it again from the other copy"));
    }
  }
}

}  // namespace

Examination examine(const Record& record, const std::optional<std::string>& known) {
  const std::vector<FilePath> copies = record.copies();
  std::vector<Read<std::string>> found;
  Examination result;
  for (const FilePath& copy : copies) {
    const auto* const text =
        std::get_if<std::string>(&found.emplace_back(record.read_copy(copy, known)));
    if (text != nullptr && !result.content) result.content = *text;
  }
  const auto is_right = [&](const Read<std::string>& each) {
    const auto* const text = std::get_if<std::string>(&each);
    return text != nullptr && *text == result.content;
  };
  if (std::ranges::all_of(found, is_right)) return result;
  if (known) result.content = known;
  for (std::size_t i = 0; i < copies.size(); ++i) {
    if (!is_right(found[i])) result.faulty.push_back({copies[i], fault_of(found[i])});
  }
  return result;
}

const char* in_words(Fault fault) {
  constexpr std::array words{"missing", "damaged", "unreadable", "different from its other copy"};
  return words.at(static_cast<std::size_t>(fault));
}

std::vector<Finding> check_records(const FilePath& directory) {
  std::vector<Finding> findings;
  const auto add = [&](Kind kind, const FilePath& file) {
    const Row& row = row_of(kind);
    findings.push_back(file.is_missing() ? finding_of(file, Fault::Missing, row.if_absent)
                                         : finding_of(file, Fault::Damaged, row.after_damage()));
  };
  for (const Record& record : records_in(directory)) {
    const Row& row = record.row();
    if (row.is_intact != nullptr || row.spare != Spare::None) check_small_record(record, findings);
    if (row.kind == Kind::SavedState && !recover::is_saved_state_intact(record.path()))
      add(row.kind, record.path());
  }
  for (const FilePath& file : KeptPlugins{{directory}}.faulty_copies())
    add(Kind::PluginBuild, file);
  if (const Record cluster{directory, Kind::Cluster}; !cluster.exists())
    add(Kind::Cluster, cluster.path());
  if (const Record state{directory, Kind::Revision};
      !state.exists() && revision::find_lost_revision(directory))
    add(Kind::Revision, state.path());
  return findings;
}

}  // namespace parley::records
