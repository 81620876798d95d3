// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/cpp/cpp_text.h"

#include <algorithm>

#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::size_t columns_max = 100;
constexpr std::size_t piece_min = 8;  ///< Shorter ones are not worth a line.

bool is_name_part(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/// Whether a new line can follow.
bool may_go_on(std::string_view text) {
  constexpr std::string_view ends[] = {",", ";", "{", " &&", " ||", " ?", " :", " ="};
  return std::any_of(std::begin(ends), std::end(ends),
                     [&](std::string_view end) { return text.ends_with(end); });
}

/// Where a line can go on below: behind a comma or an operator, as far out of brackets as
/// possible, and then as far to the right. 0: nowhere.
std::size_t break_of(std::string_view text, std::size_t room) {
  std::size_t best = 0;
  std::size_t best_depth = std::string_view::npos;
  std::size_t depth = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size() && i < room; ++i) {
    const char c = text[i];
    if (quoted) {
      if (c == '\\') ++i;
      quoted = c != '"';
      continue;
    }
    if (c == '"') quoted = true;
    if (c == '(' || c == '{' || c == '[') ++depth;
    if ((c == ')' || c == '}' || c == ']') && depth > 0) --depth;
    if (c == ' ' && i > piece_min && depth <= best_depth && may_go_on(text.substr(0, i))) {
      best = i;
      best_depth = depth;
    }
  }
  return best;
}

std::size_t break_of_comment(std::string_view text, std::size_t room) {
  const std::size_t space = text.rfind(' ', room);
  return space == std::string_view::npos || space < piece_min ? 0 : space;
}

void render_line(std::string_view text, std::size_t indent, std::string& out) {
  const std::string_view comment = text.starts_with("/// ")  ? "/// "
                                   : text.starts_with("// ") ? "// "
                                                             : "";
  std::string rest{text};
  std::size_t more = 0;
  while (indent + more + rest.size() > columns_max) {
    const std::size_t room = columns_max - std::min(columns_max, indent + more);
    const std::size_t end = comment.empty() ? break_of(rest, room) : break_of_comment(rest, room);
    if (end == 0) break;
    out.append(indent + more, ' ').append(rest, 0, end) += '\n';
    rest = std::string{comment} + rest.substr(end + 1);
    more = comment.empty() ? 4 : 0;
  }
  out.append(indent + more, ' ').append(rest) += '\n';
}

}  // namespace

bool uses_name(std::string_view text, std::string_view name) {
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (is_name_part(text[i])) {
      const std::size_t begin = i;
      while (i + 1 < text.size() && is_name_part(text[i + 1])) ++i;
      const bool member = begin > 0 && (text[begin - 1] == '.' || text[begin - 1] == ':');
      if (!quoted && !member && text.substr(begin, i + 1 - begin) == name) return true;
    }
  }
  return false;
}

bool CppText::mentions(std::string_view name) const {
  return std::any_of(lines_.begin(), lines_.end(),
                     [&](const Line& line) { return uses_name(line.text, name); });
}

bool CppText::has_verbatim() const {
  return std::any_of(lines_.begin(), lines_.end(),
                     [](const Line& line) { return line.kind == Kind::Verbatim; });
}

std::string CppText::joined() const {
  std::string text;
  for (const Line& line : lines_) text += line.text + ' ';
  return text;
}

void CppText::line(std::string text, std::string_view remark) {
  const std::string whole = text + "  // " + std::string{remark};
  if (2 * depth_ + whole.size() <= columns_max - 2 * piece_min) return line(whole);
  line("// " + std::string{remark});
  line(std::move(text));
}

const std::string* CppText::only_line() const {
  return lines_.size() == 1 && lines_.front().kind == Kind::Line ? &lines_.front().text : nullptr;
}

void CppText::open(std::string head) {
  line(std::move(head) + " {");
  ++depth_;
}

void CppText::close(std::string end) {
  --depth_;
  line(std::move(end));
}

void CppText::otherwise(const std::string& condition) {
  close("} else " + condition + (condition.empty() ? "{" : " {"));
  ++depth_;
}

void CppText::function(const std::string& head, const std::vector<CppParameter>& parameters,
                       const std::string& tail, const CppText& body) {
  std::string text = head + '(';
  for (const CppParameter& parameter : parameters) {
    const bool used = body.mentions(parameter.name);
    text += (text.back() == '(' ? "" : ", ") + parameter.type +
            (used ? ' ' + parameter.name : " /*" + parameter.name + "*/");
  }
  open(text + ')' + tail);
  append(body);
  close();
}

void CppText::verbatim(std::string_view text, std::string_view file, std::uint32_t line) {
  add(Kind::Verbatim,
      "#line " + std::to_string(line) + ' ' + cpp_literal(file) + '\n' + std::string{text});
  add(Kind::Here, {});
}

void CppText::literal(std::string_view text, std::string_view end) {
  add(Kind::Literal, cpp_literal(text) + std::string{end});
}

void CppText::append(const CppText& other) {
  for (const Line& line : other.lines_)
    lines_.push_back({line.kind, depth_ + line.depth, line.text});
}

std::string CppText::render(std::string_view file) const {
  std::string out;
  for (const Line& line : lines_) {
    const std::size_t indent = 2 * line.depth;
    switch (line.kind) {
      case Kind::Line:
        render_line(line.text, indent, out);
        break;
      case Kind::Blank:
        if (!out.ends_with("\n\n") && !out.ends_with("{\n")) out += '\n';
        break;
      case Kind::Access:
        out.append(indent - 1, ' ').append(line.text) += '\n';
        break;
      case Kind::Literal:
        out.append(indent + 4, ' ').append(line.text) += '\n';
        break;
      case Kind::Verbatim:
        out.append(line.text) += '\n';
        break;
      case Kind::Here: {
        const auto next = std::count(out.begin(), out.end(), '\n') + 2;
        out += "#line " + std::to_string(next) + ' ' + cpp_literal(file) + '\n';
        break;
      }
    }
  }
  return out;
}

std::string unused_name(const std::string& wanted, std::string_view text) {
  std::string name = wanted;
  for (int again = 2; uses_name(text, name); ++again) name = wanted + '_' + std::to_string(again);
  return name;
}

std::string comment(std::string_view text) {
  std::string result = printable(text);
  std::replace(result.begin(), result.end(), '\\', '/');  // One at the end would go on.
  return result;
}

std::string cpp_literal(std::string_view bytes) {
  std::string text = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      text += {'\\', c};
    } else if (c == '\n') {
      text += "\\n";
    } else if (byte >= ' ' && byte < 0x7F && c != '?') {  // No trigraphs.
      text += c;
    } else {
      const auto digit = [&](int shift) { return static_cast<char>('0' + ((byte >> shift) & 7)); };
      text += {'\\', digit(6), digit(3), digit(0)};
    }
  }
  return text += '"';
}

}  // namespace parley
