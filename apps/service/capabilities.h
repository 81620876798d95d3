// SPDX-License-Identifier: Apache-2.0
//
// What an object can do with its backend. That follows from the guarantees that the backend
// declares and from what a probe finds it to offer, so a third party's backend is treated like a
// built-in one. `capabilities_of` in apps/assembly/backend_probe.h supplies the probe.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace parley {

struct ObjectEntry;

enum class Capability : std::uint8_t {
  Log,         ///< Any number of methods, with sessions and a cluster version.
  WholeState,  ///< One order of all methods, so a method may touch any keys or the whole state.
  Scripts,
  Events,  ///< Blocking commands and subscriptions.
  Tracking,
  Sync,  ///< SYNC and PSYNC.
  LargeValues,
  RequestIds,
  Export,  ///< Export and import.
  Backup,
  MembershipChange,
  Repair,   ///< A member whose data is lost or damaged restores it from its peers.
  Recover,  ///< `parley recover` continues from a minority of the members.
  MemoryMetrics,
  LeaderReports,
  LeadershipTransfer,
};

struct CapabilityName {
  Capability capability;
  std::string_view id;           ///< For programs: "membership_change".
  std::string_view description;  ///< For people: "membership changes".
  bool is_for_commands = false;  ///< It matters only to the object that is the Redis store.
};

/// In the order of the enumeration.
std::span<const CapabilityName> capability_names();

/// The optional interfaces of a backend's machine that capabilities depend on.
struct BackendInterfaces {
  bool is_observable = true;
  bool shows_state = true;  ///< It is observable, and returns its committed state.
  bool reports_status = true;
  bool transfers_leadership = true;
  bool manages_partitions = true;
};

/// What became of a method that only the leader may run (core/api/preparing_object.h).
enum class ScriptSupport : std::uint8_t { Prepared, Unprepared, NothingCommitted };

class BackendProbe {
 public:
  virtual ~BackendProbe() = default;
  virtual const BackendInterfaces& interfaces() const = 0;
  virtual ScriptSupport scripts() const = 0;
};

class Capabilities {
 public:
  /// `backend` is the name for messages. Without a probe, only the guarantees count.
  Capabilities(std::string backend, std::uint64_t guarantees,
               std::shared_ptr<const BackendProbe> probe = nullptr)
      : backend_(std::move(backend)), guarantees_(guarantees), probe_(std::move(probe)) {}

  bool has(Capability capability) const { return reason_against(capability).empty(); }
  /// A clause about the backend, such as "its members are fixed". Empty if it has the capability.
  std::string_view reason_against(Capability capability) const;
  /// "membership changes are not supported by backend B: its members are fixed".
  /// Precondition: the backend lacks the capability.
  std::string refusal(Capability capability) const;
  /// Whether the backend declares one of these parley_guarantee bits.
  bool declares(std::uint64_t guarantees) const { return (guarantees_ & guarantees) != 0; }

 private:
  std::string_view reason_with_partitions(Capability capability) const;
  std::string_view reason_with_one_log(Capability capability) const;
  std::string_view reason_against_scripts() const;
  bool offers(bool BackendInterfaces::*interface) const {
    return probe_ == nullptr || probe_->interfaces().*interface;
  }

  std::string backend_;
  std::uint64_t guarantees_;
  std::shared_ptr<const BackendProbe> probe_;
};

/// The backend's name in messages: of a source, without its directory.
std::string backend_name_of(const ObjectEntry& object);

}  // namespace parley
