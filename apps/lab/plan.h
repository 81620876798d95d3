// SPDX-License-Identifier: Apache-2.0
//
// A simulation as a value: what is asked of the deployment, what is done to it,
// and what is expected in spite of that. Times are in ticks of virtual time. A
// run has two phases: for `hurt_ticks` the faults are let loose, then all is
// healed and every caller must come to an end.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/duration.h"

namespace parley {

enum class FaultClass : std::uint8_t {
  Partition,
  CrashRestart,
  Pause,
  Loss,
  Duplicate,
  Reorder,
  Delay,
  Corrupt,
  SlowDisk,
  ClockDrift,
  DriftBeyondBound,
  ChangeMembers,
  BitRot,
  LostFile,
  TruncatedFile,
  RolledBack,
  Wiped,
  OneWayLink,
  BlackHole,
  LimitedBandwidth,
  WallClockJump,
  PowerFailure,
  FailingDisk,
  DivergedReplica,
  LongAbsence,
  BeyondMinority,
  WrongFile,
  WrongDirectory,
  RebuiltPlugin,
  RestoreDrill,
  FailedMinority,
};

/// In the order of FaultClass.
inline constexpr std::array<std::string_view, 31> fault_names = {
    "partition",
    "crash_restart",
    "pause",
    "loss",
    "duplicate",
    "reorder",
    "delay",
    "corrupt",
    "slow_disk",
    "clock_drift",
    "drift_beyond_bound",
    "change_members",
    "bit_rot",
    "lost_file",
    "truncated_file",
    "rolled_back",
    "wiped",
    "one_way_link",
    "black_hole",
    "limited_bandwidth",
    "wall_clock_jump",
    "power_failure",
    "failing_disk",
    "diverged_replica",
    "long_absence",
    "beyond_minority",
    "wrong_file",
    "wrong_directory",
    "rebuilt_plugin",
    "restore_drill",
    "failed_minority",
};

constexpr bool is_storage_fault(FaultClass fault) {
  return fault >= FaultClass::BitRot && fault <= FaultClass::Wiped;
}

/// Such a fault takes seconds, and only the code that manages a cluster can answer it.
constexpr bool is_cluster_fault(FaultClass fault) {
  return fault >= FaultClass::PowerFailure;
}

constexpr std::string_view name_of(FaultClass fault) {
  return fault_names[static_cast<std::size_t>(fault)];
}
std::optional<FaultClass> fault_named(std::string_view name);

struct TickRange {
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  friend bool operator==(const TickRange&, const TickRange&) = default;
};

/// One fault. Of loss, duplicate, reorder and corrupt it is a share of all
/// frames, of the others it comes in episodes.
struct FaultPlan {
  FaultClass fault = FaultClass::Partition;
  TickRange ticks{};                   ///< When it may happen; to = 0: until all is healed.
  std::uint32_t per_million = 50'000;  ///< The greatest share; each run draws its own.
  std::uint32_t every_ticks = 200;     ///< Mean time between two episodes.
  TickRange lasts_ticks{10, 300};
  bool torn_writes = true;  ///< crash_restart: part of the unsynced tail may survive.
  bool one_way = true;      ///< partition: some cut one direction only.
};

/// What a Byzantine node does in addition to running its program.
enum class Behaviour : std::uint8_t {
  Equivocate,
  Invent,
  ForgeCertificates,
  Withhold,
  Replay,
  PartialMacs,
  CorruptRuntime,
  Twins,
  ThirdParty,
  Steer,  ///< Control the network and the timers of the correct nodes (apps/lab/steering).
};

/// In the order of Behaviour.
inline constexpr std::array<std::string_view, 10> behaviour_names = {
    "equivocate",      "invent", "forge_certificates", "withhold", "replay", "partial_macs",
    "corrupt_runtime", "twins",  "third_party",        "steer",
};

constexpr std::string_view name_of(Behaviour behaviour) {
  return behaviour_names[static_cast<std::size_t>(behaviour)];
}
std::optional<Behaviour> behaviour_named(std::string_view name);

/// Byzantine nodes misbehave during the whole run, also after the other faults are healed.
struct ByzantinePlan {
  std::uint32_t count = 0;
  /// Principals and groups from which each run draws them. Empty: all that can be Byzantine.
  std::vector<std::string> among{};
  /// nullopt: all that apply to the deployment, except ThirdParty.
  std::optional<std::vector<Behaviour>> behaviours{};
  /// The work of Steer in one run, in inputs and firings of a program. 0: the default.
  std::uint32_t steer_steps = 0;

  bool lists(Behaviour behaviour) const;
  bool is_active() const { return count > 0 || lists(Behaviour::ThirdParty); }
};

/// Who asks, at random members and random times.
enum class Asking : std::uint8_t {
  Either,  ///< Each run draws Submit or Call.
  Submit,  ///< Callers pull, invoke and push one method each, over and over until they succeed.
  Call,    ///< Processes make whole calls, one after the other; what they are told is judged.
  Redis,   ///< Clients send Redis commands to the sessions of the nodes (apps/lab/redis).
  Etcd,    ///< Clients use etcd's API through its frontend (apps/lab/etcd).
};

struct WorkloadPlan {
  Asking asking = Asking::Either;
  std::string object;  ///< Empty: every object that decides for no other.
  /// In the object type's own words; "{n}" is the caller's or the call's number. Empty:
  /// those that are worth asking of the type.
  std::vector<std::string> methods;
  std::uint32_t clients = 5;
  TickRange ticks{};  ///< When callers come; to = 0: until all is healed.
  /// Of Asking::Call: a variant of the type's calls (apps/lab/history/dialect.h), or empty.
  /// Of Asking::Redis: a variant that apps/lab/redis/scenarios.h names, or empty.
  std::string variant{};

  /// Such clients speak a client protocol, and choose their own object and requests.
  bool uses_port() const { return asking == Asking::Redis || asking == Asking::Etcd; }
};

struct Plan {
  std::string deployment;  ///< Path of the TOML file it is about.
  std::uint64_t first_seed = 1;
  std::uint64_t seeds = 100;
  Duration tick = 1ms;
  std::uint32_t hurt_ticks = 1'500;
  /// How long after the healing the last caller may take.
  std::uint32_t progress_ticks = 60'000;
  /// Each run switches whole classes of `faults` on or off at random.
  bool swarm = true;
  std::vector<FaultPlan> faults;
  std::vector<WorkloadPlan> workloads;
  std::uint32_t inputs = 3;  ///< How often each INPUT of a program comes at each of its members.
  /// Half of the runs offer only a few of the inputs of programs that declare properties.
  bool varies_inputs = false;
  bool expect_agreement = true;
  bool expect_progress = true;
  std::vector<std::string> notes_expected;  ///< Reached by some seed of the campaign.
  ByzantinePlan byzantine{};
  /// An operator changes the cluster while the faults last (apps/lab/operations).
  bool has_operator = false;

  bool has(FaultClass fault) const;
  bool has_cluster_faults() const;
  /// Null if there is none.
  const WorkloadPlan* redis_workload() const;
};

/// For a deployment that comes without one: all classes that a correct protocol
/// must withstand, as a swarm. Drift beyond the bound is left out: a lease may
/// break under it. So are the cluster faults, for which its runs are too short.
Plan default_plan();
/// The same where the deployment has a topology: faults last until components are taken for dead,
/// and some longer than a lease.
Plan hierarchy_plan();

/// The plan of one run, without anything left to chance: of a swarm, which faults
/// are on and how long they last; any other plan as it is.
Plan drawn(const Plan& plan, std::uint64_t seed);

}  // namespace parley
