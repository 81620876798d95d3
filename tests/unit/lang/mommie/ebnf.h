// SPDX-License-Identifier: Apache-2.0
//
// A grammar in EBNF, taken at its word: it recognizes sources and makes random ones. Terminals
// stand in quotes; `name integer text time cpp checks` are kinds of tokens.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "apps/lang/mommie/front/token.h"
#include "core/base/prng.h"

namespace parley::mommie {

class Ebnf {
 public:
  explicit Ebnf(const std::string& text);

  const std::set<std::string>& terminals() const { return terminals_; }

  /// Whether the first rule describes all the tokens. If not, `reached` is the last one that
  /// some attempt got to.
  bool recognizes(const std::vector<Token>& tokens, std::size_t& reached) const;

  /// A source that follows the first rule, with one space between its words.
  std::string sentence(Prng& prng, int depth) const;

  /// Every alternative, optional part and repeated part, as "rule: its text".
  const std::set<std::string>& constructs() const { return constructs_; }
  /// Erases the constructs that occur in some parse of all the tokens.
  void erase_used(const std::vector<Token>& tokens, std::set<std::string>& unused) const;

 private:
  enum class Kind { Terminal, Rule, Sequence, Choice, Optional, Repeat };
  struct Node {
    Kind kind;
    std::string text{};
    std::vector<Node> parts{};
    std::string construct{};  ///< Empty unless it is one of constructs().
  };
  using Ends = std::set<std::size_t>;
  struct Matching;

  Node choice();
  Node sequence();
  Node item();
  std::string next();
  bool at(char c);

  Ends match(const Node& node, std::size_t at, Matching& matching) const;
  void write(const Node& node, Prng& prng, int depth, std::string& out) const;
  int height(const Node& node) const;
  /// Names the constructs inside the node, and returns its text.
  std::string label(Node& node, const std::string& rule);
  bool erase_used(const Node& node, std::size_t at, Ends ends, Matching& matching,
                  std::set<std::string>& unused) const;

  std::string text_;
  std::size_t at_ = 0;
  std::string first_;
  std::map<std::string, Node> rules_;
  std::map<std::string, int> heights_;
  std::set<std::string> terminals_;
  std::set<std::string> constructs_;
};

}  // namespace parley::mommie
