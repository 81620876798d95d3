// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/first_contact.h"

#include "apps/control/revision/cluster_identity.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

constexpr std::string_view contact_file = "contact";
constexpr std::string_view known_cluster_file = "cluster.known";
constexpr std::string_view contact_none = "none\n";
constexpr std::string_view contact_made = "made\n";

}  // namespace

Contact read_contact(const FilePath& directory) {
  const Result<std::string> text = (directory / contact_file).read();
  if (text && *text == contact_none) return Contact::None;
  return text && *text == contact_made ? Contact::Made : Contact::Unknown;
}

bool is_unused(const FilePath& directory) {
  return read_contact(directory) == Contact::None && revision::read_history_ids(directory).empty();
}

Status record_new_directory(const FilePath& directory, const Boot& boot) {
  const auto is_empty = [](const auto& log) { return last_of(log.second).value == 0; };
  const bool is_new = boot.loss == DataLoss::None && std::ranges::all_of(boot.recovered, is_empty);
  if (!is_new || !(directory / "cluster.toml").is_file() ||
      !(directory / contact_file).is_missing())
    return {};
  return (directory / contact_file).replace(view_of(contact_none));
}

Status record_contact(const FilePath& directory) {
  if (read_contact(directory) != Contact::None) return {};
  return (directory / contact_file).replace(view_of(contact_made));
}

Status record_known_cluster(const FilePath& directory) {
  if (!(directory / "cluster.toml").is_file() || knows_cluster(directory)) return {};
  return (directory / known_cluster_file).replace({});
}

bool knows_cluster(const FilePath& directory) {
  return (directory / known_cluster_file).is_file() ||
         !revision::read_history_ids(directory).empty();
}

}  // namespace parley
