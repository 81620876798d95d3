// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/format_joints.h"

#include <algorithm>
#include <initializer_list>

#include "apps/lang/properties/front/analyze.h"

namespace parley::properties {
namespace {

bool is_any(const Token& token, std::initializer_list<std::string_view> texts) {
  return std::any_of(texts.begin(), texts.end(),
                     [&](std::string_view text) { return token.is(text); });
}

bool is_name(const Token& token, std::initializer_list<std::string_view> texts) {
  return token.kind == TokenKind::Name &&
         std::find(texts.begin(), texts.end(), token.text) != texts.end();
}

/// Reads the tokens once, knowing the section and what is open.
class JointReader {
 public:
  explicit JointReader(const std::vector<Token>& tokens)
      : tokens_(tokens), joints_(tokens.size()) {}

  std::vector<Joint> run() {
    for (; at_ < tokens_.size(); ++at_) {
      const bool closes = is_any(here(), {")", "]", "}"}) || closes_type();
      const char opener = closes && !open_.empty() ? open_.back() : ' ';
      if (closes && !open_.empty()) open_.pop_back();
      Joint& joint = joints_[at_];
      joint.is_block = opener == 'b';
      joint.spaced = at_ > 0 && is_spaced(opener);
      joint.depth = open_.size();
      joint.may_break = joint.spaced && at_ > 0 && breaks_after(before());
      joint.dotted = is_dotted();
      if (joint.dotted) joint.spaced = false;
      take();
    }
    return std::move(joints_);
  }

 private:
  const Token& here() const { return tokens_[at_]; }
  const Token& before() const { return tokens_[at_ - 1]; }
  const Token& next(std::size_t ahead = 1) const {
    return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
  }
  /// What the innermost open bracket is: ( [ s(et) b(lock) t(ype)
  bool inside(char kind) const { return !open_.empty() && open_.back() == kind; }

  void take() {
    const Token& token = here();
    if (is_any(token, {"interface", "properties", "bindings", "rules", "conditions"}) &&
        next().is("{")) {
      section_ = token.text;
    }
    if (token.is("protocol")) section_.clear();
    if (token.is("?")) ++conditionals_;
    if (token.is(":") && conditionals_ > 0) --conditionals_;
    if (token.is(";")) conditionals_ = 0;
    if (token.is("(")) open_.push_back('(');
    if (token.is("[")) open_.push_back('[');
    if (token.is("{")) open_.push_back(begins_block() ? 'b' : 's');
    if (opens_type()) open_.push_back('t');
    if (token.is("{")) joints_[at_].is_block = open_.back() == 'b';
  }

  bool begins_block() const {
    if (at_ == 0 || before().kind == TokenKind::Name) return true;
    if (before().is(":")) return !was_conditional_;
    return is_any(before(), {")", ";", "{", "}", "else", "interface", "properties", "bindings",
                             "rules", "conditions"});
  }

  bool opens_type() const {
    return here().is("<") && at_ > 0 && is_name(before(), {"pair", "map"}) &&
           (section_ == "interface" || section_ == "properties");
  }
  bool closes_type() const { return here().is(">") && inside('t'); }

  /// Push[x](assign S)
  bool tells_change() const {
    return is_name(next(), {"add", "remove", "assign"}) && next(2).kind == TokenKind::Name;
  }

  /// `[mono]`, which stands apart, and not the `[x]` of Push[x].
  bool begins_attributes() const {
    const std::vector<std::string>& known = builtin_attributes();
    return next().kind == TokenKind::Name &&
           std::find(known.begin(), known.end(), next().text) != known.end() &&
           is_any(next(2), {"]", ",", "("});
  }

  bool is_spaced(char closed) {
    const Token& token = here();
    if (token.is(":")) was_conditional_ = conditionals_ > 0;
    if (closed == 'b') return true;
    if (closed != ' ' || is_any(token, {",", ";", ".", ".."})) return false;
    if (is_any(before(), {"(", "[", ".", "..", "¬"})) return false;
    if (before().is("{") && inside('s')) return false;
    if (inside('t') && before().is("<")) return false;
    if (token.is("(")) return before().kind != TokenKind::Name && !tells_change();
    if (token.is("[")) {
      return begins_attributes() || (before().kind != TokenKind::Name && !before().is("]"));
    }
    if (token.is(":")) return conditionals_ > 0 || section_.empty();
    if (token.is("=")) return section_ == "properties";
    if (opens_type()) return false;
    return before().kind != TokenKind::Integer || token.kind != TokenKind::Name;  // 200ms
  }

  /// Not within `∪=`.
  bool breaks_after(const Token& token) const {
    return is_any(token, {",", ":=", "=", "?", ":"}) ||
           (binding_of(token.text) > 0 && token.kind == TokenKind::Symbol && !inside('t'));
  }

  /// Two names side by side begin an update.
  bool is_dotted() const {
    const bool has_targets = section_ == "rules" || section_ == "bindings";
    return has_targets && at_ > 0 && here().kind == TokenKind::Name &&
           is_name(before(), {"local", "global", "parent", "child", "inner"}) &&
           !(is_name(here(), {"min", "max"}) && next().is("="));
  }

  const std::vector<Token>& tokens_;
  std::vector<Joint> joints_;
  std::vector<char> open_;
  std::string section_;
  std::size_t at_ = 0;
  std::size_t conditionals_ = 0;
  bool was_conditional_ = false;  ///< The last ':'.
};

}  // namespace

std::vector<Joint> joints_of(const std::vector<Token>& tokens) {
  return JointReader{tokens}.run();
}

}  // namespace parley::properties
