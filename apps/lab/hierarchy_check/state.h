// SPDX-License-Identifier: Apache-2.0
//
// A state of a whole hierarchy: its components, the tokens in flight, the Oracle's map, the
// histories that the checks read, and the budgets that are used up. Most parts are numbers in a
// Catalog, so the encoding takes a few dozen bytes.
#pragma once

#include <array>
#include <span>
#include <vector>

#include "apps/lab/hierarchy_check/catalog.h"

namespace parley::hierarchy_check {

inline constexpr std::uint32_t components_max = 8;

/// Successive distinct values of one sender that can still arrive, oldest first.
class Backlog {
 public:
  std::uint32_t size() const { return size_; }
  Number operator[](std::uint32_t position) const { return values_[position]; }
  bool ends_with(Number value) const { return size_ > 0 && values_[size_ - 1] == value; }
  void push(Number value) { values_.at(size_++) = value; }
  void erase(std::uint32_t position, std::uint32_t count = 1);
  void clear() { size_ = 0; }

  void write(Writer& out) const;
  void read(Reader& in);

 private:
  std::uint32_t size_ = 0;
  std::array<Number, components_max + 1> values_{};
};

/// The tokens in flight in one configuration of an entity. A receiver may take any value of a
/// Backlog that is not older than the one that it took last, which covers loss, delay, reordering
/// and repetition.
struct Channel {
  Number configuration = 0;
  std::uint32_t members = 0;
  Backlog announcements{};
  /// The answers to this many of the oldest announcements are ignored, because the root that they
  /// followed is lost.
  std::uint32_t voided = 0;
  /// By seat: the position, counted from 1, of the announcement learnt last; 0 for none.
  std::array<std::uint32_t, components_max> learnt{};
  std::array<Backlog, components_max> contributions{};  ///< By seat.

  /// Removes announcements, and adjusts the positions of the later ones.
  void erase_announcements(std::uint32_t position, std::uint32_t count);
};

/// Adds a number to a sorted list that does not have it.
void insert_sorted(std::vector<Number>& numbers, Number number);

struct State {
  struct Component {
    Number state = 0;
    std::uint64_t given = 0;  ///< A bit for each input of the TEST that it got since it started.
  };

  std::vector<Component> components{};
  std::vector<Channel> channels{};  ///< Sorted by configuration.
  /// The inputs with which applications will answer outputs, sorted.
  std::vector<Number> reactions{};
  /// Those that went to another component, which gets them again if it restarts.
  std::vector<Number> sent{};
  Number oracle = 0;
  Number monitor = 0;
  std::uint32_t crashes = 0;
  std::uint32_t restarts = 0;
  std::uint32_t exclusions = 0;
  bool counts_fresh = false;  ///< New numbers are added to `Fresh`.

  /// Null if nothing was announced in that configuration.
  Channel* channel(Number configuration);
  const Channel* channel(Number configuration) const;

  void write(Writer& out) const;
  void read(Reader& in);
};

}  // namespace parley::hierarchy_check
