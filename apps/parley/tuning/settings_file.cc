// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/settings_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/text_file.h"
#include "apps/text/suggestion.h"
#include "core/base/limits.h"
#include "core/text/text.h"

namespace parley::tune {

SettingsFile::SettingsFile(const std::filesystem::path& file) : name_(file.string()) {
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  if (!text) {
    report(SourceSpan{}, "cannot be read: " + text.error().message);
    return;
  }
  Diagnostics diagnostics;
  if (std::optional<TomlValue> tree = parse_toml(*text, diagnostics)) root_ = *std::move(tree);
  for (const Diagnostic& one : diagnostics.sorted()) report(one.primary.span, one.message);
}

void SettingsFile::allow_only(const TomlValue& table, const std::vector<std::string>& keys) {
  for (const TomlEntry& entry : table.entries) {
    if (std::ranges::find(keys, entry.key) != keys.end()) continue;
    report(entry.key_span,
           fmt::format("expected {}, found the key '{:.80}'", listed(keys), entry.key));
  }
}

void SettingsFile::report(const TomlEntry& entry, const std::string& expected) {
  report(entry.key_span, fmt::format("{:.80}: expected {}, found {:.80}", entry.key, expected,
                                     toml_text(entry.value)));
}

void SettingsFile::report(SourceSpan place, const std::string& message) {
  if (!problems_.empty()) problems_ += '\n';
  problems_ += name_;
  if (place.somewhere()) problems_ += fmt::format(":{}", place.begin.line);
  problems_ += ": " + printable(message);
}

Status SettingsFile::status() const {
  if (problems_.empty()) return {};
  return Error{ErrorCode::Configuration, problems_};
}

}  // namespace parley::tune
