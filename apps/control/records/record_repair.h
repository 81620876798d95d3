// SPDX-License-Identifier: Apache-2.0
//
// Writes the damaged and missing copies of a node's records again. A start has only the other copy
// to go by. A running node also knows what it has last written, so it restores a record of which no
// copy is left.
#pragma once

#include <map>

#include "apps/control/control_log.h"
#include "apps/control/records/record.h"
#include "apps/service/service_driver.h"

namespace parley {
class StoreInspector;
}  // namespace parley

namespace parley::records {

/// Returns the warnings for the log. A record that stops the node is left to its reader.
/// Precondition: the process has locked and claimed the directory, and its node does not run yet.
std::vector<std::string> repair_at_start(const FilePath& directory);

/// The passes over a running node's directory. One thread at a time may use it, while others write
/// the records.
class Patrol {
 public:
  explicit Patrol(FilePath directory) : directory_(std::move(directory)) {}

  struct Outcome {
    std::vector<std::string> warnings{};
    bool has_repaired = false;
  };
  /// Repairs only what the previous pass has found too. If the whole directory has been replaced,
  /// the node stops meanwhile, and so writes nothing into the new one.
  Outcome pass();

 private:
  struct Watched {
    Record record;
    bool is_suspect = false;
    std::string warning{};  ///< The latest, which is not repeated while the fault lasts.
  };

  /// Returns false if the record has been removed on purpose.
  static bool visit(Watched& watched, std::optional<std::string>& known, Outcome& outcome);

  FilePath directory_;
  std::map<std::string, Watched> watched_;  ///< By path.
};

/// Runs a Patrol away from the node's thread, so that a hung disk does not hold that up.
class RecordWatch {
 public:
  /// The references outlive it.
  RecordWatch(const FilePath& directory, ServiceDriver& driver, StoreInspector& inspector,
              ControlLog& log);

 private:
  void on_timer();

  StoreInspector& inspector_;
  ControlLog& log_;
  std::shared_ptr<Patrol> patrol_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley::records
