// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/programs/random_text.h"

#include <fstream>

#include "core/base/prng.h"
#include "tests/support/directories.h"

namespace parley::fuzz {

struct RandomText::Expansion {
  Prng prng;
  std::string text{};
  std::size_t alternatives = 0;
};

RandomText::RandomText(const std::string& name) {
  std::ifstream file{source_root() + "/tests/fuzz/programs/templates/" + name + ".txt"};
  std::string rule;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.front() == '#') continue;
    if (line.front() == '|') {
      rules_[rule].push_back(line.erase(0, 2));
    } else if (line.front() == ' ') {
      rules_.at(rule).back().append("\n").append(line, 2);
    } else {
      rule = line.substr(0, line.find(':'));
    }
  }
}

std::string RandomText::operator()(std::uint64_t seed) const {
  Expansion expansion{Prng{seed}};
  expand("source", 0, expansion);
  return expansion.text + '\n';
}

void RandomText::expand(const std::string& rule, int depth, Expansion& expansion) const {
  constexpr int depth_max = 7;
  const std::vector<std::string>& alternatives = rules_.at(rule);
  const std::string& text =
      alternatives[depth > depth_max ? 0 : expansion.prng.below(alternatives.size())];
  const std::string number = std::to_string(++expansion.alternatives);
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] != '$') {
      expansion.text += text[at++];
    } else if (text[at + 1] == '$') {
      expansion.text += number;
      at += 2;
    } else {
      const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", ++at);
      expand(text.substr(at, end - at), depth + 1, expansion);
      at = end;
    }
  }
}

}  // namespace parley::fuzz
