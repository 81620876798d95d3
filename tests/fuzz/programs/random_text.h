// SPDX-License-Identifier: Apache-2.0
//
// Generates sources from the files in templates/. Such a file is a list of rules:
//
//   # A comment.
//   name:
//   | an alternative, which may continue
//     on indented lines
//   | another one, with a $rule in it
//
// `$rule` becomes a random alternative of that rule, and `$$` a number that is different in each
// expansion of an alternative. The first alternative of a rule must not be recursive.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace parley::fuzz {

class RandomText {
 public:
  /// `name` is that of a file in templates/, without its extension.
  explicit RandomText(const std::string& name);

  /// Expands the rule `source`. The text depends on the file and the seed alone.
  std::string operator()(std::uint64_t seed) const;

 private:
  struct Expansion;
  void expand(const std::string& rule, int depth, Expansion& expansion) const;

  std::map<std::string, std::vector<std::string>> rules_;
};

}  // namespace parley::fuzz
