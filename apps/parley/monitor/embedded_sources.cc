// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/embedded_sources.h"

#include "core/base/assert.h"
#include "parley_monitor_page.h"
#include "parley_monitoring_json.h"
#include "parley_monitoring_yaml.h"
#include "parley_operating.h"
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
  for (const EmbeddedFile& file : embedded_runbooks) {
    documents.emplace("runbooks/" + std::string{file.path}, file.text);
  }
  for (const EmbeddedFile& file : embedded_operating) {
    documents.emplace("operating/" + std::string{file.path}, file.text);
  }
  return documents;
}

std::map<std::string, std::string> monitor_page_files() {
  std::map<std::string, std::string> files;
  for (const EmbeddedFile& file : embedded_monitor_page) files.emplace(file.path, file.text);
  return files;
}

}  // namespace parley
