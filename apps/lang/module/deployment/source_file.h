// SPDX-License-Identifier: Apache-2.0
//
// Reads the program that a `source` key names.
#pragma once

#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/token.h"

namespace parley {

/// `expected` describes the key for an error message. nullopt: the error has been reported.
inline std::optional<SourceText> read_source_file(Reading& reading, const TomlValue& value,
                                                  const char* expected) {
  if (value.kind != TomlValue::Kind::String) {
    report_type(reading, "source", expected, value);
    return std::nullopt;
  }
  const std::optional<std::string> path = decode_path(reading, "source", value);
  if (!path) return std::nullopt;
  std::optional<std::string> text = source_text_of(reading, *path, value.span);
  if (!text) return std::nullopt;
  return SourceText{*path, *std::move(text)};
}

}  // namespace parley
