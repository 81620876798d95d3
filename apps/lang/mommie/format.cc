// SPDX-License-Identifier: Apache-2.0
//
// What stands on lines of its own. Follows the grammar only as far as it has blocks.
#include "apps/lang/mommie/format.h"

#include <algorithm>
#include <initializer_list>
#include <span>

#include "apps/lang/mommie/format_lines.h"
#include "apps/lang/mommie/front/parser.h"

namespace parley::mommie {
namespace {

class Formatter {
 public:
  Formatter(const SourceText& source, const TokenList& list, bool is_ado = false)
      : tokens_(list.tokens),
        comments_(list.comments),
        joints_(joints_of(list.tokens, is_ado)),
        breaker_(source.text, tokens_, joints_, lines_) {}

  std::vector<FormattedLine> run(std::size_t indent = 0) {
    items(tokens_.size() - 1, indent);
    return std::move(lines_);
  }

 private:
  bool at_any(std::size_t token, std::initializer_list<std::string_view> texts) const {
    return std::any_of(texts.begin(), texts.end(),
                       [&](std::string_view text) { return tokens_[token].is(text); });
  }

  bool at_procedure(std::size_t token) const {
    return token + 2 < tokens_.size() && tokens_[token].kind == TokenKind::Name &&
           tokens_[token].text == "PROCEDURE" && tokens_[token + 1].kind == TokenKind::Name &&
           tokens_[token + 2].is("(");
  }

  /// A method, a procedure, or a statement of an .ado source that has a block.
  bool at_ado_block(std::size_t token) const {
    const bool is_label = token + 2 < tokens_.size() && tokens_[token + 1].is(":") &&
                          joints_[token + 2].opens == Bracket::Block;
    return is_label || at_any(token, {"method", "proc", "if", "while", "for"});
  }

  /// Effect: declarations, members, fields or statements up to `end` have their lines.
  void items(std::size_t end, std::size_t indent) {
    fresh_ = true;
    while (at_ < end) {
      const bool apart = at_any(at_, {"PROGRAM", "ROLE", "TEST", "TRANSITION", "WHEN", "ON", "ADO",
                                      "DApp", "proc"}) ||
                         at_procedure(at_);
      apart_ = apart_ || apart;
      item(end, indent);
      apart_ = apart;
    }
    comments_before(end, indent);
    fresh_ = true;
    apart_ = false;
  }

  void item(std::size_t end, std::size_t indent) {
    const bool is_record =
        at_any(at_, {"RECORD"}) || (at_any(at_, {"VOLATILE"}) && at_any(at_ + 1, {"RECORD"}));
    if (is_record) return record(end, indent);
    if (at_any(at_, {"ROLE", "TEST", "IF", "FOR"}) || at_procedure(at_)) return blocks(end, indent);
    if (at_any(at_, {"ADO", "DApp"}) || at_ado_block(at_)) return blocks(end, indent);
    if (at_any(at_, {"TRANSITION", "WHEN", "ON"})) return transition(end, indent);
    line(after_semicolon(at_, end), indent);
  }

  /// Behind the next ';' that no bracket encloses.
  std::size_t after_semicolon(std::size_t from, std::size_t end) const {
    for (std::size_t i = from; i < end; ++i) {
      if (tokens_[i].is(";")) return i + 1;
      if (joints_[i].opens != Bracket::None) i = joints_[i].partner;
    }
    return end;
  }

  std::size_t next_block(std::size_t from, std::size_t end) const {
    for (std::size_t i = from; i < end; ++i) {
      if (joints_[i].opens == Bracket::Block) return i;
      if (joints_[i].opens != Bracket::None) i = joints_[i].partner;
    }
    return end;
  }

  void record(std::size_t end, std::size_t indent) {
    const std::size_t open = next_block(at_, end);
    const std::size_t close = open == end ? end - 1 : joints_[open].partner;
    std::size_t after = close + 1;
    const std::size_t key = after;
    if (key + 1 < end && tokens_[key].is("KEY")) after = joints_[key + 1].partner + 1;
    if (after < end && tokens_[after].is(";")) ++after;
    if (!has_comment(at_, after) && breaker_.fits(at_, after, indent)) {
      std::vector<std::size_t> cells;
      if (tokens_[at_].is("RECORD")) cells.push_back(breaker_.text(at_, open).size() + 1);
      if (!cells.empty() && key < after) cells.push_back(breaker_.text(at_, key).size() + 1);
      line(after, indent);
      lines_.back().cells = std::move(cells);
      return;
    }
    line(open + 1, indent);
    items(close, indent + 2);
    line(after, indent);
  }

  void transition(std::size_t end, std::size_t indent) {
    if (tokens_[at_].is("TRANSITION")) line(at_ + 2, indent);
    for (bool triggered = false; at_ < end; triggered = true) {
      if (triggered || !at_any(at_, {"WHEN", "ON"})) fresh_ = true;
      if (tokens_[at_].is("@@{")) return blocks(end, indent);
      const bool mine = triggered ? at_any(at_, {"ANDWHEN", "WHERE", "UNLESS", "BODY"})
                                  : at_any(at_, {"WHEN", "ON", "WHERE", "UNLESS"});
      if (!mine) return;
      line(clause_end(at_ + 1, end), indent);
    }
  }

  /// Where the next part of a transition begins, or what follows one that has no body.
  std::size_t clause_end(std::size_t from, std::size_t end) const {
    for (std::size_t i = from; i < end; ++i) {
      const bool member = at_any(i, {"TRANSITION", "WHEN", "ON", "VAR", "VOLATILE", "TIMER",
                                     "DEFINE", "FUNCTION", "ANDWHEN", "WHERE", "UNLESS", "BODY"});
      const bool event = at_any(i, {"INPUT", "OUTPUT"}) && joints_[i].after_operand;
      if (member || event || at_procedure(i) || joints_[i].opens == Bracket::Block) return i;
      if (joints_[i].opens != Bracket::None) i = joints_[i].partner;
    }
    return end;
  }

  /// A block, or those of an IF with its ELSEs.
  void blocks(std::size_t end, std::size_t indent) {
    const std::size_t whole = end_if_short(end, indent);
    if (whole != 0) return line(whole, indent);
    for (;;) {
      const std::size_t open = next_block(at_, end);
      if (open == end) return line(end, indent);
      const std::size_t close = joints_[open].partner;
      line(open + 1, indent);
      items(close, indent + 2);
      if (!at_any(close + 1, {"ELSE", "else"})) return line(close + 1, indent);
    }
  }

  /// Empty blocks, and those of one statement that is none itself, stay on one line if all of
  /// it fits there; then this is its end, else 0.
  std::size_t end_if_short(std::size_t end, std::size_t indent) const {
    const bool may_have_one = at_any(at_, {"IF", "FOR", "@@{"}) || at_ado_block(at_);
    std::size_t from = at_;
    do {
      const std::size_t open = next_block(from, end);
      if (open == end) return 0;
      const std::size_t close = joints_[open].partner;
      const bool is_empty = close == open + 1;
      const bool has_one =
          after_semicolon(open + 1, close) == close && next_block(open + 1, close) == close;
      if (!is_empty && !(may_have_one && has_one)) return 0;
      from = close + 1;
    } while (at_any(from, {"ELSE", "else"}));
    return has_comment(at_, from) || !breaker_.fits(at_, from, indent) ? 0 : from;
  }

  // Lines.

  bool has_comment(std::size_t begin, std::size_t end) const {
    const auto next = std::upper_bound(
        comments_.begin(), comments_.end(), begin,
        [](std::size_t token, const Comment& comment) { return token < comment.before; });
    return next != comments_.end() && next->before < end;
  }

  /// Whether an empty line stands before what was on that line of the source.
  bool take_gap(std::uint32_t source_line) {
    const bool gap = !fresh_ && (apart_ || source_line > last_line_ + 1);
    fresh_ = false;
    apart_ = false;
    return gap;
  }

  void comments_before(std::size_t token, std::size_t indent) {
    for (; comment_ < comments_.size() && comments_[comment_].before <= token; ++comment_) {
      const Comment& comment = comments_[comment_];
      const bool gap = take_gap(comment.line);
      lines_.push_back({.indent = indent, .text = comment.text, .gap = gap});
      last_line_ =
          comment.line + static_cast<std::uint32_t>(std::ranges::count(comment.text, '\n'));
    }
  }

  /// Effect: the tokens up to `end` have their line, or lines. A comment ends its own.
  void line(std::size_t end, std::size_t indent) {
    if (end <= at_) return;
    comments_before(at_, indent);
    const bool gap = take_gap(tokens_[at_].span.begin.line);
    const std::size_t first = lines_.size();
    bool continues = false;
    const auto add = [&](std::size_t to) {
      if (to == at_) return;
      breaker_.add(at_, to, continues ? indent + 2 : indent, continues);
      continues = true;
      at_ = to;
    };
    for (; comment_ < comments_.size() && comments_[comment_].before <= end; ++comment_) {
      const Comment& comment = comments_[comment_];
      if (comment.before == end && comment.own_line) break;
      add(comment.before);
      if (comment.own_line) {
        lines_.push_back({.indent = indent + 2, .text = comment.text});
      } else {
        std::string& trailing = lines_.back().comment;
        trailing.append(trailing.empty() ? "" : " ").append(comment.text);
      }
    }
    add(end);
    lines_[first].gap = gap;
    last_line_ = tokens_[end - 1].span.end.line;
  }

  const std::vector<Token>& tokens_;
  const std::vector<Comment>& comments_;
  std::vector<Joint> joints_;
  std::vector<FormattedLine> lines_;
  LineBreaker breaker_;
  std::size_t at_ = 0;
  std::size_t comment_ = 0;
  std::uint32_t last_line_ = 0;
  bool fresh_ = true;   ///< Nothing stands before it in its block.
  bool apart_ = false;  ///< An empty line separates it from what is before.
};

}  // namespace

std::string format(const SourceText& source, const TokenList& tokens) {
  return text_of(Formatter{source, tokens}.run());
}

std::string format_ado(const SourceText& source, const TokenList& tokens) {
  return text_of(Formatter{source, tokens, true}.run());
}

std::vector<FormattedLine> format_block(const SourceText& source, const TokenList& tokens,
                                        std::size_t indent) {
  return Formatter{source, tokens}.run(indent);
}

std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics) {
  const TokenList tokens = tokenize(source, diagnostics);
  syntax::Program tree;
  parse_into(tree, tokens, {.needs_header = !begins_with_declaration(tokens)}, diagnostics);
  if (diagnostics.has_errors()) return std::nullopt;
  return format(source, tokens);
}

}  // namespace parley::mommie
