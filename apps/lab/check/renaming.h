// SPDX-License-Identifier: Apache-2.0
//
// Members and values that can be exchanged without anybody noticing: the same state with
// other names in it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lab/check/member_states.h"

namespace parley::mommie::check {

/// Another name for each principal, and for values of Bytes and of enumerations.
struct Renaming {
  std::vector<std::uint32_t> members{};  ///< By principal.
  struct Exchange {
    Type type;
    Value::List from;  ///< Ascending.
    Value::List to;
  };
  std::vector<Exchange> values{};
};

/// With more permutations than this, symmetry reduction costs more time than it saves.
inline constexpr std::size_t renamings_max = 5'040;

/// Every way to exchange the members of the TEST's SYMMETRIC sets; the first changes nothing.
/// Returns none if there are more than `renamings_max`.
std::vector<Renaming> renamings_of(const Instance& instance);

/// Why the program would notice, so that its TEST's SYMMETRIC is of no use; with the place.
struct Asymmetry {
  std::string reason;
  SourceSpan span;
};
std::optional<Asymmetry> asymmetry_of(const Instance& instance,
                                      const std::vector<Renaming>& renamings);

/// Renames the states of members.
class Renamer {
 public:
  explicit Renamer(const Instance& instance);

  Value renamed(const Type& type, const Value& value, const Renaming& renaming) const;
  /// Effect: `image` is the row of the member that has this one's place.
  void rename(std::uint32_t member, const std::uint32_t* row, const Renaming& renaming,
              ValueTable& values, std::vector<std::uint32_t>& image) const;

 private:
  /// What a column's values are made of. A tuple has no type of its own.
  struct Shape {
    Type type{};  ///< Unknown: nothing in it can be renamed.
    std::vector<Shape> parts{};
    bool is_set = false;  ///< Of tuples.
  };

  static Shape tuple(std::vector<Shape> parts, bool is_set = false) {
    return {.parts = std::move(parts), .is_set = is_set};
  }
  Shape binding(const Transition& transition) const;
  Value renamed(const Shape& shape, const Value& value, const Renaming& renaming) const;
  Value term(const Value& value, const Renaming& renaming) const;

  const Instance& instance_;
  std::vector<Shape> columns_;
  std::vector<std::vector<bool>> is_variable_;  ///< By member and column.
};

}  // namespace parley::mommie::check
