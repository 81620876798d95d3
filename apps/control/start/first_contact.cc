// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/first_contact.h"

#include "apps/control/records/record.h"
#include "apps/control/revision/cluster_identity.h"
#include "core/kernel/log_entry.h"

namespace parley {

bool is_claimed(const FilePath& directory) {
  return records::Record{directory, records::Kind::Cluster}.exists();
}

Contact read_contact(const FilePath& directory) {
  const std::optional<std::string> text = records::Record{directory, records::Kind::Contact}.find();
  if (!text) return Contact::Unknown;
  return *text == records::contact_none ? Contact::None : Contact::Made;
}

bool is_unused(const FilePath& directory) {
  return read_contact(directory) == Contact::None && revision::read_history_ids(directory).empty();
}

Status record_new_directory(const FilePath& directory, const Boot& boot) {
  const auto is_empty = [](const auto& log) { return last_of(log.second).value == 0; };
  const bool is_new = boot.loss == DataLoss::None && std::ranges::all_of(boot.recovered, is_empty);
  const records::Record contact{directory, records::Kind::Contact};
  if (!is_new || !is_claimed(directory) || contact.exists()) return {};
  return contact.write(view_of(records::contact_none));
}

Status record_contact(const FilePath& directory) {
  if (read_contact(directory) != Contact::None) return {};
  return records::Record{directory, records::Kind::Contact}.write(view_of(records::contact_made));
}

Status record_known_cluster(const FilePath& directory) {
  if (!is_claimed(directory) || knows_cluster(directory)) return {};
  return records::Record{directory, records::Kind::KnownCluster}.write({});
}

bool knows_cluster(const FilePath& directory) {
  return records::Record{directory, records::Kind::KnownCluster}.exists() ||
         !revision::read_history_ids(directory).empty();
}

}  // namespace parley
