// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/tla/tla_layout.h"

#include <algorithm>

namespace parley::tla {
namespace {

constexpr std::size_t too_wide = 100'000;

}  // namespace

struct Layout::Node {
  enum class Kind { Text, Line, Group, Align, Indent };
  Kind kind = Kind::Text;
  std::string broken{};
  std::string flat{};
  std::size_t columns = 0;
  std::size_t width = 0;
  Layout inside{};

  /// Effect: `out` goes on with this; `margin` is where its lines begin.
  void print(std::string& out, std::size_t margin, bool is_flat, std::size_t columns_max) const {
    const std::size_t column = out.size() - (out.rfind('\n') + 1);
    const auto print_inside = [&](std::size_t inner_margin, bool inner_flat) {
      for (const auto& part : inside.parts_)
        part->print(out, inner_margin, inner_flat, columns_max);
    };
    switch (kind) {
      case Kind::Text:
        out += is_flat ? flat : broken;
        break;
      case Kind::Line:
        if (is_flat) {
          out += flat;
        } else {
          out.erase(out.find_last_not_of(' ') + 1);
          out += '\n' + std::string(margin, ' ');
        }
        break;
      case Kind::Group:
        print_inside(margin, is_flat || column + width <= columns_max);
        break;
      case Kind::Align:
        print_inside(column, is_flat);
        break;
      case Kind::Indent:
        print_inside(margin + columns, is_flat);
        break;
    }
  }
};

Layout::Layout(Node node) {
  if (node.kind == Node::Kind::Text || node.kind == Node::Kind::Line) {
    if (node.width == 0) node.width = node.flat.size();
  } else {
    node.width = node.inside.width();
  }
  parts_.push_back(std::make_shared<const Node>(std::move(node)));
}

Layout::Layout(std::string broken, std::string flat)
    : Layout(Node{.broken = std::move(broken), .flat = std::move(flat)}) {}

Layout Layout::line(std::string_view flat) {
  return Layout{Node{.kind = Node::Kind::Line, .flat = std::string{flat}}};
}

Layout Layout::new_line() {
  return Layout{Node{.kind = Node::Kind::Line, .width = too_wide}};
}

Layout Layout::grouped() const {
  return Layout{Node{.kind = Node::Kind::Group, .inside = *this}};
}

Layout Layout::aligned() const {
  return Layout{Node{.kind = Node::Kind::Align, .inside = *this}};
}

Layout Layout::indented(std::size_t by) const {
  return Layout{Node{.kind = Node::Kind::Indent, .columns = by, .inside = *this}};
}

Layout& Layout::operator+=(const Layout& more) {
  parts_.insert(parts_.end(), more.parts_.begin(), more.parts_.end());
  return *this;
}

std::size_t Layout::width() const {
  std::size_t sum = 0;
  for (const auto& part : parts_) sum = std::min(too_wide, sum + part->width);
  return sum;
}

std::string Layout::text(std::size_t line_end) const {
  std::string out;
  for (const auto& part : parts_) part->print(out, 0, false, line_end);
  return out;
}

Layout joined(const std::vector<Layout>& parts, const Layout& separator) {
  Layout all;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (i != 0) all += separator;
    all += parts[i];
  }
  return all;
}

}  // namespace parley::tla
