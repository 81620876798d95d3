// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision_file.h"

#include "apps/control/records/record.h"
#include "apps/control/revision/revision_history.h"
#include "apps/control/start/cluster_record.h"

namespace parley::revision {

Result<RegistryState> read_revision_file(const FilePath& directory) {
  const records::Record record{directory, records::Kind::Revision};
  if (!record.exists() && !records::Record{directory, records::Kind::SeenRevision}.exists())
    return RegistryState{};
  const records::Read<std::string> found = record.read();
  if (const auto* const content = std::get_if<std::string>(&found))
    return decode_registry_state(view_of(*content)).value();
  const auto* const damage = std::get_if<records::Damaged>(&found);
  return damage == nullptr || damage->obstacle.empty() ? lost_revision_error(directory)
                                                       : record.refusal(*damage);
}

Status write_revision_file(const FilePath& directory, const RegistryState& state) {
  Status status = directory.make_directory();
  if (status)
    status =
        records::Record{directory, records::Kind::Revision}.write(encode_registry_state(state));
  return status ? note_revision(directory, state) : status;
}

Status note_revision(const FilePath& directory, const RegistryState& stored) {
  if (!records::Record{directory, records::Kind::Revision}.exists()) return {};
  SeenRevision seen;
  if (const std::optional<Revision> decided = decode_revision(stored.decided))
    seen = {decided->generation().number, decided->generation().id, decided->version};
  return records::Record{directory, records::Kind::SeenRevision}.update_fields(seen);
}

bool LostRevision::is_replaced_by(const Revision& offered) const {
  const Generation generation = offered.generation();
  if (!seen) return offered.number >= number || offered.recovery.has_value();
  if (generation.number != seen->generation) return generation.number > seen->generation;
  return generation.id == seen->generation_id && offered.version >= seen->version &&
         offered.number >= number;
}

std::optional<LostRevision> find_lost_revision(const FilePath& directory) {
  const records::Read<std::string> found =
      records::Record{directory, records::Kind::Revision}.read();
  const auto* const damage = std::get_if<records::Damaged>(&found);
  if (std::holds_alternative<std::string>(found) ||
      (damage != nullptr && !damage->obstacle.empty()))
    return std::nullopt;
  const records::Record seen{directory, records::Kind::SeenRevision};
  LostRevision lost{seen.find_fields<SeenRevision>()};
  const std::vector<PastRevision> history = read_history(directory);
  if (!history.empty()) lost.number = history.back().number;
  // Only the name of an instance that `parley apply` has created contains a dot.
  const auto was_applied = [](const auto& log) { return log.first.contains('.'); };
  const std::optional<ClusterRecord> cluster = read_intact_record(directory);
  lost.has_existed = (lost.seen && lost.seen->version > 0) || lost.number > 0 ||
                     (cluster && std::ranges::any_of(cluster->objects, was_applied));
  if (damage == nullptr && !lost.has_existed && !seen.exists()) return std::nullopt;
  return lost;
}

Error lost_revision_error(const FilePath& directory) {
  return {ErrorCode::Io,
          records::Record{directory, records::Kind::Revision}.path().string() +
              " and its spare copy are damaged or missing. Keep the directory. The node fetches "
              "the revision when it starts with a valid file that lists it and a running peer. If "
              "it has no peer, restore that file from a copy made after the last apply"};
}

Status replace_lost_revision(const FilePath& directory, const Revision& taken) {
  // The marker comes first, or the node could vote after a crash between the two writes.
  Status status = directory.make_directory();
  if (status) status = records::Record{directory, records::Kind::LostRevision}.write({});
  if (!status) return status;
  return write_revision_file(directory, {taken.is_first() ? Bytes{} : encode_revision(taken)});
}

}  // namespace parley::revision
