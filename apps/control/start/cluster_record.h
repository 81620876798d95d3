// SPDX-License-Identifier: Apache-2.0
//
// What a node's data directory says about itself (`cluster.toml`): whose data it
// holds, and which backend and store wrote each object's. Data of another cluster
// or backend is refused, never reinterpreted; nor is data whose meaning an edited
// deployment would change: logs name principals and objects by their numbers, and
// begin with the members that the deployment had.
//
// Two clusters may have the same deployment, but never a secret in common. A node
// adds secrets and replaces some, so one that it had at its last start is enough.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "apps/control/file_path.h"
#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley {

struct Numbering;

using Warn = std::function<void(const std::string& message)>;

struct ClusterRecord {
  std::string deployment;
  std::string node;
  std::string principals;              ///< All names, in order.
  std::set<std::string> fingerprints;  ///< Of the secrets that the node has.
  /// Of each durable store the number that it was given, and keeps, when it was made.
  std::map<std::string, std::string> stores;
  struct Written {
    std::uint16_t instance = 0;  ///< Its number.
    std::string members;         ///< Names, in order, of those it began with.
    std::string type;
    std::string backend;
    std::string store;
    friend bool operator==(const Written&, const Written&) = default;
  };
  std::map<std::string, Written> objects;
  /// The mechanisms that sign the proofs which this node's Byzantine replicas store.
  std::set<std::string> signatures{};
  std::set<std::string> accepted_signatures{};  ///< Those that it can verify. Not stored.
  /// By object: the backends whose data its program takes over. Not stored.
  std::map<std::string, std::vector<std::string>> earlier_backends{};
  /// The numbers of all instances by name, once they differ from the positions in the file.
  std::map<std::string, std::string> numbers{};
  /// The store with the recovery guard's log. Empty: that of the first guarded object.
  std::string guard_store{};
  /// Not stored. Until their data is erased, these objects are recorded as NAME#NUMBER.
  std::vector<InstanceId> deleted{};
  friend bool operator==(const ClusterRecord&, const ClusterRecord&) = default;
};

/// As ClusterRecord::Written::backend.
std::string backend_identity(const ObjectEntry& object);

/// What the record of this node must say under `tables`, but for its stores.
ClusterRecord cluster_record(const Tables& tables, PrincipalId self,
                             std::set<std::string> fingerprints);

std::string encode_cluster_record(const ClusterRecord& record);
/// nullopt: not as encode_cluster_record writes it.
std::optional<ClusterRecord> decode_cluster_record(std::string_view text);

/// Effect: compares with the directory's record and writes it anew when something
/// was added. Objects that are no longer deployed stay recorded. Returns the record.
/// A spare copy of the file takes its place if only the copy fits. It also removes the records of
/// deleted objects, whose names a new object may take.
Result<ClusterRecord> claim_directory(const FilePath& directory, const ClusterRecord& wanted,
                                      const Warn& warn);

/// Returns the error that claim_directory would, and writes nothing.
Status check_directory(const FilePath& directory, const ClusterRecord& wanted);

/// The directory's record, unless no copy is well formed, or two such copies differ. The file has
/// no checksum, so only claim_directory can choose between those.
std::optional<ClusterRecord> read_intact_record(const FilePath& directory);

/// The first copy that is well formed.
std::optional<ClusterRecord> read_cluster_record(const FilePath& directory);

/// The records of the deployment's nodes that have a directory on this machine.
std::vector<ClusterRecord> local_records(const FilePath& data_dir, const Deployment& deployment);
/// The numbers that those records give to instances.
Numbering recorded_numbering(const FilePath& data_dir, const Deployment& deployment);

/// Effect: durable, and whole or not at all.
Status write_cluster_record(const FilePath& directory, const ClusterRecord& record);

}  // namespace parley
