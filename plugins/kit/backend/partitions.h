// SPDX-License-Identifier: Apache-2.0
//
// What a node offers to a backend with PARLEY_GUARANTEE_PARTITIONS, and asks of it, beyond pull,
// invoke and push. A backend that derives from PartitionedBackend gets export, import and salvage,
// and what it needs to remove the partitions that hold no data.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "core/api/input.h"
#include "core/api/object.h"
#include "core/api/recovery.h"

namespace parley {

/// A guarantee of the plugin: its machine is a PartitionedBackend.
inline constexpr std::uint64_t guarantee_manages_partitions = 1U << 27;

/// Takes an Upkeep up to ten times per second, and answers at once with no value.
inline constexpr PortId port_upkeep{0xFE70};
/// Takes a PartitionPage::next, or nothing for the first page. The value of an Ok Outcome is a
/// PartitionPage. Each state in it is committed, and no older than the request.
inline constexpr PortId port_read_partitions{0xFE71};
/// A hint that calls on these partitions will follow, each as Writer::bytes. Answered at once.
inline constexpr PortId port_expect_partitions{0xFE72};

struct Upkeep {
  std::uint64_t steady_ms = 0;  ///< The node's monotonic clock.
  std::uint64_t agreed_ms = 0;  ///< The time that the members agree on; 0 if there is none.
  bool is_upgraded = false;     ///< No member runs a release before 0.3.0.
  PrincipalSet hosts{};

  static void fields(auto& message, auto&& field) {
    field(message.steady_ms, as_number);
    field(message.agreed_ms, as_number);
    field(message.is_upgraded, as_flag);
    field(message.hosts, as_principals);
  }
};

struct TextForm {
  void write(Writer& out, const std::string& value) const { out.text(value); }
  std::string read(Reader& in) const { return std::string{in.text()}; }
};

/// A count, and then keys in ascending order with their values.
template <class KeyForm, class MappedForm>
struct SortedMapForm {
  KeyForm key_form{};
  MappedForm mapped_form{};

  void write(Writer& out, const auto& map) const {
    out.varint(map.size());
    for (const auto& [key, mapped] : map) {
      key_form.write(out, key);
      mapped_form.write(out, mapped);
    }
  }
  auto read(Reader& in) const {
    std::map<decltype(key_form.read(in)), decltype(mapped_form.read(in))> map;
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      auto key = key_form.read(in);
      if (!map.empty() && key <= map.rbegin()->first) in.fail();
      map.emplace_hint(map.end(), std::move(key), mapped_form.read(in));
    }
    return map;
  }
};

/// Snapshots by partition.
using PartitionStates = std::map<std::string, SharedBytes>;

struct PartitionPage {
  PartitionStates states{};
  std::string next{};  ///< Empty on the last page.

  static void fields(auto& page, auto&& field) {
    field(page.states, SortedMapForm<TextForm, BytesForm>{{}, {SIZE_MAX}});
    field(page.next, TextForm{});
  }
};

/// What must outlast removed partitions, in bounded space. Every member must have stored the
/// residue of a partition before any member removes it.
struct Residue {
  static constexpr std::size_t sessions_max = 256;

  std::uint64_t counter = 0;          ///< The highest PartitionedObject::change_counter.
  std::uint64_t forgotten_up_to = 0;  ///< Any call of these sessions may have been applied.
  std::map<std::uint64_t, std::uint64_t> sequences{};  ///< By session, the last call applied.

  bool may_have_applied(std::uint64_t session, std::uint64_t sequence) const {
    const auto found = sequences.find(session);
    return session <= forgotten_up_to || (found != sequences.end() && sequence <= found->second);
  }
  void merge(const Residue& other) {
    counter = std::max(counter, other.counter);
    forgotten_up_to = std::max(forgotten_up_to, other.forgotten_up_to);
    for (const auto& [session, last] : other.sequences)
      sequences[session] = std::max(sequences[session], last);
    for (; sequences.size() > sessions_max; sequences.erase(sequences.begin()))
      forgotten_up_to = std::max(forgotten_up_to, sequences.begin()->first);
  }
  friend bool operator==(const Residue&, const Residue&) = default;
  static void fields(auto& residue, auto&& field) {
    field(residue.counter, as_number);
    field(residue.forgotten_up_to, as_number);
    field(residue.sequences, SortedMapForm<NumberForm, NumberForm>{});
  }
};

/// Interprets states for the backend, which sees only BackendSpec::initial and its snapshots.
class PartitionRules {
 public:
  struct Vacancy {
    std::uint64_t from_ms = UINT64_MAX;  ///< As PartitionedObject::vacant_from_ms.
    Residue residue{};
  };

  virtual ~PartitionRules() = default;
  virtual Vacancy vacancy_of(std::string_view partition, ByteView snapshot) const = 0;
  /// A method for any partition that drops the data that has expired by then.
  virtual Bytes expiry_method(std::uint64_t agreed_ms) const = 0;
  /// Must precede each method. `is_new`: the partition has no state, and this is the initial one.
  /// Returns a result if the method must not be applied, because a removed state may have done so.
  virtual std::optional<Bytes> admit(Object& state, std::string_view partition, bool is_new,
                                     const Residue& residue, ByteView method) const = 0;
};

/// A second base class of a backend's Machine, which serves the ports above. When it removes a
/// partition, it emits a Decide of the last position without a value. Later positions of that
/// partition may repeat it, or begin anywhere after it.
class PartitionedBackend {
 public:
  virtual ~PartitionedBackend() = default;
  /// Called before the Start input.
  virtual void use_rules(std::shared_ptr<const PartitionRules> rules) = 0;
  /// This node's latest state of the partition, which may be outdated or uncommitted.
  virtual std::optional<SharedBytes> local_state(std::string_view partition) const = 0;
  /// Likewise for all partitions of a stopped node. nullopt: the log is malformed.
  virtual std::optional<PartitionStates> stored_states(const Recovered& log) const = 0;
  /// What ObservableBackend::partitions_bytes would count for an imported partition at most.
  /// nullopt: the backend cannot hold it.
  virtual std::optional<std::uint64_t> charge_for(std::size_t name_size,
                                                  std::size_t state_size) const = 0;
};

}  // namespace parley
