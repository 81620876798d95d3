// SPDX-License-Identifier: Apache-2.0
//
// What the components of a hierarchy and one of their protocols said to each other, in the order
// of all: the log that claims are checked against. Methods whose first parameter is a number are
// remembered by their numbers, which is all that claims ask for.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/integer_set.h"

namespace parley {

/// One call between a component and the protocol, whoever made it.
struct PortCall {
  std::uint32_t component = 0;
  std::string_view method{};  ///< Lives as long as the protocol.
  IntegerSet numbers{};       ///< Its first argument; several, where one call stands for many.
  std::uint64_t second = 0;   ///< Its second one.
};

/// What a component that was asked and said no is remembered to have called.
inline constexpr std::string_view said_no = "no";

class Chronicle {
 public:
  explicit Chronicle(std::uint32_t components) : components_(components) {}

  /// `is_current`: it follows the present root.
  void add(const PortCall& said, bool is_current);
  /// Effect: the component is a new one, and has said and heard nothing.
  void begin_life(std::uint32_t component);
  /// Effect: it was excluded, and may join again as it is.
  void begin_membership(std::uint32_t component);
  /// Effect: no full member was left, and whatever was decided is void.
  void begin_root();
  /// The numbers came up while the component counted: nothing happens to them without the
  /// component, until `renewals` (HierarchyStanding) says that others had to go on without.
  void involve(std::uint32_t component, const IntegerSet& numbers, std::uint64_t renewals);

  std::uint32_t components() const { return static_cast<std::uint32_t>(components_.size()); }
  /// Numbers that the method was called with, in the component's present life.
  const IntegerSet& had(std::uint32_t component, std::string_view method) const;
  /// The same since it joined last, under the present root.
  const IntegerSet& had_as_member(std::uint32_t component, std::string_view method) const;
  /// The same since it counted (involve).
  const IntegerSet& had_while_counting(std::uint32_t component, std::string_view method) const;
  /// Those that it was involved in and still is.
  const IntegerSet& involved(std::uint32_t component, std::uint64_t renewals) const;
  /// Whether it has counted ever since it was involved in a number last.
  bool counts(std::uint32_t component, std::uint64_t renewals) const {
    return components_[component].renewals == renewals;
  }
  /// The greatest of them; 0: none.
  std::uint64_t last(std::uint32_t component, std::string_view method) const;
  /// The same in all its lives.
  const IntegerSet& ever_had(std::uint32_t component, std::string_view method) const;
  /// The same of anybody, in any life.
  const IntegerSet& ever(std::string_view method) const;
  /// Effect: ever() has it, and nothing else: nobody may hear whether it was taken.
  void offer(const PortCall& said) { ever_[said.method].insert(said.numbers); }
  /// As ever(), under the present root.
  const IntegerSet& under_root(std::string_view method) const;
  /// The latest calls, a line each.
  std::string tail() const;

 private:
  using ByMethod = std::map<std::string_view, IntegerSet>;
  struct One {
    ByMethod ever{};
    ByMethod life{};
    ByMethod membership{};
    ByMethod counting{};
    IntegerSet involved{};
    std::uint64_t renewals = 0;
  };
  void remember(const PortCall& said);
  static const IntegerSet& found_in(const ByMethod& all, std::string_view method);

  std::vector<One> components_;
  ByMethod ever_{};
  ByMethod under_root_{};
  std::deque<PortCall> latest_{};
};

std::string to_text(const IntegerSet& numbers);

}  // namespace parley
