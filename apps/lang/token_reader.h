// SPDX-License-Identifier: Apache-2.0
//
// What every parser does with tokens: looks at them, takes them, and reports the first fault of an
// item while the rest of it is skipped.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lang/token.h"

namespace parley {

class TokenReader {
 protected:
  TokenReader(const std::vector<Token>& tokens, Diagnostics& diagnostics)
      : tokens_(tokens), diagnostics_(diagnostics) {}

  const Token& peek(std::size_t ahead = 0) const {
    return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
  }
  bool at(std::string_view text) const { return peek().is(text); }
  bool at_any(std::initializer_list<std::string_view> texts) const {
    return std::any_of(texts.begin(), texts.end(), [&](std::string_view text) { return at(text); });
  }
  const Token& take() {
    const Token& token = peek();
    if (at_ + 1 < tokens_.size()) ++at_;
    return token;
  }
  bool accept(std::string_view text) {
    if (!at(text)) return false;
    take();
    return true;
  }
  /// What stands between the end of the last token taken and the one before `begin`.
  SourceSpan since(const SourceSpan& begin) const {
    return {begin.source, begin.begin, at_ == 0 ? begin.end : tokens_[at_ - 1].span.end};
  }
  /// What stands here, as a person would say it.
  std::string found() const {
    const Token& token = peek();
    if (token.kind == TokenKind::End) return "the end of the source";
    if (token.kind == TokenKind::Text) return "a string";
    if (token.kind == TokenKind::Code) return "a C++ body";
    return "'" + token.text + "'";
  }

  /// Whether what stands here begins a line.
  bool at_line_begin() const {
    return at_ == 0 || tokens_[at_ - 1].span.end.line < peek().span.begin.line;
  }

  /// Reports unless the item already has a fault: what follows one is guesswork. Null if it was
  /// silent.
  Diagnostic* unexpected(std::string_view code, std::string_view expected) {
    if (std::exchange(faulty_, true)) return nullptr;
    if (peek().after_unknown) return nullptr;  // The lexer has said what is wrong here.
    return &diagnostics_.error(code, peek().span,
                               "expected " + std::string{expected} + ", found " + found());
  }
  /// Effect: what is missing at the end of a line is missing there, not at the beginning of the
  /// next. Returns whether it is.
  bool blame_line_before(Diagnostic& diagnostic) const {
    if (at_ == 0 || !at_line_begin()) return false;
    const SourcePlace end = tokens_[at_ - 1].span.end;
    diagnostic.primary.span = {peek().span.source, end, end};
    return true;
  }
  /// Effect: of an item with a fault the rest is skipped, to behind the next ';' of its level, to
  /// the end of the level, or to a landmark.
  template <class AtLandmark>
  void skip_faulty_item(AtLandmark&& at_landmark) {
    operators_ = 0;
    if (!std::exchange(faulty_, false)) return;
    std::uint32_t open = 0;
    while (peek().kind != TokenKind::End && !at_landmark()) {
      if (open == 0 && accept(";")) return;
      if (open == 0 && at_any({"}", "@@}"})) return;
      if (at_any({"{", "(", "[", "@@{"})) ++open;
      if (open > 0 && at_any({"}", ")", "]", "@@}"})) --open;
      take();
    }
  }

  /// Guards against sources that nest deeper than our own stack.
  struct Depth {
    explicit Depth(TokenReader& owner) : reader(owner) { ++reader.depth_; }
    ~Depth() { --reader.depth_; }
    Depth(const Depth&) = delete;
    Depth& operator=(const Depth&) = delete;
    TokenReader& reader;
  };
  /// Reported with that code and help.
  bool is_too_deep(std::string_view code, std::string_view help) {
    const bool deep = depth_ > source_nesting_max;
    if (!deep && operators_ <= source_operators_max) return false;
    if (std::exchange(faulty_, true)) return true;
    diagnostics_
        .error(code, peek().span,
               deep
                   ? "expected at most " + std::to_string(source_nesting_max) + " levels of nesting"
                   : "expected at most " + std::to_string(source_operators_max) + " operators")
        .suggest(std::string{help});
    return true;
  }

  std::vector<Token> tokens_;
  Diagnostics& diagnostics_;
  std::size_t at_ = 0;
  std::uint32_t depth_ = 0;
  std::uint32_t operators_ = 0;  ///< Of this item.
  bool faulty_ = false;
};

}  // namespace parley
