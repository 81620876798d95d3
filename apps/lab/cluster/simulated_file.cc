// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/simulated_file.h"

namespace parley {
namespace {

constexpr const char* reloaded_setting = "simulated.reload";
constexpr const char* erroneous_setting = "simulated.error";

}  // namespace

DocumentSummary simulated_summary(const std::string& content) {
  return {content, content, {{simulated_document_setting, content}, {reloaded_setting, "0"}}};
}

FileProposal simulated_proposal(const ClusterTables& tables, const HostFiles& files) {
  const ClusterTables::Sources& sources = tables.sources();
  FileProposal file{"its file",
                    simulated_summary(sources.read ? sources.documents[files.document] : "")};
  file.document.settings[reloaded_setting] = std::to_string(files.settings);
  if (files.has_error) file.document.settings[erroneous_setting] = "true";
  return file;
}

Result<std::size_t> settings_index(const ClusterTables& tables,
                                   const revision::SettingValues& values) {
  for (std::size_t i = 0; i < tables.sources().settings.size(); ++i) {
    if (revision::setting_in(values, reloaded_setting) == std::to_string(i) &&
        !values.contains(erroneous_setting))
      return i;
  }
  return file_error();
}

Error file_error() {
  return {ErrorCode::Configuration, "the deployment file has errors"};
}

}  // namespace parley
