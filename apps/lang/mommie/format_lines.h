// SPDX-License-Identifier: Apache-2.0
//
// Runs of tokens as lines that fit. For the format*.cc files only.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/layout.h"
#include "apps/lang/mommie/format.h"
#include "apps/lang/mommie/format_joints.h"

namespace parley::mommie {

/// Breaks what is too long where it binds weakest, and lets what follows stand deeper.
class LineBreaker {
 public:
  LineBreaker(std::string_view source, const std::vector<Token>& tokens,
              const std::vector<Joint>& joints, std::vector<FormattedLine>& lines)
      : source_(source), tokens_(tokens), joints_(joints), lines_(lines) {}

  /// The tokens [begin, end) on one line.
  std::string text(std::size_t begin, std::size_t end) const;
  bool fits(std::size_t begin, std::size_t end, std::size_t indent) const;
  /// Effect: adds the lines. `continues`: this is the rest of a line that was broken.
  void add(std::size_t begin, std::size_t end, std::size_t indent, bool continues = false);

 private:
  /// How much a break is to be avoided; `places` are the tokens before which it would be.
  struct Breaks {
    std::size_t weight;
    std::vector<std::size_t> places;
  };
  Breaks weakest(std::size_t begin, std::size_t end) const;
  std::size_t weight_before(std::size_t token, bool& defines) const;
  void add_constraints(std::size_t begin, std::size_t open, std::size_t end, std::size_t indent);
  void fill(std::size_t begin, std::size_t end, std::size_t indent, const Breaks& breaks);

  std::string_view source_;
  const std::vector<Token>& tokens_;
  const std::vector<Joint>& joints_;
  std::vector<FormattedLine>& lines_;
};

}  // namespace parley::mommie
