// SPDX-License-Identifier: Apache-2.0
//
// Values that refer to each other by id, so that a copy of all of them is a copy of the
// vector. An id stays valid as long as its value is there, and never names another.
#pragma once

#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace parley {

/// Of a `Value` in Slots; a new one names nothing.
template <class Value>
struct SlotId {
  std::uint32_t slot = 0;
  std::uint32_t life = 0;  ///< Odd while the value is there.
  friend auto operator<=>(const SlotId&, const SlotId&) = default;
};

template <class Value>
class Slots {
 public:
  using Id = SlotId<Value>;

  Id add(Value value) {
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(slots_.size()));
      slots_.emplace_back();
    }
    const std::uint32_t slot = free_.back();
    free_.pop_back();
    slots_[slot].value = std::move(value);
    return {slot, ++slots_[slot].life};
  }

  /// Precondition of these: has(id).
  void remove(Id id) {
    (*this)[id] = Value{};
    ++slots_[id.slot].life;
    free_.push_back(id.slot);
  }
  Value& operator[](Id id) {
    PARLEY_ASSERT(has(id));
    return slots_[id.slot].value;
  }
  const Value& operator[](Id id) const {
    PARLEY_ASSERT(has(id));
    return slots_[id.slot].value;
  }

  bool has(Id id) const { return id.slot < slots_.size() && slots_[id.slot].life == id.life; }

 private:
  struct Slot {
    Value value{};
    std::uint32_t life = 0;
  };
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
};

}  // namespace parley
