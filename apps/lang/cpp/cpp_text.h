// SPDX-License-Identifier: Apache-2.0
//
// Lines of C++ as a person would lay them out: indented by block, broken where they are long.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace parley {

struct CppParameter {
  std::string type;
  std::string name;
};

class CppText {
 public:
  void line(std::string text) { add(Kind::Line, std::move(text)); }
  /// `text  // remark`, where that fits on a line; else the remark stands above.
  void line(std::string text, std::string_view remark);
  /// Two of them are one.
  void blank() { add(Kind::Blank, {}); }
  /// `head {`, and what follows is inside.
  void open(std::string head);
  void close(std::string end = "}");
  /// `} else {`, or `} else if (...) {`
  void otherwise(const std::string& condition = {});
  /// `public:` and its like stand half inside.
  void access(std::string label) { add(Kind::Access, std::move(label)); }
  /// `head(parameters) tail { body }`. Parameters that the body does not use have no name.
  void function(const std::string& head, const std::vector<CppParameter>& parameters,
                const std::string& tail, const CppText& body);
  /// What somebody else wrote, as it is. Compilers say where it stands in his file.
  void verbatim(std::string_view text, std::string_view file, std::uint32_t line);
  /// A line of a long literal, whole.
  void literal(std::string_view text, std::string_view end);
  void append(const CppText& other);

  bool empty() const { return lines_.empty(); }
  bool has_verbatim() const;
  /// The one line that there is; null: there are others.
  const std::string* only_line() const;
  bool mentions(std::string_view name) const;
  /// On one line, with a space at the end.
  std::string joined() const;
  /// `file`: what the text will be called.
  std::string render(std::string_view file) const;
  friend bool operator==(const CppText&, const CppText&) = default;

 private:
  enum class Kind : std::uint8_t { Line, Blank, Access, Literal, Verbatim, Here };
  struct Line {
    Kind kind;
    std::size_t depth;
    std::string text;
    friend bool operator==(const Line&, const Line&) = default;
  };
  void add(Kind kind, std::string text) { lines_.push_back({kind, depth_, std::move(text)}); }

  std::vector<Line> lines_;
  std::size_t depth_ = 0;
};

/// Whether the text uses the name of a variable, not of a member with that name.
bool uses_name(std::string_view text, std::string_view name);

/// A name like `wanted` that the text does not use: for what goes around it.
std::string unused_name(const std::string& wanted, std::string_view text);

/// As a comment can have it.
std::string comment(std::string_view text);

/// As a literal, with its quotes. Any bytes.
std::string cpp_literal(std::string_view bytes);

}  // namespace parley
