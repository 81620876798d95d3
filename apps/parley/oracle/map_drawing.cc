// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/oracle/map_drawing.h"

#include <fmt/format.h>

#include <algorithm>

namespace parley {
namespace {

using oracle::Map;

std::string name_of(const std::vector<std::string>& names, PrincipalId principal) {
  return principal.value < names.size() ? names[principal.value]
                                        : "#" + std::to_string(principal.value);
}

class TextDrawing {
 public:
  TextDrawing(const Map& map, const std::vector<std::string>& names) : map_(map), names_(names) {}

  std::string draw() {
    const SharedEntity root = map_.entity(oracle::entity_id(map_.levels() - 1, 0));
    if (root != nullptr) draw(*root, map_.levels() - 1, true);
    return std::move(text_);
  }

 private:
  void draw(const Entity& entity, std::uint32_t level, bool full) {
    const std::string indent(2 * (map_.levels() - 1 - level), ' ');
    text_ += fmt::format("{}{} epoch {}, led by {}{}", indent, entity.is_root() ? "root" : "entity",
                         entity.epoch.value, name_of(names_, entity.members.front().host),
                         full ? "" : " (candidate)");
    if (level == 0) {
      text_ += ':';
      for (const EntityMember& member : entity.members) {
        text_ += ' ' + name_of(names_, member.host) + (member.full ? "" : "?");
      }
      text_ += '\n';
      return;
    }
    text_ += '\n';
    for (const EntityMember& member : entity.members) {
      draw(*map_.entity(member.id), level - 1, member.full);
    }
  }

  const Map& map_;
  const std::vector<std::string>& names_;
  std::string text_;
};

constexpr int row_height = 34;
constexpr int margin = 12;

constexpr const char* style =
    "<style>text{font:12px system-ui,sans-serif;fill:#1c2430;text-anchor:middle;"
    "dominant-baseline:central}rect{stroke:#fff;stroke-width:1}.full{fill:#8fc1a9}"
    ".candidate{fill:#f2c879}.absent{fill:#e3e6ea}.leads{stroke:#1c2430;stroke-width:1.5}"
    "@media(prefers-color-scheme:dark){svg{background:#14181f}text{fill:#e8ebf0}"
    "rect{stroke:#14181f}.full{fill:#2f6b51}.candidate{fill:#80601f}.absent{fill:#262c36}"
    ".leads{stroke:#e8ebf0}}</style>\n";

/// Every component has a column; an entity is as wide as the places of its components.
class Picture {
 public:
  Picture(const Map& map, const std::vector<std::string>& names)
      : map_(map), names_(names), column_(std::clamp(1600.0 / map.shape().components, 0.5, 72.0)) {}

  std::string draw(const std::string& title) {
    const double width = column_ * map_.shape().components + 2 * margin;
    const std::uint32_t rows = map_.levels() + 1;
    svg_ = fmt::format(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {:.1f} {}\" role=\"img\">\n"
        "<title>{}</title>\n{}",
        width, rows * row_height + 2 * margin, title, style);
    std::uint64_t span = 1;
    for (std::uint32_t level = 0; level < map_.levels(); ++level) {
      for (std::uint32_t position = 0; position < map_.positions(level); ++position) {
        draw_members(level, position, span);
      }
      span *= map_.shape().fanout;
    }
    if (const SharedEntity root = map_.entity(oracle::entity_id(map_.levels() - 1, 0))) {
      box(0, 0, map_.shape().components, "full", name_of(names_, root->members.front().host));
    }
    return svg_ + "</svg>\n";
  }

 private:
  /// `span`: places of components under one member.
  void draw_members(std::uint32_t level, std::uint32_t position, std::uint64_t span) {
    const std::uint32_t row = map_.levels() - level;
    const SharedEntity entity = map_.entity(oracle::entity_id(level, position));
    const std::size_t seats = level + 1 == map_.levels() ? fanout_max : map_.shape().fanout;
    for (std::uint32_t seat = 0; seat < seats; ++seat) {
      const std::uint64_t place = std::uint64_t{position} * map_.shape().fanout + seat;
      const std::uint64_t first = place * span;
      if (first >= map_.shape().components) break;
      const std::uint64_t last = std::min<std::uint64_t>(first + span, map_.shape().components);
      const EntityId id = level == 0
                              ? EntityId{static_cast<std::uint32_t>(place)}
                              : oracle::entity_id(level - 1, static_cast<std::uint32_t>(place));
      const EntityMember* member = find(entity, id);
      if (member == nullptr) {
        box(row, first, last, "absent", "");
        continue;
      }
      std::string look = member->full ? "full" : "candidate";
      if (member == &entity->members.front()) look += " leads";
      box(row, first, last, look, name_of(names_, member->host));
    }
  }

  static const EntityMember* find(const SharedEntity& entity, EntityId id) {
    if (entity == nullptr) return nullptr;
    for (const EntityMember& member : entity->members) {
      if (member.id == id) return &member;
    }
    return nullptr;
  }

  void box(std::uint32_t row, std::uint64_t first, std::uint64_t last, const std::string& look,
           const std::string& name) {
    const double x = margin + column_ * static_cast<double>(first);
    const double width = column_ * static_cast<double>(last - first);
    const double y = margin + static_cast<double>(row) * row_height;
    svg_ +=
        fmt::format("<rect x=\"{:.1f}\" y=\"{:.1f}\" width=\"{:.1f}\" height=\"{}\" class=\"{}\"/>",
                    x, y, width, row_height - 4, look);
    // Names are made of letters, digits, '_' and '-'.
    if (!name.empty() && width > 7.5 * static_cast<double>(name.size())) {
      svg_ += fmt::format("<text x=\"{:.1f}\" y=\"{:.1f}\">{}</text>", x + width / 2,
                          y + (row_height - 4) / 2.0, name);
    }
    svg_ += '\n';
  }

  const Map& map_;
  const std::vector<std::string>& names_;
  double column_;
  std::string svg_;
};

}  // namespace

std::string map_as_text(const Map& map, const std::vector<std::string>& names) {
  return TextDrawing{map, names}.draw();
}

std::string map_as_svg(const Map& map, const std::vector<std::string>& names,
                       const std::string& title) {
  return Picture{map, names}.draw(title);
}

}  // namespace parley
