// SPDX-License-Identifier: Apache-2.0
//
// Text that knows where it may be broken into lines (Wadler, "A prettier printer"): a group
// stands on one line if that is not too long, else all its own breaks are taken.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace parley::tla {

class Layout {
 public:
  Layout() = default;
  Layout(std::string text) : Layout(text, text) {}
  Layout(const char* text) : Layout(std::string{text}) {}
  /// Differs with whether the group around it is broken.
  Layout(std::string broken, std::string flat);

  /// A new line where the group is broken, else `flat`.
  static Layout line(std::string_view flat = " ");
  /// A new line; whatever is around it is broken.
  static Layout new_line();

  Layout grouped() const;
  /// Lines after the first begin below its beginning.
  Layout aligned() const;
  /// Lines after the first stand so much further to the right.
  Layout indented(std::size_t columns = 2) const;

  Layout& operator+=(const Layout& more);
  friend Layout operator+(Layout left, const Layout& right) { return left += right; }

  /// How long it is on one line; more than any line if it has a new_line.
  std::size_t width() const;
  std::string text(std::size_t columns) const;

 private:
  struct Node;
  explicit Layout(Node node);
  std::vector<std::shared_ptr<const Node>> parts_;
};

/// The parts with `separator` between them.
Layout joined(const std::vector<Layout>& parts, const Layout& separator);

}  // namespace parley::tla
