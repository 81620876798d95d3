// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/embedded_sources.h"

#include <span>

#include "core/base/assert.h"
#include "parley_guide.h"
#include "parley_monitor_page.h"
#include "parley_monitoring_json.h"
#include "parley_monitoring_yaml.h"
#include "parley_operating.h"
#include "parley_reference.h"
#include "parley_runbooks.h"

namespace parley {

std::string_view shipped_monitoring_file(std::string_view path) {
  std::string_view text;
  for (const EmbeddedFile& file : embedded_monitoring_yaml) {
    if (file.path == path) text = file.text;
  }
  for (const EmbeddedFile& file : embedded_monitoring_json) {
    if (file.path == path) text = file.text;
  }
  PARLEY_ASSERT(!text.empty());
  return text;
}

std::map<std::string, std::string_view> operator_documents() {
  std::map<std::string, std::string_view> documents;
  const auto add = [&](const std::string& folder, std::span<const EmbeddedFile> files) {
    for (const EmbeddedFile& file : files)
      documents.emplace(folder + std::string{file.path}, file.text);
  };
  add("guide/", embedded_guide);
  add("operating/", embedded_operating);
  add("reference/", embedded_reference);
  add("runbooks/", embedded_runbooks);
  return documents;
}

std::map<std::string, std::string> monitor_page_files() {
  std::map<std::string, std::string> files;
  for (const EmbeddedFile& file : embedded_monitor_page) files.emplace(file.path, file.text);
  return files;
}

}  // namespace parley
