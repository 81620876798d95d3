// SPDX-License-Identifier: Apache-2.0
//
// Reads and changes the members of an object while it serves: one member more, or one less. A
// backend that keeps its members in its own log changes them there (core/api/reconfigure.h).
// Otherwise the configuration master decides, and keeps the change in its roster
// (core/api/roster.h).
//
// On every backend, a removal waits until a majority of the remaining members votes and has caught
// up. Pure: the HTTP route and the simulator's operator both run it.
#pragma once

#include <string>
#include <vector>

#include "apps/service/service_driver.h"
#include "core/api/roster.h"
#include "core/kernel/tables.h"

namespace parley {

struct MemberChange {
  bool adds = false;
  PrincipalId who{};
};

/// Reads "add NAME" or "remove NAME". The error says what was expected and found.
Result<MemberChange> read_member_change(const Deployment& deployment, std::string_view words);

/// A node that has missed a reload may know a member only by its number.
std::string member_name(const Tables& tables, PrincipalId member);

/// Whether the members of the object can change at all.
bool has_changing_members(const Tables& tables, const InstanceRoute& instance);

struct MembersAnswer {
  enum class Kind : std::uint8_t {
    Done,
    Invalid,
    Unsupported,
    Busy,  ///< Another change came first.
    Unavailable,
    Unknown,
    BackendRefused,
  };
  Kind kind = Kind::Done;
  std::string reason{};                  ///< Of every kind but the first and the last.
  Membership members{};                  ///< Of Done.
  std::optional<SharedBytes> outcome{};  ///< Of BackendRefused; nullopt: no reply came in time.
};

/// It must live as long as its driver runs tasks.
class MemberChanger {
 public:
  /// How long one request waits for the remaining members.
  static constexpr Duration removal_wait_max = 3s;

  using Done = std::function<void(const MembersAnswer& answer)>;
  /// How many entries a node has applied. It is nullopt unless the node is known to have been able
  /// to vote at `since` or later, on the driver's clock.
  using Progress = std::function<std::optional<std::uint64_t>(InstanceId instance, PrincipalId node,
                                                              Duration since)>;

  using Permitted = std::function<void(bool is_permitted)>;
  /// Decides whether the current members of an object may be changed in its log.
  using Permit =
      std::function<void(InstanceId instance, const PrincipalSet& members, Permitted done)>;

  /// The references outlive it. Without a `permit`, every change is permitted.
  MemberChanger(ServiceDriver& driver, const Tables& tables, Progress progress, Permit permit = {});

  /// Precondition of both: the node hosts the instance.
  void read(const InstanceRoute& instance, const Done& done);
  void change(const InstanceRoute& instance, const MemberChange& change, const Done& done);

 private:
  using Task = ServiceDriver::Task;
  using Decided = std::function<void(const std::optional<ConfigurationAnswer>& answer)>;
  struct Removal {
    InstanceId instance;
    PrincipalId leaving;
    PrincipalSet remaining;
    Duration since;
    std::uint64_t committed;  ///< When the request arrived.
    Done done;
    Task proceed;
  };

  void at_leader(const InstanceRoute& instance, const Done& done, Task then);
  void change_in_log(const InstanceRoute& instance, const MemberChange& change, const Done& done);
  void change_at_master(const InstanceRoute& instance, const MemberChange& change,
                        const ConfigurationAnswer& latest, const ConfigurationAnswer& rosters,
                        const Done& done);
  void store_roster(const InstanceRoute& instance, const Roster& roster, Epoch after,
                    const Membership& next, const Done& done);
  void propose(const InstanceRoute& instance, const Membership& next, const Done& done);
  void ask_master(const InstanceRoute& instance, const ConfigurationCall& call, Decided decided);
  void when_quorum_remains(InstanceId instance, const Membership& now, const MemberChange& change,
                           const Done& done, Task proceed);
  void when_permitted(InstanceId instance, const PrincipalSet& members, const Done& done,
                      Task proceed);
  void check_removals();
  bool settle(const Removal& removal) const;

  ServiceDriver& driver_;
  const Tables& tables_;
  Progress progress_;
  Permit permit_;
  std::vector<Removal> removals_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
