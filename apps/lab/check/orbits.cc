// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/orbits.h"

#include <algorithm>

namespace parley::mommie::check {

Orbits::Orbits(const Instance& instance, MemberStates& states, std::vector<Renaming> renamings)
    : states_(states), renamer_(instance) {
  for (Renaming& renaming : renamings) {
    std::vector<std::uint32_t> whose(renaming.members.size());
    for (std::uint32_t i = 0; i < whose.size(); ++i) whose[renaming.members[i]] = i;
    const std::size_t members_count = whose.size();
    ways_.push_back({std::move(renaming), std::move(whose),
                     std::vector<std::vector<std::uint32_t>>(members_count)});
  }
}

std::uint32_t Orbits::reduce(const std::uint32_t* state, std::uint32_t* least) {
  const auto width = static_cast<std::uint32_t>(states_.rows.size());
  std::copy_n(state, width, least);
  std::uint32_t equal = 1;  // Ways that lead to `least`: as many as leave it as it is.
  for (std::size_t i = 1; i < ways_.size(); ++i) {
    Way& way = ways_[i];
    std::uint32_t place = 0;
    std::uint32_t cell = 0;
    for (; place < width; ++place) {
      cell = image(way, way.whose[place], state[way.whose[place]]);
      if (cell != least[place]) break;
    }
    if (place == width) {
      ++equal;
    } else if (cell < least[place]) {
      equal = 1;
      for (; place < width; ++place) {
        least[place] = image(way, way.whose[place], state[way.whose[place]]);
      }
    }
  }
  return static_cast<std::uint32_t>(ways_.size()) / equal;
}

std::uint32_t Orbits::find_image(Way& way, std::uint32_t member, std::uint32_t state) {
  renamer_.rename(member, states_.rows[member][state], way.renaming, states_.values, row_);
  const std::uint32_t image = states_.rows[way.renaming.members[member]].insert(row_.data()).number;
  std::vector<std::uint32_t>& images = way.images[member];
  if (state >= images.size()) images.resize(states_.rows[member].size(), unknown);
  images[state] = image;
  return image;
}

}  // namespace parley::mommie::check
