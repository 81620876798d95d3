// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/record_keeper.h"

namespace parley {

void RecordKeeper::check(ControlLog& log) {
  // If the whole directory was replaced, the node stops before it would write into the new one.
  constexpr unsigned checks_before_writing = 3;
  constexpr unsigned checks_between_writes = 30;
  if (std::optional<ClusterRecord> found = read_intact_record(directory_)) {
    known_ = std::move(found);
    failed_checks_ = 0;
  } else if (known_ && ++failed_checks_ % checks_between_writes == checks_before_writing) {
    const Status written = write_cluster_record(directory_, *known_);
    log.log(LogLevel::Warning, directory_.string() +
                                   ": cluster.toml or its spare copy was damaged or missing; " +
                                   (written ? "both were written again" : written.error().message));
  }
}

}  // namespace parley
