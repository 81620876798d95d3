// SPDX-License-Identifier: Apache-2.0
//
// What stands on lines of its own: items of sections, and actions that need more than one.
#include "apps/lang/properties/format.h"

#include <algorithm>
#include <map>

#include "apps/lang/layout.h"
#include "apps/lang/mommie/format.h"
#include "apps/lang/properties/format_joints.h"
#include "apps/lang/properties/front/parser.h"

namespace parley::properties {
namespace {

class Formatter {
 public:
  Formatter(const SourceText& source, const Tokens& list, const syntax::Unit& tree)
      : whole_(source),
        checks_(list.checks),
        source_(source.text),
        tokens_(list.tokens),
        comments_(list.comments),
        joints_(joints_of(list.tokens)) {
    for (const syntax::Protocol& protocol : tree.protocols) {
      label(protocol);
      for (const auto& item : protocol.methods) label(item);
      for (const auto& item : protocol.declarations) label(item);
      for (const auto& item : protocol.bindings) label(item);
      for (const auto& item : protocol.rules) label(item);
      for (const auto& item : protocol.conditions) label(item);
    }
  }

  std::vector<FormattedLine> run() {
    while (tokens_[at_].kind != TokenKind::End) protocol();
    comments_before(at_, 0);
    return std::move(lines_);
  }

 private:
  void label(const syntax::Item& item) {
    if (!item.label.text.empty()) labels_[item.first] = '(' + item.label.text + ')';
  }

  void protocol() {
    apart_ = true;
    const std::size_t first = at_;
    line(after("{", at_), 0);
    add_label(first);
    fresh_ = true;
    while (!tokens_[at_].is("}")) section();
    closing(0);
  }

  void checks_section() {
    const ChecksBlock& block = *std::ranges::lower_bound(checks_, at_ + 1, {}, &ChecksBlock::token);
    line(at_ + 1, 2);
    lines_.back().text += " {";
    comments_before(at_, 4);
    std::ranges::move(mommie::format_block(whole_, block.list, 4), std::back_inserter(lines_));
    fresh_ = true;
    line(at_ + 1, 2);
    lines_.back().text = "}";
  }

  void section() {
    if (tokens_[at_ + 1].kind == TokenKind::Code) return checks_section();
    const bool binds = tokens_[at_].is("bindings");
    line(at_ + 2, 2);
    fresh_ = true;
    while (!tokens_[at_].is("}")) {
      const std::size_t first = at_;
      binds ? binding() : line(after(";", at_), 4);
      add_label(first);
    }
    closing(2);
  }

  void closing(std::size_t indent) {
    comments_before(at_, indent + 2);
    fresh_ = true;
    line(at_ + 1, indent);
  }

  /// Behind the next such token that no bracket encloses.
  std::size_t after(std::string_view text, std::size_t from) const {
    const std::size_t depth = joints_[from].depth;
    while (!tokens_[from].is(text) || joints_[from].depth > depth) ++from;
    return from + 1;
  }

  // Actions.

  void binding() {
    const std::size_t head = after(":", at_);
    const std::size_t end = action_end(head);
    if (is_short(at_, end, 4)) return line(end, 4);
    headed(head, 4);
  }

  std::size_t action_end(std::size_t from) const {
    if (tokens_[from].is("{")) return after("}", from);
    if (tokens_[from].is("foreach")) return action_end(after(")", from + 1));
    if (!tokens_[from].is("if")) return after(";", from);
    std::size_t end = action_end(after(")", from + 1));
    if (tokens_[end].is("else")) end = action_end(end + 1);
    return end;
  }

  /// One line has no comment inside, and no block of several actions.
  bool is_short(std::size_t begin, std::size_t end, std::size_t indent) const {
    std::size_t blocks = 0;
    std::size_t actions = 0;
    for (std::size_t i = begin; i < end; ++i) {
      if (joints_[i].is_block) ++blocks;
      if (tokens_[i].is(";")) ++actions;
    }
    const auto inside = std::upper_bound(
        comments_.begin(), comments_.end(), begin,
        [](std::size_t token, const Comment& comment) { return token < comment.before; });
    const bool has_comment = inside != comments_.end() && inside->before < end;
    return !has_comment && (blocks == 0 || actions <= 1) && fits(begin, end, indent);
  }

  void action(std::size_t indent) {
    const std::size_t end = action_end(at_);
    if (is_short(at_, end, indent)) return line(end, indent);
    if (tokens_[at_].is("{")) return headed(at_, indent);
    if (tokens_[at_].is("if") || tokens_[at_].is("foreach")) {
      return headed(after(")", at_ + 1), indent);
    }
    line(end, indent);
  }

  /// What stands before an action, up to `head`, and the action below it.
  void headed(std::size_t head, std::size_t indent) {
    for (;;) {
      const bool is_block = tokens_[head].is("{");
      line(is_block ? head + 1 : head, indent);
      fresh_ = true;
      if (is_block) {
        while (!tokens_[at_].is("}")) action(indent + 2);
        comments_before(at_, indent + 2);
        fresh_ = true;
      } else {
        action(indent + 2);
      }
      head = is_block ? at_ + 1 : at_;
      if (!tokens_[head].is("else")) break;
      ++head;
    }
    if (head > at_) line(head, indent);
  }

  // Lines.

  std::string word(std::size_t token) const {
    const Token& one = tokens_[token];
    const bool as_written = one.kind == TokenKind::Text;
    std::string text =
        as_written ? std::string{source_.substr(one.begin, one.end - one.begin)} : one.text;
    if (joints_[token].dotted) text.insert(0, ".");
    return text;
  }

  std::string text(std::size_t begin, std::size_t end) const {
    std::string line;
    for (std::size_t i = begin; i < end; ++i) {
      if (i > begin && joints_[i].spaced) line += ' ';
      line += word(i);
    }
    return line;
  }

  bool fits(std::size_t begin, std::size_t end, std::size_t indent) const {
    std::size_t width = indent;
    for (std::size_t i = begin; i < end && width <= format_columns_max; ++i) {
      width += columns(word(i)) + (i > begin && joints_[i].spaced ? 1 : 0);
    }
    return width <= format_columns_max;
  }

  /// Where a line that begins there is to end: where it binds weakest, as late as possible.
  std::size_t break_before(std::size_t begin, std::size_t end, std::size_t indent) const {
    std::size_t best = end;
    std::size_t width = indent;
    for (std::size_t i = begin; i < end; ++i) {
      const bool allowed = i > begin && joints_[i].may_break;
      if (allowed && (best == end || joints_[i].depth <= joints_[best].depth)) best = i;
      width += columns(word(i)) + (i > begin && joints_[i].spaced ? 1 : 0);
      if (width > format_columns_max && best != end) break;
    }
    return best;
  }

  /// Effect: the tokens up to `end` have their line, or lines. Comments between them come first.
  void line(std::size_t end, std::size_t indent) {
    comments_before(at_, indent);
    const std::uint32_t first_line = tokens_[at_].span.begin.line;
    while (comment_ < comments_.size() && comments_[comment_].before < end) {
      add_comment(comments_[comment_], indent, std::min(first_line, comments_[comment_].line));
      ++comment_;
    }
    const bool gap = take_gap(first_line);
    const std::size_t first = lines_.size();
    std::size_t deeper = 0;
    while (at_ < end) {
      const bool whole = fits(at_, end, indent + deeper);
      const std::size_t to = whole ? end : break_before(at_, end, indent + deeper);
      lines_.push_back({.indent = indent + deeper, .text = text(at_, to)});
      at_ = to;
      deeper = 4;
    }
    lines_[first].gap = gap;
    last_line_ = tokens_[end - 1].span.end.line;
    for (; comment_ < comments_.size(); ++comment_) {
      const Comment& comment = comments_[comment_];
      if (comment.before > end || comment.own_line) break;
      behind(comment.text);
      last_line_ = comment.line + lines_of(comment);
    }
  }

  void behind(const std::string& what) {
    std::string& comment = lines_.back().comment;
    comment += (comment.empty() ? "" : "  ") + what;
  }

  void add_label(std::size_t item) {
    const auto found = labels_.find(item);
    if (found == labels_.end()) return;
    std::string& comment = lines_.back().comment;
    comment.insert(0, found->second + (comment.empty() ? "" : "  "));
  }

  /// Whether an empty line stands before what was on that line of the source.
  bool take_gap(std::uint32_t source_line) {
    const bool gap = !lines_.empty() && !fresh_ && (apart_ || source_line > last_line_ + 1);
    fresh_ = false;
    apart_ = false;
    return gap;
  }

  static std::uint32_t lines_of(const Comment& comment) {
    return static_cast<std::uint32_t>(std::count(comment.text.begin(), comment.text.end(), '\n'));
  }

  void add_comment(const Comment& comment, std::size_t indent, std::uint32_t source_line) {
    const bool gap = take_gap(source_line);
    lines_.push_back({.indent = indent, .text = comment.text, .gap = gap});
    last_line_ = comment.line + lines_of(comment);
  }

  void comments_before(std::size_t token, std::size_t indent) {
    for (; comment_ < comments_.size() && comments_[comment_].before <= token; ++comment_) {
      add_comment(comments_[comment_], indent, comments_[comment_].line);
    }
  }

  const SourceText& whole_;
  const std::vector<ChecksBlock>& checks_;
  std::string_view source_;
  const std::vector<Token>& tokens_;
  const std::vector<Comment>& comments_;
  std::vector<Joint> joints_;
  std::map<std::size_t, std::string> labels_;  ///< By the first token of what they name.
  std::vector<FormattedLine> lines_;
  std::size_t at_ = 0;
  std::size_t comment_ = 0;
  std::uint32_t last_line_ = 0;
  bool fresh_ = true;   ///< Nothing stands before it in its block.
  bool apart_ = false;  ///< An empty line separates it from what is before.
};

}  // namespace

std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics) {
  const Tokens tokens = tokenize(source, diagnostics);
  const syntax::Unit tree = parse(tokens, diagnostics);
  if (diagnostics.has_errors()) return std::nullopt;
  return text_of(Formatter{source, tokens, tree}.run());
}

}  // namespace parley::properties
