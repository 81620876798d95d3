// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/lang/mommie/ebnf.h"

#include <algorithm>
#include <tuple>

namespace parley::mommie {
namespace {

/// Each is a token, or two that touch.
const std::set<std::string> token_kinds = {"name", "integer", "text", "time", "cpp", "checks"};

constexpr int endless = 1'000;

}  // namespace

// Reading the grammar.

Ebnf::Ebnf(const std::string& text) : text_(text) {
  while (!at('\0')) {
    const std::string name = next();
    if (first_.empty()) first_ = name;
    next();                              // =
    rules_.try_emplace(name, choice());  // The first definition of a rule wins.
    next();                              // ;
  }
  for (auto& [name, rule] : rules_) label(rule, name);
  for (const auto& [name, rule] : rules_) heights_[name] = endless;
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    for (const auto& [name, rule] : rules_) heights_[name] = std::min(endless, 1 + height(rule));
  }
}

bool Ebnf::at(char c) {
  at_ = std::min(text_.find_first_not_of(" \n", at_), text_.size());
  return (at_ == text_.size() ? '\0' : text_[at_]) == c;
}

/// A word, a text in quotes or a single sign.
std::string Ebnf::next() {
  const bool quoted = at('"');
  std::size_t end = at_ + 1;
  if (quoted) end = text_.find('"', end) + 1;
  while (!quoted && std::isalpha(static_cast<unsigned char>(text_[at_])) != 0 &&
         std::isalpha(static_cast<unsigned char>(text_[end])) != 0) {
    ++end;
  }
  const std::string word = text_.substr(at_, end - at_);
  at_ = end;
  return word;
}

Ebnf::Node Ebnf::choice() {
  Node node{Kind::Choice};
  do {
    if (at('|')) next();
    node.parts.push_back(sequence());
  } while (at('|'));
  return node;
}

Ebnf::Node Ebnf::sequence() {
  Node node{Kind::Sequence};
  while (!at('|') && !at(';') && !at(')') && !at(']') && !at('}') && !at('\0')) {
    node.parts.push_back(item());
  }
  return node;
}

Ebnf::Node Ebnf::item() {
  const std::string word = next();
  if (word == "(" || word == "[" || word == "{") {
    const Kind kind = word == "(" ? Kind::Choice : word == "[" ? Kind::Optional : Kind::Repeat;
    Node node{kind, {}, {choice()}};
    next();
    return node;
  }
  if (word.front() != '"') return {Kind::Rule, word};
  terminals_.insert(word.substr(1, word.size() - 2));
  return {Kind::Terminal, word.substr(1, word.size() - 2)};
}

// Recognizing: every way to go on, remembered by rule and place.

struct Ebnf::Matching {
  const std::vector<Token>& tokens;
  std::map<std::pair<std::size_t, std::string_view>, Ends> known;
  std::size_t reached = 0;
  std::set<std::tuple<const Node*, std::size_t, std::size_t>> used{};
};

bool Ebnf::recognizes(const std::vector<Token>& tokens, std::size_t& reached) const {
  Matching matching{tokens, {}};
  const bool whole = match({Kind::Rule, first_}, 0, matching).contains(tokens.size() - 1);
  reached = matching.reached;
  return whole;
}

Ebnf::Ends Ebnf::match(const Node& node, std::size_t at, Matching& matching) const {
  const auto& tokens = matching.tokens;
  const Token& token = tokens[at];
  matching.reached = std::max(matching.reached, at);
  switch (node.kind) {
    case Kind::Terminal: {
      if (token.kind != TokenKind::End && token.text == node.text) return {at + 1};
      const bool pair = node.text.size() == 2 && token.text.size() == 1 && at + 1 < tokens.size() &&
                        tokens[at + 1].begin == token.end &&
                        token.text + tokens[at + 1].text == node.text;
      return pair ? Ends{at + 2} : Ends{};
    }
    case Kind::Rule: {
      const auto kind = [&](TokenKind wanted) {
        return token.kind == wanted ? Ends{at + 1} : Ends{};
      };
      if (node.text == "name") return kind(TokenKind::Name);
      if (node.text == "integer") return kind(TokenKind::Integer);
      if (node.text == "text") return kind(TokenKind::Text);
      if (node.text == "cpp" || node.text == "checks") return kind(TokenKind::Code);
      if (node.text == "time") {
        const bool is = token.kind == TokenKind::Integer && tokens[at + 1].kind == TokenKind::Name;
        return is ? Ends{at + 2} : Ends{};
      }
      const auto key = std::pair{at, std::string_view{node.text}};
      if (const auto known = matching.known.find(key); known != matching.known.end()) {
        return known->second;
      }
      return matching.known[key] = match(rules_.at(node.text), at, matching);
    }
    case Kind::Choice: {
      Ends ends;
      for (const Node& part : node.parts) ends.merge(match(part, at, matching));
      return ends;
    }
    case Kind::Sequence: {
      Ends ends = {at};
      for (const Node& part : node.parts) {
        Ends further;
        for (const std::size_t end : ends) further.merge(match(part, end, matching));
        ends = std::move(further);
      }
      return ends;
    }
    case Kind::Optional:
    case Kind::Repeat:
      break;
  }
  Ends ends = {at};
  for (Ends latest = ends; !latest.empty();) {
    Ends further;
    for (const std::size_t end : latest) further.merge(match(node.parts.front(), end, matching));
    latest.clear();
    for (const std::size_t end : further) {
      if (ends.insert(end).second && node.kind == Kind::Repeat) latest.insert(end);
    }
  }
  return ends;
}

// Writing.

int Ebnf::height(const Node& node) const {
  int result = node.kind == Kind::Choice ? endless : 0;
  switch (node.kind) {
    case Kind::Terminal:
    case Kind::Optional:
    case Kind::Repeat:
      return 0;
    case Kind::Rule:
      return token_kinds.contains(node.text) ? 0 : heights_.at(node.text);
    case Kind::Choice:
      for (const Node& part : node.parts) result = std::min(result, height(part));
      return result;
    case Kind::Sequence:
      for (const Node& part : node.parts) result = std::max(result, height(part));
      return result;
  }
  return result;
}

std::string Ebnf::sentence(Prng& prng, int depth) const {
  std::string text;
  write({Kind::Rule, first_}, prng, depth, text);
  return text;
}

void Ebnf::write(const Node& node, Prng& prng, int depth, std::string& out) const {
  const auto pick = [&](std::initializer_list<const char*> words) {
    out += std::string{std::data(words)[prng.below(words.size())]} + ' ';
  };
  switch (node.kind) {
    case Kind::Terminal:
      out += node.text + ' ';
      return;
    case Kind::Rule: {
      if (node.text == "name") return pick({"a", "slot", "votedBallot", "Replica", "x2"});
      if (node.text == "integer") return pick({"0", "7", "123456"});
      if (node.text == "text") return pick({"\"\"", "\"a -- \\\"b\""});
      if (node.text == "time") return pick({"20 ms", "1 s"});
      if (node.text == "cpp") return pick({"{{{ a; }}}", "{{{\n  b(); }}}"});
      if (node.text == "checks") return pick({"{}", "{ DEFINE a == {1}; }"});
      // What reaches as far as it can would take what follows.
      const bool open = node.text == "open";
      if (open) out += "( ";
      write(rules_.at(node.text), prng, depth - 1, out);
      if (open) out += ") ";
      return;
    }
    case Kind::Sequence:
      for (const Node& part : node.parts) write(part, prng, depth, out);
      return;
    case Kind::Choice: {
      std::vector<const Node*> fit;
      int least = endless;
      for (const Node& part : node.parts) least = std::min(least, height(part));
      for (const Node& part : node.parts) {
        if (height(part) <= std::max(depth, least)) fit.push_back(&part);
      }
      return write(*fit[prng.below(fit.size())], prng, depth, out);
    }
    case Kind::Optional:
    case Kind::Repeat: {
      const bool fits = height(node.parts.front()) < depth;
      const std::uint64_t chance = fits ? prng.below(8) : 0;
      std::uint64_t times = chance < 5 ? 0 : chance < 7 || node.kind == Kind::Optional ? 1 : 3;
      for (; times > 0; --times) write(node.parts.front(), prng, depth, out);
      return;
    }
  }
}

// Measuring which parts of the grammar a source uses.

std::string Ebnf::label(Node& node, const std::string& rule) {
  if (node.kind == Kind::Terminal) return '"' + node.text + '"';
  if (node.kind == Kind::Rule) return node.text;
  std::string text;
  for (Node& part : node.parts) {
    const std::string own = label(part, rule);
    const bool is_group = node.kind == Kind::Sequence && part.kind == Kind::Choice;
    if (!text.empty()) text += node.kind == Kind::Choice ? " | " : " ";
    text += is_group ? "( " + own + " )" : own;
    if (node.kind == Kind::Sequence || (node.kind == Kind::Choice && node.parts.size() == 1))
      continue;
    part.construct = rule + ": " + own;
    while (!constructs_.insert(part.construct).second) part.construct += " (again)";
  }
  if (node.kind == Kind::Optional) return "[ " + text + " ]";
  return node.kind == Kind::Repeat ? "{ " + text + " }" : text;
}

void Ebnf::erase_used(const std::vector<Token>& tokens, std::set<std::string>& unused) const {
  if (unused.empty()) return;
  Matching matching{tokens, {}};
  erase_used({Kind::Rule, first_}, 0, {tokens.size() - 1}, matching, unused);
}

/// Returns whether the node can lead from `at` to one of `ends`, and visits every way to do so.
bool Ebnf::erase_used(const Node& node, std::size_t at, Ends ends, Matching& matching,
                      std::set<std::string>& unused) const {
  const Ends possible = match(node, at, matching);
  std::erase_if(ends, [&](std::size_t end) { return !possible.contains(end); });
  if (ends.empty()) return false;
  std::erase_if(ends,
                [&](std::size_t end) { return !matching.used.emplace(&node, at, end).second; });
  if (ends.empty()) return true;
  unused.erase(node.construct);
  if (node.kind == Kind::Rule && !token_kinds.contains(node.text)) {
    erase_used(rules_.at(node.text), at, ends, matching, unused);
  } else if (node.kind == Kind::Repeat) {
    for (auto begin = possible.rbegin(); begin != possible.rend(); ++begin) {
      if (erase_used(node.parts.front(), *begin, ends, matching, unused)) ends.insert(*begin);
    }
  } else if (node.kind == Kind::Sequence) {
    std::vector<Ends> begins(node.parts.size());
    begins.front() = {at};
    for (std::size_t i = 1; i < begins.size(); ++i) {
      for (const std::size_t begin : begins[i - 1])
        begins[i].merge(match(node.parts[i - 1], begin, matching));
    }
    for (std::size_t i = begins.size(); i-- > 0; ends = begins[i]) {
      std::erase_if(begins[i], [&](std::size_t begin) {
        return !erase_used(node.parts[i], begin, ends, matching, unused);
      });
    }
  } else {
    for (const Node& part : node.parts) erase_used(part, at, ends, matching, unused);
  }
  return true;
}

}  // namespace parley::mommie
