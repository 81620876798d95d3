// SPDX-License-Identifier: Apache-2.0
//
// Ensures that a node replays the log of a program only with the code that wrote it. The file
// NUMBER.code in its directory records that code. Other code gets the state from it
// (apps/assembly/program_upgrade.h), at a start or while the node runs. An object whose backend is
// a program has such a record too, but changes its code only by a handover.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "apps/control/node_environment.h"
#include "apps/control/revision/revision.h"

namespace parley {

class ProgramCodes {
 public:
  using ReadTables =
      std::function<Result<std::shared_ptr<const Tables>>(const revision::Document& document)>;

  /// `environment` outlives it.
  explicit ProgramCodes(NodeEnvironment& environment) : environment_(environment) {}

  /// Before the kernel takes these tables and logs. It replaces the logs that other code wrote, and
  /// adds those of the running programs whose code changes.
  Status prepare(const Tables& next, std::map<InstanceId, Recovered>& logs, bool is_boot);

  /// Whether the declarations allow the tables to start from this directory. It writes nothing.
  static Status check(const FilePath& directory, const Tables& tables, PrincipalId self,
                      const ReadTables& read);

  /// The documents that the node needs to read the logs in this directory.
  static std::vector<revision::Document> documents_in(const FilePath& directory);

 private:
  Status claim(const Tables& next, const ProgramEntry& program, Recovered& log, bool is_running);
  Status claim(const ObjectEntry& object, const Recovered& log);
  Status follow_document(const Tables& next, const ProgramEntry& program);

  NodeEnvironment& environment_;
  std::map<InstanceId, SharedBytes> documents_;  ///< As recorded.
};

}  // namespace parley
