// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "apps/lang/mommie/front/token.h"
#include "apps/lang/properties/front/token.h"
#include "apps/lang/scanner.h"
#include "core/text/text.h"

namespace parley::properties {
namespace {

struct Spelling {
  std::string_view written;
  std::string_view symbol;
};

/// Longest first, where one begins another.
constexpr Spelling spellings[] = {
    {"$\\subseteq$", "⊆"},
    {"$\\supseteq$", "⊇"},
    {"$\\setminus$", "∖"},
    {"$\\emptyset$", "∅"},
    {"$\\notin$", "∉"},
    {"$\\wedge$", "∧"},
    {"$\\cup$", "∪"},
    {"$\\cap$", "∩"},
    {"$\\vee$", "∨"},
    {"$\\neg$", "¬"},
    {"$\\leq$", "≤"},
    {"$\\geq$", "≥"},
    {"$\\neq$", "≠"},
    {"$\\in$", "∈"},
    {"$\\le$", "≤"},
    {"$\\ge$", "≥"},
    {"$\\ne$", "≠"},
    {"∪", "∪"},
    {"∩", "∩"},
    {"∖", "∖"},
    {"∅", "∅"},
    {"∈", "∈"},
    {"∉", "∉"},
    {"⊆", "⊆"},
    {"⊇", "⊇"},
    {"≤", "≤"},
    {"≥", "≥"},
    {"≠", "≠"},
    {"∧", "∧"},
    {"∨", "∨"},
    {"¬", "¬"},
    {"&&", "∧"},
    {"||", "∨"},
    {"<=", "≤"},
    {">=", "≥"},
    {"!=", "≠"},
    {"==", "=="},
    {":=", ":="},
    {"..", ".."},
    {"|", "∪"},
    {"&", "∩"},
    {"\\", "∖"},
    {"!", "¬"},
    {"=", "="},
    {";", ";"},
    {",", ","},
    {".", "."},
    {":", ":"},
    {"?", "?"},
    {"(", "("},
    {")", ")"},
    {"[", "["},
    {"]", "]"},
    {"{", "{"},
    {"}", "}"},
    {"<", "<"},
    {">", ">"},
    {"+", "+"},
    {"-", "-"},
    {"*", "*"},
    {"/", "/"},
    {"−", "-"},
    {"∙", "*"},
    {"×", "*"},
    {"⊥", "undefined"},
};

constexpr std::string_view ext_pragma = "#pragma pl ext";
constexpr std::string_view use_pragma = "#pragma pl use \"";
constexpr std::string_view file_pragma = "#pragma pl file \"";

class Lexer : Scanner {
 public:
  Lexer(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number)
      : Scanner(source.text, diagnostics, "P0107", "P0102", number) {}

  Tokens run() {
    while (at_ < text_.size()) next();
    begin();
    push(TokenKind::End, {});
    Tokens result{std::move(list_), std::move(labels_), std::move(uses_), extended_,
                  std::move(checks_)};
    return result;
  }

 private:
  void next() {
    const char c = text_[at_];
    if (take_blank()) return;
    if (rest().starts_with("//")) {
      take_comment(std::min(text_.find('\n', at_), text_.size()));
    } else if (rest().starts_with("/*")) {
      block_comment();
    } else if (c == '#' && !line_has_token_ && take_pragma()) {
      return;
    } else if (is_letter(c)) {
      word();
    } else if (is_digit(c)) {
      take_integer("P0109");
    } else if (c == '"') {
      take_quoted("P0106");
    } else if (c == '{' && after_checks()) {
      checks_block();
    } else if (c != '(' || !label()) {
      symbol();
    }
  }

  /// Whether a pragma was here. Effect: it is gone.
  bool take_pragma() {
    const std::string_view line = rest().substr(0, rest().find('\n'));
    if (line.starts_with(ext_pragma)) {
      if (line.size() > ext_pragma.size() && is_letter(line[ext_pragma.size()])) return false;
      extended_ = true;
      take_comment(at_ + ext_pragma.size());
      return true;
    }
    const bool uses = line.starts_with(use_pragma);
    if (!uses && !line.starts_with(file_pragma)) return false;
    const std::size_t name = (uses ? use_pragma : file_pragma).size();
    const std::size_t end = line.find('"', name);
    if (end == std::string_view::npos || end == name) return false;
    SourceSpan span{source_, place_, {}};
    span.begin.column += static_cast<std::uint32_t>(name - 1);
    take_comment(at_ + end + 1);
    span.end = place_;
    if (uses) uses_.push_back({std::string{line.substr(name, end - name)}, span});
    return true;
  }

  void block_comment() {
    const std::size_t end = text_.find("*/", at_ + 2);
    if (end != std::string_view::npos) return take_comment(end + 2);
    begin();
    advance(2);
    diagnostics_.error("P0106", span(), "expected '*/' after the comment");
    advance(text_.size() - at_);
    after_unknown_ = true;
  }

  const Token* before(std::size_t back = 0) const {
    const std::size_t size = list_.tokens.size();
    return size > back ? &list_.tokens[size - 1 - back] : nullptr;
  }

  void word() {
    std::string word = take_word();
    if (word == "subset") return push(TokenKind::Symbol, "⊆");
    if (word == "superset") return push(TokenKind::Symbol, "⊇");
    if (word == "in" && !after_foreach()) return push(TokenKind::Symbol, negated_in() ? "∉" : "∈");
    const std::vector<std::string>& reserved = keywords();
    const bool is_keyword = std::find(reserved.begin(), reserved.end(), word) != reserved.end();
    push(is_keyword ? TokenKind::Keyword : TokenKind::Name, std::move(word));
  }

  /// `checks` is a keyword only where a section begins, so it remains a valid name elsewhere.
  bool after_checks() const {
    return braces_ == 1 && before()->kind == TokenKind::Name && before()->text == "checks";
  }

  void checks_block() {
    begin();
    advance(1);
    const SourceSpan opened = span();
    TokenList list = mommie::tokenize_block(text_, at_, {source_, place_, place_}, diagnostics_);
    advance(list.tokens.back().begin - at_);
    const bool is_closed = at_ < text_.size();
    if (is_closed) advance(1);
    checks_.push_back({list_.tokens.size(), span(), std::move(list)});
    push(TokenKind::Code, {});
    if (is_closed) return;
    diagnostics_.error("P0106", opened, "expected '}' after the checks");
    after_unknown_ = true;
  }

  /// foreach ( x
  bool after_foreach() const {
    return before(2) != nullptr && before(1)->is("(") && before(2)->is("foreach");
  }

  /// `!in` is one operator. Effect: the '!' is gone.
  bool negated_in() {
    if (before() == nullptr || !before()->is("¬") || before()->end != began_) return false;
    began_ = before()->begin;
    began_place_ = before()->span.begin;
    list_.tokens.pop_back();
    return true;
  }

  /// "(R3)" behind one of ; { } : is no part of the protocol. Behind the ':' of a conditional
  /// expression it is a value.
  bool label() {
    const Token* last = before();
    if (last == nullptr) return false;
    const bool may_follow = last->is(";") || last->is("}") || (last->is(":") && !is_choice_) ||
                            (last->is("{") && !in_set());
    if (!may_follow || at_ + 2 >= text_.size()) return false;
    std::size_t end = at_ + 2;
    while (end < text_.size() && is_digit(text_[end])) ++end;
    const bool is_label = text_[at_ + 1] >= 'A' && text_[at_ + 1] <= 'Z' && end > at_ + 2 &&
                          end < text_.size() && text_[end] == ')';
    if (!is_label) return false;
    begin();
    advance(end + 1 - at_);
    labels_.push_back(
        {std::string{text_.substr(began_ + 1, at_ - began_ - 2)}, span(), list_.tokens.size()});
    return true;
  }

  /// Whether the last brace begins a set: one of a block follows a word, ')' or ':'.
  bool in_set() const {
    const Token* last = before(1);
    return last != nullptr && last->kind == TokenKind::Symbol && !last->is(")") && !last->is(":") &&
           !last->is("{") && !last->is(";") && !last->is("}");
  }

  void symbol() {
    begin();
    const char first = text_[at_];
    for (const Spelling& spelling : spellings) {
      if (spelling.written[0] != first || !rest().starts_with(spelling.written)) continue;
      advance(spelling.written.size());
      if (spelling.symbol == "{") ++braces_;
      if (spelling.symbol == "}" && braces_ > 0) --braces_;
      if (spelling.symbol == "?") ++conditionals_;
      is_choice_ = spelling.symbol == ":" && conditionals_ > 0;
      if (is_choice_) --conditionals_;
      if (spelling.symbol == ";") conditionals_ = 0;
      const bool is_word = spelling.symbol == "undefined";
      const bool is_in = spelling.symbol == "∈" && after_foreach();
      return push(is_word || is_in ? TokenKind::Keyword : TokenKind::Symbol,
                  is_in ? "in" : std::string{spelling.symbol});
    }
    unknown();
  }

  void unknown() {
    const std::string found = take_unknown([&](std::size_t end) { return starts_token(end); });
    diagnostics_
        .error("P0102", span(), "expected a name, keyword or operator, found '" + found + "'")
        .suggest(found.starts_with('#')
                     ? "the supported directives are '#pragma pl ext' and '#pragma pl use \"FILE\"'"
                     : "");
  }

  bool starts_token(std::size_t place) const {
    const char c = text_[place];
    if (is_letter(c) || is_digit(c)) return true;
    if (std::string_view{" \t\r\n\""}.find(c) != std::string_view::npos) return true;
    return std::any_of(std::begin(spellings), std::end(spellings), [&](const Spelling& spelling) {
      return text_.substr(place, spelling.written.size()) == spelling.written;
    });
  }

  std::vector<Label> labels_;
  std::vector<Use> uses_;
  std::vector<ChecksBlock> checks_;
  std::size_t braces_ = 0;        ///< That are open.
  std::size_t conditionals_ = 0;  ///< '?' whose ':' is to come.
  bool is_choice_ = false;        ///< The last sign was such a ':'.
  bool extended_ = false;
};

}  // namespace

const std::vector<std::string>& keywords() {
  static const std::vector<std::string> list = {
      "bindings", "callback", "conditions",     "else",      "false", "foreach",
      "if",       "in",       "initialization", "interface", "on",    "properties",
      "protocol", "rules",    "true",           "undefined", "update"};
  return list;
}

std::size_t binding_of(std::string_view symbol) {
  static constexpr std::array<std::string_view, 5> levels = {" ∨ ", " ∧ ", " == ≠ < ≤ > ≥ ⊆ ⊇ ∈ ∉ ",
                                                             " ∪ ∖ + - ", " ∩ * / "};
  const std::string word = ' ' + std::string{symbol} + ' ';
  for (std::size_t i = 0; i < levels.size() && !symbol.empty(); ++i) {
    if (levels[i].find(word) != std::string_view::npos) return i + 1;
  }
  return 0;
}

Tokens tokenize(const SourceText& source, Diagnostics& diagnostics, std::uint32_t number) {
  return Lexer{source, diagnostics, number}.run();
}

}  // namespace parley::properties
