// SPDX-License-Identifier: Apache-2.0
//
// What scripts and libraries have in common: a first line such as `#!lua flags=no-writes`, and the
// subcommands of SCRIPT and FUNCTION that are alike.
#pragma once

#include <algorithm>
#include <vector>

#include "plugins/object/kv/arguments.h"

namespace parley::kv::script {

/// The parts between the separators that are not empty, at most 64.
inline std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty() && parts.size() < 64) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    if (!part.empty()) parts.push_back(part);
    text.remove_prefix(std::min(text.size(), part.size() + 1));
  }
  return parts;
}

struct Source {
  std::vector<std::string_view> shebang{};  ///< Its words, the first with `#!`. Empty: none.
  std::string_view body{};                  ///< It keeps the line break, for the line numbers.

  explicit Source(std::string_view text) : body(text) {
    if (!text.starts_with("#!")) return;
    const std::string_view line = text.substr(0, text.find('\n'));
    shebang = split_at(line, " \t\r");
    body.remove_prefix(line.size());
  }
};

/// Whether the words after FLUSH are valid.
inline bool is_flush_mode(Words options) {
  return options.empty() ||
         (options.size() == 1 && (is_word(options[0], "sync") || is_word(options[0], "async")));
}

/// A script is over before the next command runs.
inline CommandReply not_busy() {
  return {CommandReply::Failure{"NOTBUSY No scripts in execution right now."}};
}

}  // namespace parley::kv::script
