// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/backup_origin.h"

#include <fmt/format.h>

#include <charconv>

#include "apps/control/records/record.h"
#include "apps/control/revision/cluster_identity.h"

namespace parley {

bool is_same_cluster(const BackupIdentity& left, const BackupIdentity& right) {
  const revision::Kinship kinship = revision::compare_ids(left.cluster, right.cluster);
  if (kinship != revision::Kinship::Unknown) return kinship == revision::Kinship::Same;
  return left.writer != 0 && left.writer == right.writer;
}

BackupIdentity read_backup_identity(const FilePath& directory) {
  BackupIdentity identity{revision::read_history_ids(directory)};
  if (const auto text = records::Record{directory, records::Kind::BackupWriter}.find())
    std::from_chars(text->data(), text->data() + text->size(), identity.writer, 16);
  return identity;
}

Status write_backup_writer(const FilePath& directory, std::uint64_t writer) {
  if (Status made = directory.make_directory(); !made) return made;
  return records::Record{directory, records::Kind::BackupWriter}.write(
      view_of(fmt::format("{:016x}\n", writer)));
}

std::partial_ordering compare_in_log(const BackupPoint& left, const BackupPoint& right) {
  const BackupOrigin& one = *left.origin;
  const BackupOrigin& other = *right.origin;
  if (one.is_legacy() || other.is_legacy()) return std::partial_ordering::unordered;
  if (&one == &other) return left.position.methods <=> right.position.methods;
  // The successor of a handover has a higher number than its source.
  if (one.instance != other.instance) return one.instance.value <=> other.instance.value;
  // A log in memory that has no id may have begun again at any restart.
  if (one.history != other.history || (one.history == 0 && !one.is_durable))
    return std::partial_ordering::unordered;
  if (left.position.methods > 0 && right.position.methods > 0)
    return left.position.methods <=> right.position.methods;
  return left.position.entries <=> right.position.entries;
}

bool is_later(const BackupPoint& left, const BackupPoint& right) {
  const std::partial_ordering order = compare_in_log(left, right);
  return std::is_gt(order) || (!std::is_lt(order) && left.time_ms > right.time_ms);
}

}  // namespace parley
