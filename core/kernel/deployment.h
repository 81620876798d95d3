// SPDX-License-Identifier: Apache-2.0
//
// A deployment as a value: what the TOML file says, resolved and checked. Parsed
// by the host, given to kernel and lab; nothing here reads a file. Principals
// are numbered by their position. An instance keeps its number wherever its entry stands.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/config.h"
#include "core/api/membership.h"
#include "core/api/plugin.h"
#include "core/base/duration.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/kernel/record_layout.h"

namespace parley {

class Catalogue;

inline constexpr auto instance_number_max = static_cast<std::uint16_t>(limits::instances_count_max);

/// A removed principal, and the second of an object's two instances, are named NAME#NUMBER.
inline std::string_view base_name(std::string_view name) {
  return name.substr(0, name.find('#'));
}

/// Where in the deployment file something was said, for `config explain`.
struct FileLine {
  std::string file;
  std::uint32_t line = 0;
};

struct PrincipalEntry {
  std::string name;
  std::string address;   ///< "host:port" at which other nodes reach its link listener.
  std::string metrics;   ///< "host:port" of its HTTP listener; empty: none.
  std::string resp;      ///< "host:port" of its Redis port; empty: none.
  std::string listen{};  ///< "host:port" that its link listener binds; empty: `address`.
  bool removed = false;  ///< It has no address, and only keeps its number from being reused.
};

/// `use = "name"` and the keys beside it.
struct PluginUse {
  std::string name;
  Config config;
};

enum class LinkKind : std::uint8_t { Tcp, Udp, Multicast, Tls };

/// Who is meant by a rule: statements from `from` to `to`, of these instances or
/// records, written "instance.Record" (empty: all). First rule that matches wins.
struct RuleScope {
  PrincipalSet from;
  PrincipalSet to;
  bool both_ways = false;
  std::vector<std::string> types;
  FileLine line;

  bool covers(PrincipalId issuer, PrincipalId verifier) const {
    return (from.contains(issuer) && to.contains(verifier)) ||
           (both_ways && from.contains(verifier) && to.contains(issuer));
  }
};

struct LinkRule {
  RuleScope scope;
  LinkKind kind = LinkKind::Tcp;
  bool is_private = false;
  std::uint32_t clock_drift_max_ppm = 0;
};

/// The first mechanism seals, all listed are accepted.
struct AuthenticationRule {
  RuleScope scope;
  std::vector<PluginUse> mechanisms;
};

/// Why a setting has no effect, by the name of the instance. Only reports use it.
using IdleReasons = std::map<std::string, std::string>;

struct DisseminationStage {
  PluginUse disseminator;
  Duration escalate_after{};
  std::optional<PrincipalId> target{};  ///< `target`, if it names a principal.
  std::string target_name{};            ///< Otherwise, for Machine::principal_named. May be empty.
  /// The stage is the rule's `collect`. It comes first, and `disseminator` names a topology.
  bool collects = false;
  Duration gather_wait{};    ///< How long a node waits for equal statements.
  std::uint32_t quorum = 0;  ///< So many equal statements end the wait; 0: all that can come.
  IdleReasons idle_for{};
};

inline parley_kind kind_of(const DisseminationStage& stage) {
  return stage.collects ? PARLEY_KIND_TOPOLOGY : PARLEY_KIND_DISSEMINATOR;
}

/// A batch is sent as soon as it reaches one of its limits.
struct BatchLimits {
  std::size_t count = 0;
  std::size_t bytes = 0;
  Duration delay{};
  friend bool operator==(const BatchLimits&, const BatchLimits&) = default;
};

/// Records that a statement refers to go along with it, however large they are.
inline constexpr std::size_t always_nested = std::numeric_limits<std::size_t>::max();

struct DisseminationRule {
  RuleScope scope;
  std::vector<DisseminationStage> stages;
  std::size_t nested_below = always_nested;  ///< Larger ones go by digest.
  std::optional<BatchLimits> batch{};
  bool compress = false;
  IdleReasons references_idle_for{};
};

/// Where the Local effects that an instance emits on a port go.
struct Wire {
  PortId from;
  InstanceId to;
  PortId port;
};

/// An object with its backend, replicated by its members.
struct ObjectEntry {
  std::string name;
  PluginUse object;
  PluginUse backend;
  PluginUse store;
  Membership membership;
  PrincipalSet standby{};  ///< Host it, and may become members.
  std::vector<Wire> wires{};
  std::shared_ptr<const ProgramLayout> layout{};  ///< Of a backend that is a program.
  FileLine line{};
  /// Under a Byzantine backend: the trusted nodes that call the object and keep no replica.
  PrincipalSet clients{};
  /// Identifies the program of a backend that transfers state; empty for any other backend.
  std::string program_digest{};
  bool has_implied_standbys = false;  ///< Parley chose `standby`, and the file does not list it.
  bool has_implied_members = false;   ///< Likewise. Only an Oracle has them.
  /// The earlier programs whose directories this backend opens; null if there are none.
  std::shared_ptr<const struct ProgramLineage> lineage{};
  InstanceId instance{};     ///< Unset: make_tables numbers the entry by its position.
  InstanceId origin{};       ///< Set in a successor: the object's first instance,
  InstanceId predecessor{};  ///< and the one that hands the object over to it.
  std::shared_ptr<const Catalogue> plugins{};  ///< Null: those of the deployment.
  std::string source_digest{};  ///< As `program_digest`, but of any backend that is a program.

  InstanceId object_id() const { return origin == InstanceId{} ? instance : origin; }
  /// Names the instance's files and records in a data directory. It never changes.
  std::string storage_name() const {
    const std::string base{base_name(name)};
    return origin == InstanceId{} ? base : base + '.' + std::to_string(instance.value);
  }
  PrincipalSet hosts() const {
    return membership.members | membership.learners | standby | clients;
  }
  bool is_byzantine() const { return !clients.empty(); }
  /// The nodes that take calls, and whose answers clients may trust.
  PrincipalSet callers() const { return is_byzantine() ? clients : hosts(); }
};

/// How values travel inside every entity of a hierarchy.
struct TopologyEntry {
  std::string name;
  PluginUse topology;
  std::size_t fanout = 0;           ///< Members that an entity has at most.
  Duration period{};                ///< Between the rounds that a leader begins.
  std::size_t token_bytes_max = 0;  ///< A longer token is sent in pieces.
  FileLine line{};
};

/// An output of a program that is an input of another one, on every node that has it.
struct FeedEntry {
  std::string output;
  std::string program;
  std::string input;
};

/// A program, played by the principals that its constants name.
struct ProgramEntry {
  std::string name;
  PluginUse program;       ///< A plugin or the path of a .mommie source, and the constants.
  PluginUse component;     ///< Its application side; without a name there is none.
  PluginUse store;         ///< Without a name there is none: nothing outlives a crash.
  std::string topology{};  ///< Of protocols over properties; empty: it needs none.
  std::vector<FeedEntry> feeds{};
  std::vector<Wire> wires{};
  std::shared_ptr<const ProgramLayout> layout{};  ///< Null: nobody knows its records.
  FileLine line{};
  InstanceId instance{};
  std::shared_ptr<const class ProgramDefinition> definition{};  ///< Null: it has no source.
  SharedBytes document{};  ///< The encoded document of a revision, from which it can be read again.
};

class DAppFactory;
struct RespSettings;

/// Procedures over several objects. It runs on every node that hosts all of its parts.
struct DAppEntry {
  struct Part {
    std::string name;
    std::vector<std::string> objects;  ///< One, unless the part is a list.
  };

  std::string name;
  std::string source;  ///< The path of the .ado file.
  PluginUse dapp;      ///< The name of the DApp in that file, and the constants.
  std::vector<Part> parts{};
  PrincipalSet hosts{};
  std::size_t calls_max = 0;  ///< Running calls on one node.
  std::vector<Wire> wires{};  ///< To the ports of its parts.
  std::shared_ptr<const DAppFactory> factory{};
  FileLine line{};
  InstanceId instance{};
};

/// Null if no entry has this number.
template <class Entry>
const Entry* entry_numbered(const std::vector<Entry>& entries, InstanceId instance) {
  const auto found = std::ranges::find(entries, instance, &Entry::instance);
  return found == entries.end() ? nullptr : &*found;
}

struct Deployment {
  std::string name;
  std::string data_dir;
  std::vector<std::string> plugin_directories;
  std::vector<PrincipalEntry> principals;
  std::map<std::string, PrincipalSet, std::less<>> groups;
  std::vector<LinkRule> links;
  std::vector<AuthenticationRule> authentication;
  std::vector<AuthenticationRule> non_repudiation;
  std::vector<DisseminationRule> dissemination;
  std::vector<TopologyEntry> topologies{};
  std::vector<ObjectEntry> objects;
  std::vector<ProgramEntry> programs;
  std::vector<DAppEntry> dapps{};
  Duration plugin_call_limit{};  ///< 0: a call may take any time.
  std::uint64_t key_epoch = 1;
  std::string key_directory{};  ///< Empty: `keys` in the data directory.
  bool allow_founding = true;

  struct Limits {
    std::size_t frame_bytes = limits::frame_size_max;
    std::size_t link_queue_bytes = limits::link_queue_bytes_max;
    std::size_t publications = limits::publications_count_max;
  } limits;
  struct Trace {
    std::string file;  ///< Empty: no trace.
  } trace;
  std::string log_level = "info";
  std::string log_format = "text";
  /// The user's PEM files for TLS links. If they are empty, the key directory has the files.
  struct Tls {
    std::string ca_file;
    std::string certificate_file;
    std::string key_file;
    bool accept_both = false;  ///< Connections are accepted with and without TLS.
  } tls;
  struct Check {
    bool refinement = false;       ///< Every step of every object, while it runs.
    bool programs = false;         ///< Every firing of every program, likewise.
    Duration compare_every = 20s;  ///< Between comparisons of the replicas. 0: only on request.
    std::uint64_t scrub_rate = 4 << 20;  ///< Bytes per second. 0: stores are not scrubbed.
  } check;
  std::shared_ptr<const RespSettings> resp{};  ///< Null: the deployment has no [resp] section.
  std::uint64_t revision = 0;                  ///< 0: `parley apply` has never run.
  std::vector<InstanceId> deleted{};           ///< The host erases their data.
  bool isolates_loss = false;  ///< OnDataLoss::Refuse suspends an object, and the node runs on.
  std::vector<InstanceId> founded{};  ///< The revision shows that these have had a history.

  const ObjectEntry* object(InstanceId id) const { return entry_numbered(objects, id); }
  const ProgramEntry* program(InstanceId id) const { return entry_numbered(programs, id); }
  PrincipalSet removed() const {
    PrincipalSet found;
    for (std::uint32_t i = 0; i < principals.size(); ++i) {
      if (principals[i].removed) found.insert(PrincipalId{i});
    }
    return found;
  }
  std::shared_ptr<const struct BackupSettings> backup{};  ///< Likewise.
  std::shared_ptr<const struct FrontendSettings> frontends{};
  bool spread_leaders = true;
  /// Who must have answered before empty nodes found a cluster (docs/operating/histories.md).
  enum class FoundingRule : std::uint8_t { Majority, All, Never } founding = FoundingRule::Majority;
};

/// The default number of the entry at `position`, counting objects, then programs, then DApps.
inline InstanceId object_instance(std::size_t position) {
  return InstanceId{static_cast<std::uint16_t>(position + 1)};
}

}  // namespace parley
