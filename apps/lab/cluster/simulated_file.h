// SPDX-License-Identifier: Apache-2.0
//
// A simulated host's files as the values of apps/control/start/file_proposal.h. The content of a
// document is its name in ClusterTables::Sources. A file has up to three settings: one that differs
// between all documents, the index of those that reloads roll out, and an erroneous one.
#pragma once

#include "apps/control/start/file_proposal.h"
#include "apps/lab/cluster/cluster_tables.h"

namespace parley {

/// The setting that each apply of another document changes.
inline constexpr const char* simulated_document_setting = "simulated.document";

DocumentSummary simulated_summary(const std::string& content);
FileProposal simulated_proposal(const ClusterTables& tables, const HostFiles& files);
/// The index in ClusterTables::Sources::settings. It fails for the erroneous setting.
Result<std::size_t> settings_index(const ClusterTables& tables,
                                   const revision::SettingValues& values);
Error file_error();

}  // namespace parley
