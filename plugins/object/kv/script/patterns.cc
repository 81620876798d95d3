// SPDX-License-Identifier: Apache-2.0
//
// Lua's string patterns (reference manual of Lua 5.1, §5.4.1). Lua's own matcher can backtrack for
// hours and overflow the stack, and nothing interrupts it. This one charges every attempt.
#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>
#include <optional>
#include <utility>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

constexpr std::size_t pattern_depth_max = 1'000;

/// Whether the character belongs to `%name`.
bool is_in_class(unsigned char c, unsigned char name) {
  int found = 0;
  switch (name | 0x20) {
    // clang-format off
    case 'a': found = std::isalpha(c); break;
    case 'c': found = std::iscntrl(c); break;
    case 'd': found = std::isdigit(c); break;
    case 'l': found = std::islower(c); break;
    case 'p': found = std::ispunct(c); break;
    case 's': found = std::isspace(c); break;
    case 'u': found = std::isupper(c); break;
    case 'w': found = std::isalnum(c); break;
    case 'x': found = std::isxdigit(c); break;
    case 'z': found = c == 0 ? 1 : 0; break;
    default: return c == name;
      // clang-format on
  }
  return (found != 0) == (name >= 'a');
}

/// `set` is what stands between the brackets.
bool is_in_set(unsigned char c, std::string_view set) {
  const bool negated = set.starts_with('^');
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(set[i]); };
  for (std::size_t i = negated ? 1 : 0; i < set.size(); ++i) {
    bool found = at(i) == c;
    if (set[i] == '%' && i + 1 < set.size()) {
      found = is_in_class(c, at(++i));
    } else if (i + 2 < set.size() && set[i + 1] == '-') {
      found = at(i) <= c && c <= at(i + 2);
      i += 2;
    }
    if (found) return !negated;
  }
  return negated;
}

class Matcher {
 public:
  /// Where a match ends in the text.
  using End = std::optional<std::size_t>;

  /// As in Lua 5.1, a pattern ends at its first zero byte.
  Matcher(lua_State* lua, std::string_view text, std::string_view pattern)
      : lua_(lua), text_(text), pattern_(pattern.substr(0, pattern.find('\0'))) {
    charge(lua, 8 + pattern.size() / bytes_per_step);
  }

  Matcher(const Matcher&) = delete;
  Matcher& operator=(const Matcher&) = delete;
  ~Matcher() { static_cast<void>(Meter::of(lua_).spend(uncharged_)); }

  /// Removes a leading `^` from the pattern, and returns whether there was one.
  bool take_anchor() {
    const bool anchored = pattern_.starts_with('^');
    if (anchored) pattern_.remove_prefix(1);
    return anchored;
  }
  End match_at(std::size_t start) {
    captures_count_ = 0;
    return match(start, 0, 0);
  }
  /// A pattern without captures captures the whole match.
  void push_capture(std::size_t index, std::string_view whole);
  int push_captures(std::optional<std::string_view> whole);

 private:
  struct Capture {
    enum class Kind : std::uint8_t { Open, Closed, Position };
    Kind kind;
    std::size_t start;
    std::size_t size;
  };

  void work(std::uint64_t steps) {
    uncharged_ += steps;
    if (uncharged_ >= 1'024) charge(lua_, std::exchange(uncharged_, 0));
  }
  End match(std::size_t at, std::size_t from, std::size_t depth);
  End open_capture(std::size_t at, std::size_t from, std::size_t depth);
  End close_capture(std::size_t at, std::size_t from, std::size_t depth);
  End repeat(std::size_t at, std::size_t from, std::string_view item, std::size_t depth);
  End match_escape(std::size_t at, std::size_t& from);
  End match_balanced(std::size_t at, char open, char close);
  std::string_view item_at(std::size_t from) const;
  bool fits(std::size_t at, std::string_view item);
  char peek(std::size_t from) const { return from < pattern_.size() ? pattern_[from] : '\0'; }

  lua_State* lua_;
  std::string_view text_;
  std::string_view pattern_;
  std::array<Capture, LUA_MAXCAPTURES> captures_{};
  std::size_t captures_count_ = 0;
  std::uint64_t uncharged_ = 0;
};

/// The part of the pattern that stands for one character.
std::string_view Matcher::item_at(std::size_t from) const {
  if (pattern_[from] == '%') {
    if (from + 1 == pattern_.size()) raise_error(lua_, "malformed pattern (ends with '%')");
    return pattern_.substr(from, 2);
  }
  if (pattern_[from] != '[') return pattern_.substr(from, 1);
  std::size_t end = from + (peek(from + 1) == '^' ? 2 : 1);
  // The first character of a set may be a closing bracket.
  do {
    if (end >= pattern_.size()) raise_error(lua_, "malformed pattern (missing ']')");
    end += pattern_[end] == '%' ? 2u : 1u;
  } while (peek(end) != ']');
  return pattern_.substr(from, end + 1 - from);
}

bool Matcher::fits(std::size_t at, std::string_view item) {
  work(1 + item.size() / 2);
  if (at >= text_.size()) return false;
  const auto c = static_cast<unsigned char>(text_[at]);
  if (item[0] == '%') return is_in_class(c, static_cast<unsigned char>(item[1]));
  if (item[0] == '[') return is_in_set(c, item.substr(1, item.size() - 2));
  return item[0] == '.' || item[0] == text_[at];
}

Matcher::End Matcher::match(std::size_t at, std::size_t from, std::size_t depth) {
  if (depth > pattern_depth_max) raise_error(lua_, "pattern too complex");
  work(1);
  while (from < pattern_.size()) {
    const char head = pattern_[from];
    const char next = peek(from + 1);
    if (head == '(') return open_capture(at, from + 1, depth + 1);
    if (head == ')') return close_capture(at, from + 1, depth + 1);
    if (head == '$' && next == '\0') return at == text_.size() ? End{at} : std::nullopt;
    if (head == '%' && (next == 'b' || next == 'f' || (next >= '0' && next <= '9'))) {
      const End end = match_escape(at, from);
      if (!end) return std::nullopt;
      at = *end;
      continue;
    }
    const std::string_view item = item_at(from);
    from += item.size();
    const char count = peek(from);
    if (count == '*' || count == '+' || count == '-') return repeat(at, from, item, depth + 1);
    const bool found = fits(at, item);
    if (count == '?') {
      ++from;
      if (const End end = found ? match(at + 1, from, depth + 1) : std::nullopt) return end;
    } else if (found) {
      ++at;
    } else {
      return std::nullopt;
    }
  }
  return at;
}

/// `from` is at the `*`, `+` or `-` after the item.
Matcher::End Matcher::repeat(std::size_t at, std::size_t from, std::string_view item,
                             std::size_t depth) {
  if (pattern_[from] == '-') {
    do {
      if (const End end = match(at, from + 1, depth)) return end;
    } while (fits(at++, item));
    return std::nullopt;
  }
  const std::size_t shortest = at + (pattern_[from] == '+' ? 1 : 0);
  while (fits(at, item)) ++at;
  for (std::size_t after = at + 1; after > shortest; --after) {
    if (const End end = match(after - 1, from + 1, depth)) return end;
  }
  return std::nullopt;
}

Matcher::End Matcher::open_capture(std::size_t at, std::size_t from, std::size_t depth) {
  if (captures_count_ == captures_.size()) raise_error(lua_, "too many captures");
  const bool position = peek(from) == ')';
  captures_[captures_count_++] = {position ? Capture::Kind::Position : Capture::Kind::Open, at, 0};
  const End end = match(at, position ? from + 1 : from, depth);
  if (!end) --captures_count_;
  return end;
}

Matcher::End Matcher::close_capture(std::size_t at, std::size_t from, std::size_t depth) {
  std::size_t index = captures_count_;
  while (index > 0 && captures_[index - 1].kind != Capture::Kind::Open) --index;
  if (index == 0) raise_error(lua_, "invalid pattern capture");
  Capture& capture = captures_[index - 1];
  capture = {Capture::Kind::Closed, capture.start, at - capture.start};
  const End end = match(at, from, depth);
  if (!end) capture.kind = Capture::Kind::Open;
  return end;
}

/// Matches `%bxy`, `%f[set]` or a back-reference, and moves `from` past it.
Matcher::End Matcher::match_escape(std::size_t at, std::size_t& from) {
  const char kind = pattern_[from + 1];
  from += 2;
  if (kind == 'b') {
    if (from + 2 > pattern_.size()) raise_error(lua_, "unbalanced pattern");
    from += 2;
    return match_balanced(at, pattern_[from - 2], pattern_[from - 1]);
  }
  if (kind == 'f') {
    if (peek(from) != '[') raise_error(lua_, "missing '[' after '%f' in pattern");
    const std::string_view item = item_at(from);
    from += item.size();
    work(item.size());
    const auto has = [&](std::size_t place) {
      const char c = place < text_.size() ? text_[place] : '\0';
      return is_in_set(static_cast<unsigned char>(c), item.substr(1, item.size() - 2));
    };
    return !has(at == 0 ? text_.size() : at - 1) && has(at) ? End{at} : std::nullopt;
  }
  const auto index = static_cast<std::size_t>(kind - '1');
  if (index >= captures_count_ || captures_[index].kind == Capture::Kind::Open) {
    raise_error(lua_, "invalid capture index");
  }
  const Capture& capture = captures_[index];
  work(1 + capture.size / bytes_per_step);
  const bool repeats = capture.kind == Capture::Kind::Closed &&
                       text_.substr(at).starts_with(text_.substr(capture.start, capture.size));
  return repeats ? End{at + capture.size} : std::nullopt;
}

Matcher::End Matcher::match_balanced(std::size_t at, char open, char close) {
  if (at >= text_.size() || text_[at] != open) return std::nullopt;
  for (std::size_t level = 1; ++at < text_.size();) {
    work(1);
    if (text_[at] == close) {
      if (--level == 0) return at + 1;
    } else if (text_[at] == open) {
      ++level;
    }
  }
  return std::nullopt;
}

void Matcher::push_capture(std::size_t index, std::string_view whole) {
  if (index >= captures_count_) {
    if (index > 0) raise_error(lua_, "invalid capture index");
    return push_text(lua_, whole);
  }
  const Capture& capture = captures_[index];
  if (capture.kind == Capture::Kind::Open) raise_error(lua_, "unfinished capture");
  if (capture.kind == Capture::Kind::Closed) {
    return push_text(lua_, text_.substr(capture.start, capture.size));
  }
  lua_pushnumber(lua_, static_cast<double>(capture.start + 1));
}

int Matcher::push_captures(std::optional<std::string_view> whole) {
  const std::size_t count = std::max<std::size_t>(captures_count_, whole ? 1 : 0);
  luaL_checkstack(lua_, static_cast<int>(count) + 2, "too many captures");
  for (std::size_t i = 0; i < count; ++i) push_capture(i, whole.value_or(""));
  return static_cast<int>(count);
}

int push_range(lua_State* lua, std::size_t start, std::size_t end) {
  lua_pushnumber(lua, static_cast<double>(start + 1));
  lua_pushnumber(lua, static_cast<double>(end));
  return 2;
}

int push_no_match(lua_State* lua) {
  lua_pushnil(lua);
  return 1;
}

int find_plain(lua_State* lua, std::string_view text, std::string_view part, std::size_t start) {
  if (part.empty()) return push_range(lua, start, start);
  const void* const found =
      memmem(text.data() + start, text.size() - start, part.data(), part.size());
  const std::size_t at =
      found == nullptr ? text.size()
                       : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
  charge(lua, 8 + (at - start + part.size()) / bytes_per_step);
  return found == nullptr ? push_no_match(lua) : push_range(lua, at, at + part.size());
}

int search_text(lua_State* lua, bool gives_range) {
  const std::string_view text = text_argument(lua, 1);
  const std::string_view pattern = text_argument(lua, 2);
  const auto size = static_cast<lua_Integer>(text.size());
  const lua_Integer given = luaL_optinteger(lua, 3, 1);
  auto start = static_cast<std::size_t>(
      std::clamp<lua_Integer>(given < 0 ? given + size : given - 1, 0, size));
  if (gives_range && (lua_toboolean(lua, 4) != 0 ||
                      pattern.substr(0, pattern.find('\0')).find_first_of("^$*+?.([%-") ==
                          std::string_view::npos)) {
    return find_plain(lua, text, pattern, start);
  }
  Matcher matcher{lua, text, pattern};
  for (const std::size_t last = matcher.take_anchor() ? start : text.size(); start <= last;
       ++start) {
    const Matcher::End end = matcher.match_at(start);
    if (!end) continue;
    if (!gives_range) return matcher.push_captures(text.substr(start, *end - start));
    const int range = push_range(lua, start, *end);
    return range + matcher.push_captures(std::nullopt);
  }
  return push_no_match(lua);
}

int find_pattern(lua_State* lua) {
  return search_text(lua, true);
}

int match_pattern(lua_State* lua) {
  return search_text(lua, false);
}

/// The upvalues are the text, the pattern and where the search continues.
int next_match(lua_State* lua) {
  const std::string_view text = text_at(lua, lua_upvalueindex(1));
  Matcher matcher{lua, text, text_at(lua, lua_upvalueindex(2))};
  for (auto start = static_cast<std::size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
       start <= text.size(); ++start) {
    const Matcher::End end = matcher.match_at(start);
    if (!end) continue;
    lua_pushnumber(lua, static_cast<double>(std::max(*end, start + 1)));
    lua_replace(lua, lua_upvalueindex(3));
    return matcher.push_captures(text.substr(start, *end - start));
  }
  return 0;
}

int all_matches(lua_State* lua) {
  static_cast<void>(text_argument(lua, 1));
  static_cast<void>(text_argument(lua, 2));
  lua_settop(lua, 2);
  lua_pushnumber(lua, 0);
  lua_pushcclosure(lua, next_match, 3);
  return 1;
}

void add_template(lua_State* lua, Matcher& matcher, std::string_view whole, TextBuffer& out) {
  const std::string_view text = text_at(lua, 3);
  charge(lua, text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out.add(text[i]);
      continue;
    }
    const char c = ++i < text.size() ? text[i] : '\0';
    if (c == '0') {
      out.add(whole);
    } else if (c >= '1' && c <= '9') {
      matcher.push_capture(static_cast<std::size_t>(c - '1'), whole);
      out.add(text_at(lua, -1));
      lua_pop(lua, 1);
    } else {
      out.add(c);
    }
  }
}

/// Appends what the third argument of `gsub` makes of a match.
void add_replacement(lua_State* lua, Matcher& matcher, std::string_view whole, TextBuffer& out) {
  if (lua_isstring(lua, 3) != 0) return add_template(lua, matcher, whole, out);
  if (lua_istable(lua, 3)) {
    matcher.push_capture(0, whole);
    lua_gettable(lua, 3);
  } else {
    lua_pushvalue(lua, 3);
    lua_call(lua, matcher.push_captures(whole), 1);
  }
  const bool keeps = lua_toboolean(lua, -1) == 0;
  if (!keeps && lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  out.add(keeps ? whole : text_at(lua, -1));
  lua_pop(lua, 1);
}

int substitute(lua_State* lua) {
  const std::string_view text = text_argument(lua, 1);
  Matcher matcher{lua, text, text_argument(lua, 2)};
  const int count_max = luaL_optint(lua, 4, INT32_MAX);
  luaL_argcheck(lua, lua_isstring(lua, 3) != 0 || lua_isfunction(lua, 3) || lua_istable(lua, 3), 3,
                "string/function/table expected");
  const bool anchored = matcher.take_anchor();
  TextBuffer out{lua};
  std::size_t at = 0;
  int count = 0;
  while (count < count_max) {
    const Matcher::End end = matcher.match_at(at);
    if (end) {
      ++count;
      add_replacement(lua, matcher, text.substr(at, *end - at), out);
    }
    if (end && *end > at) {
      at = *end;
    } else if (at < text.size()) {
      out.add(text[at++]);
    } else {
      break;
    }
    if (anchored) break;
  }
  out.add(text.substr(at));
  out.push();
  lua_pushnumber(lua, count);
  return 2;
}

}  // namespace

void set_pattern_functions(lua_State* lua) {
  set_functions(lua, {{"find", find_pattern},
                      {"gfind", all_matches},
                      {"gmatch", all_matches},
                      {"gsub", substitute},
                      {"match", match_pattern}});
}

}  // namespace parley::kv::script
