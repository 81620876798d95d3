// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/campaign/document_reader.h"

#include <mutex>

#include "apps/host/startup/opened_deployment.h"

namespace parley {

revision::DocumentReader file_document_reader(
    const std::vector<std::filesystem::path>& directories) {
  using Key = std::tuple<std::string, std::vector<std::string>, std::map<std::string, InstanceId>,
                         decltype(revision::Document::members)>;
  struct Cache {
    std::mutex mutex;
    std::map<Key, revision::Contents> files;
  };
  return [directories, cache = std::make_shared<Cache>()](
             const revision::Document& document) -> Result<revision::Contents> {
    const std::scoped_lock lock{cache->mutex};
    const Key key{document.content, document.principals, document.instances, document.members};
    if (const auto known = cache->files.find(key); known != cache->files.end())
      return known->second;
    const Numbering numbering = numbering_for(document);
    std::string problems;
    auto opening = open_deployment(document.content, {.directories = directories,
                                                      .exploration = true,
                                                      .problems = &problems,
                                                      .numbering = &numbering});
    auto* const opened = std::get_if<OpenedDeployment>(&opening);
    if (opened == nullptr) return Error{ErrorCode::Configuration, problems};
    return cache->files
        .emplace(key, revision::Contents{std::move(opened->deployment),
                                         std::move(opened->catalogue),
                                         {},
                                         std::move(opened->assumptions)})
        .first->second;
  };
}

}  // namespace parley
