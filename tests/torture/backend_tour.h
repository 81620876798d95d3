// SPDX-License-Identifier: Apache-2.0
//
// Moves a loaded store from backend to backend with `parley apply`, while clients write and read.
// Without kills no call may fail, and watches, blocked clients and subscribers must carry over. It
// prints the longest write of each handover, and that of a failover for comparison.
#pragma once

#include <atomic>

#include "tests/torture/cluster.h"
#include "tests/torture/history_file.h"
#include "tests/torture/ledger.h"

namespace parley::torture {

/// Reports every finding with Cluster::note. The caller checks the history.
void run_backend_tour(const Options& options, Cluster& cluster, HistoryFile& history,
                      Ledger& ledger, const std::atomic<bool>& stopping);

}  // namespace parley::torture
