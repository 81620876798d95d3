// SPDX-License-Identifier: Apache-2.0
//
// What an object can do with its backend. Everything follows from the guarantees that the backend
// declares, so that a third party's backend is treated like a built-in one.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace parley {

struct ObjectEntry;
struct Tables;

enum class Capability : std::uint8_t {
  Log,         ///< Any number of methods, with sessions and a cluster version.
  WholeState,  ///< One order of all methods, so a method may touch any keys or the whole state.
  Scripts,
  Events,  ///< Blocking commands and subscriptions.
  LargeValues,
  RequestIds,
  Export,  ///< Export and import.
  MembershipChange,
  Repair,  ///< A member whose data is lost or damaged restores it from its peers.
};

struct CapabilityName {
  Capability capability;
  std::string_view id;           ///< For programs: "membership_change".
  std::string_view description;  ///< For people: "membership changes".
};

/// In the order of the enumeration.
std::span<const CapabilityName> capability_names();

class Capabilities {
 public:
  /// `backend` is the name for messages.
  Capabilities(std::string backend, std::uint64_t guarantees)
      : backend_(std::move(backend)), guarantees_(guarantees) {}
  Capabilities(const Tables& tables, const ObjectEntry& object);

  bool has(Capability capability) const { return reason_against(capability).empty(); }
  /// A clause about the backend, such as "its members are fixed". Empty if it has the capability.
  std::string_view reason_against(Capability capability) const;
  /// "membership changes are not supported by backend B: its members are fixed".
  /// Precondition: the backend lacks the capability.
  std::string refusal(Capability capability) const;
  /// Whether the backend declares one of these parley_guarantee bits.
  bool declares(std::uint64_t guarantees) const { return (guarantees_ & guarantees) != 0; }

 private:
  std::string backend_;
  std::uint64_t guarantees_;
};

/// The backend's name in messages: of a source, without its directory.
std::string backend_name_of(const ObjectEntry& object);

}  // namespace parley
