// SPDX-License-Identifier: Apache-2.0
//
// What generators of random sources have in common, whatever the language.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "core/base/prng.h"

namespace parley::fuzz {

/// Concatenates texts. Unlike the operands of `+` and the arguments of a call, the elements of a
/// braced list are evaluated from left to right, so every compiler makes the same random choices.
inline std::string join(std::initializer_list<std::string> parts) {
  std::string text;
  for (const std::string& part : parts) text += part;
  return text;
}

class RandomSource {
 protected:
  explicit RandomSource(std::uint64_t seed) : prng_(seed) {}

  std::size_t below(std::size_t bound) { return static_cast<std::size_t>(prng_.below(bound)); }
  bool chance(std::uint32_t percent) { return prng_.chance(percent * 10'000); }
  template <class T>
  const T& any_of(const std::vector<T>& list) {
    return list[below(list.size())];
  }

  /// A name that nothing else has; now and then one that means something to C++ or to Parley.
  std::string fresh(const std::string& wanted, const std::vector<std::string>& unlucky) {
    std::string name = chance(12) ? any_of(unlucky) : wanted;
    while (std::find(names_.begin(), names_.end(), name) != names_.end()) {
      name = wanted + std::to_string(++numbers_);
    }
    names_.push_back(name);
    return name;
  }
  void line(const std::string& text) { out_ += std::string(indent_, ' ') + text + '\n'; }

  Prng prng_;
  std::string out_;
  std::size_t indent_ = 0;
  std::vector<std::string> names_;  ///< That are taken.

 private:
  std::size_t numbers_ = 0;
};

}  // namespace parley::fuzz
