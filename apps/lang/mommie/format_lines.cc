// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/format_lines.h"

#include <algorithm>

namespace parley::mommie {
namespace {

// How tightly a place binds. Those below `first_filled` break all together, the others only
// where the line ends.
constexpr std::size_t whole_part = 0;  ///< UNTIL, LEADSTO, what a DEFINE stands for.
constexpr std::size_t quantified = 1;  ///< Behind the ':'.
constexpr std::size_t constrained = 6;
constexpr std::size_t first_filled = 7;
constexpr std::size_t no_break = 10;
constexpr std::size_t per_depth = 20;

bool is_any(const Token& token, std::initializer_list<std::string_view> texts) {
  return std::any_of(texts.begin(), texts.end(),
                     [&](std::string_view text) { return token.is(text); });
}

/// USING, and the clauses of a declaration in the checks of a .pf source, each end all quantifiers.
bool begins_clause(const std::vector<Token>& tokens, std::size_t at) {
  if (tokens[at].text == "USING") return tokens[at + 1].kind == TokenKind::Name;
  if (tokens[at].is("WHEN")) return tokens[at - 1].text != "WORKLOAD";
  return tokens[at].is("UNLESS") && tokens[at + 1].is("LOSS");
}

}  // namespace

std::string LineBreaker::text(std::size_t begin, std::size_t end) const {
  std::string line;
  for (std::size_t i = begin; i < end; ++i) {
    if (i > begin && joints_[i].spaced) line += ' ';
    line += source_.substr(tokens_[i].begin, tokens_[i].end - tokens_[i].begin);
  }
  return line;
}

bool LineBreaker::fits(std::size_t begin, std::size_t end, std::size_t indent) const {
  std::size_t width = indent;
  for (std::size_t i = begin; i < end && width <= format_columns_max; ++i) {
    if (i > begin && joints_[i].spaced) ++width;
    width += columns(source_.substr(tokens_[i].begin, tokens_[i].end - tokens_[i].begin));
  }
  return width <= format_columns_max;
}

std::size_t LineBreaker::weight_before(std::size_t token, bool& defines) const {
  const Token& here = tokens_[token];
  const Token& before = tokens_[token - 1];
  if (!joints_[token].may_break) return no_break;
  if (is_any(here, {"UNTIL", "LEADSTO", "BECAUSE", "KEY", "REFINES"})) return whole_part;
  if (defines && before.is("==")) {
    defines = false;
    return whole_part;
  }
  // Not that of `[q: R >= 2`, which is close to its name.
  if (before.is(":") && joints_[token - 1].spaced) return quantified;
  if (before.is("=>")) return 2;
  if (is_any(here, {"THEN", "ELSE"})) return 3;
  if (before.is("OR")) return 4;
  if (before.is("AND")) return 5;
  if (is_any(before, {"<-", ":="})) return first_filled;
  if (before.is(",") || before.is(";")) return first_filled + 1;
  const bool adds = before.is("+") || (before.is("-") && joints_[token].spaced);
  if (adds || is_any(before, {"UNION", "INTERSECT", "MINUS"})) return first_filled + 2;
  return no_break;
}

LineBreaker::Breaks LineBreaker::weakest(std::size_t begin, std::size_t end) const {
  Breaks best{static_cast<std::size_t>(-1), {}};
  const auto offer = [&](std::size_t weight, std::size_t place) {
    if (weight < best.weight) best = {weight, {}};
    if (weight == best.weight) best.places.push_back(place);
  };
  struct Open {
    std::size_t partner;
    std::size_t depth;  ///< Around it.
  };
  std::vector<Open> open;
  std::size_t depth = 0;
  std::vector<std::size_t> lets;  // Depths of those whose IN is still to come.
  bool defines = is_any(tokens_[begin], {"DEFINE", "INVARIANT", "PROPERTY", "AUDIT"}) ||
                 tokens_[begin].text == "LEMMA" || joints_[begin].is_definition;
  for (std::size_t i = begin; i < end; ++i) {
    while (!open.empty() && open.back().partner < i) {
      depth = open.back().depth;
      open.pop_back();
    }
    std::size_t weight = i == begin ? no_break : weight_before(i, defines);
    if (i > begin && begins_clause(tokens_, i)) {
      weight = whole_part;
      depth = 0;
      defines = false;
    }
    if (i > begin && tokens_[i - 1].is("IN") && !lets.empty() && lets.back() == depth) {
      weight = quantified;
      lets.pop_back();
    }
    if (tokens_[i].is("LET")) lets.push_back(depth);
    if (weight != no_break) offer(depth * per_depth + weight, i);
    // What a quantifier speaks of reaches to the end of what is open.
    if (weight == quantified) ++depth;
    if (joints_[i].opens == Bracket::Constraints && i + 2 < end) {
      offer(depth * per_depth + constrained, i + 2);
    }
    if (joints_[i].opens != Bracket::None) open.push_back({joints_[i].partner, depth++});
  }
  return best;
}

void LineBreaker::add(std::size_t begin, std::size_t end, std::size_t indent, bool continues) {
  const Breaks breaks = fits(begin, end, indent) ? Breaks{} : weakest(begin, end);
  if (breaks.places.empty()) {
    lines_.push_back({.indent = indent, .text = text(begin, end)});
    return;
  }
  const std::size_t binding = breaks.weight % per_depth;
  const std::size_t first = breaks.places.front();
  if (binding >= first_filled) return fill(begin, end, indent, breaks);
  if (binding == constrained) return add_constraints(begin, first, end, indent);
  if (binding == quantified) {
    add(begin, first, indent, continues);
    return add(first, end, indent + 2, true);
  }
  std::size_t from = begin;
  for (const std::size_t place : breaks.places) {
    add(from, place, from == begin || continues ? indent : indent + 2, continues || from > begin);
    from = place;
  }
  add(from, end, continues && binding != whole_part ? indent : indent + 2, true);
}

/// Each on a line of its own, as the statements of a block.
void LineBreaker::add_constraints(std::size_t begin, std::size_t first, std::size_t end,
                                  std::size_t indent) {
  const std::size_t last = joints_[first - 2].partner - 1;  // The first brace of `}}`.
  add(begin, first, indent);
  std::size_t from = first;
  for (std::size_t i = first; i < last; ++i) {
    if (joints_[i].opens != Bracket::None) i = std::max(i, joints_[i].partner);
    if (!tokens_[i].is(";") && i + 1 < last) continue;
    add(from, i + 1, indent + 2);
    from = i + 1;
  }
  add(from, end, indent);
}

void LineBreaker::fill(std::size_t begin, std::size_t end, std::size_t indent,
                       const Breaks& breaks) {
  std::size_t from = begin;
  std::size_t candidate = begin;
  const auto cut = [&](std::size_t at) {
    add(from, at, from == begin ? indent : indent + 2, true);
    from = at;
  };
  for (const std::size_t place : breaks.places) {
    const std::size_t depth = from == begin ? indent : indent + 2;
    if (candidate > from && !fits(from, place, depth)) cut(candidate);
    candidate = place;
  }
  if (candidate > from && !fits(from, end, indent + 2)) cut(candidate);
  add(from, end, indent + 2, true);
}

}  // namespace parley::mommie
