// SPDX-License-Identifier: Apache-2.0
//
// How a peer recognises a data directory that is empty, foreign or older than one it has met.
//
// Every start of a node adds a random token to the node's lineage. A peer remembers the lineage
// that it last saw, and how many records the node's logs had. A directory is current if its
// lineage contains the remembered start and its logs are at least that long.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/api/recovery.h"

namespace parley::recovery {

/// Starts that a lineage keeps once the latest is confirmed, and at most.
inline constexpr std::size_t starts_kept = 16;
inline constexpr std::size_t starts_max = 2'048;

struct NodeStart {
  std::uint64_t number = 0;  ///< Grows with every start. 0: none.
  std::uint64_t token = 0;   ///< Random.

  static void fields(auto& message, auto&& field) {
    field(message.number, as_number);
    field(message.token, as_number);
  }
};

struct StartsForm {
  void write(Writer& out, const std::vector<NodeStart>& starts) const;
  std::vector<NodeStart> read(Reader& in) const;
};

struct Lineage {
  std::uint64_t identity = 0;  ///< Random; chosen when the store is new.
  /// Starts with a lower number need no check: a recovery has made up for them, or they are so
  /// old that they were dropped from `starts`.
  std::uint64_t superseded_below = 0;
  std::vector<NodeStart> starts{};  ///< Oldest first; the last is the current one.
  NodeStart confirmed{};            ///< The latest in which the node could vote.

  const NodeStart& current() const { return starts.back(); }
  bool contains(std::uint64_t token) const;

  void add_start(std::uint64_t token);
  /// Marks the current start as confirmed, and drops old ones.
  void confirm();
  /// Declares all starts up to this number void. The node must recover before it votes again.
  void supersede(std::uint64_t number);

  static void fields(auto& message, auto&& field) {
    field(message.identity, as_number);
    field(message.superseded_below, as_number);
    field(message.starts, StartsForm{});
    field(message.confirmed, MessageForm<NodeStart>{});
  }
};

/// A map from instances to values of one form.
template <class Form>
struct ByInstanceForm {
  Form form{};

  void write(Writer& out, const auto& values) const {
    out.varint(values.size());
    for (const auto& [instance, value] : values) {
      out.u16(instance.value);
      form.write(out, value);
    }
  }
  auto read(Reader& in) const {
    std::map<InstanceId, decltype(form.read(in))> values;
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const InstanceId instance{in.u16()};
      const bool ascends = values.empty() || values.rbegin()->first < instance;
      if (!ascends || values.size() == limits::instances_count_max) in.fail();
      values.emplace(instance, form.read(in));
    }
    return values;
  }
};

/// How many records were ever appended to each log of a node.
using RecordCounts = std::map<InstanceId, std::uint64_t>;
inline constexpr ByInstanceForm<NumberForm> as_record_counts{};

/// What a node remembers of one peer.
struct PeerMemory {
  Lineage lineage{};
  RecordCounts records{};
  std::uint64_t former_identity = 0;  ///< Of the store that the peer had before; 0: none.

  static void fields(auto& message, auto&& field) {
    field(message.lineage, MessageForm<Lineage>{});
    field(message.records, as_record_counts);
    field(message.former_identity, as_number);
  }
};

enum class Finding : std::uint8_t {
  Current,
  OtherStore,  ///< The directory was emptied or exchanged.
  OlderStart,  ///< It is from before a start that the peer has met.
  ShorterLog,  ///< It lacks records that the peer has been told of.
};

/// Compares a node's lineage, and the logs that it started with, with a peer's memory of it.
Finding compare(const PeerMemory& memory, const Lineage& lineage, const RecordCounts& at_start);

/// For a lineage that is not current: whether other peers, who could not know, have let it vote.
bool voted_since_loss(const PeerMemory& memory, const Lineage& lineage);
/// Whether that vote is known to be harmless: it came before the recovery that the peer remembers,
/// or after a later one.
bool vote_was_sound(const PeerMemory& memory, const Lineage& lineage);

/// "This is my directory." Sent until it is answered, and whenever the logs have grown.
struct Announcement {
  static constexpr StatementType type{1};
  Lineage lineage{};
  RecordCounts at_start{};
  /// An entry for guard_instance, which release 0.2.0 ignores, says that the issuer has a
  /// HistoryCheck.
  RecordCounts now{};
  bool wants_answer = false;

  static void fields(auto& message, auto&& field) {
    field(message.lineage, MessageForm<Lineage>{});
    field(message.at_start, as_record_counts);
    field(message.now, as_record_counts);
    field(message.wants_answer, as_flag);
  }
};

/// Answers an Announcement. If it says Current, the issuer remembers that start durably.
struct Verdict {
  static constexpr StatementType type{2};
  std::uint64_t token = 0;    ///< Of the start that is answered.
  std::uint64_t finding = 0;  ///< A Finding.
  /// With Current, it is 1 if the issuer has a torn append or a lost object itself.
  std::uint64_t remembered_start = 0;
  std::map<InstanceId, PrincipalSet> members{};  ///< As far as the issuer knows.

  static void fields(auto& message, auto&& field) {
    field(message.token, as_number);
    field(message.finding, NumberForm{.most = static_cast<std::uint64_t>(Finding::ShorterLog)});
    field(message.remembered_start, NumberForm{.most = std::uint64_t{1} << 62});
    field(message.members, ByInstanceForm<PrincipalsForm>{});
  }
};

}  // namespace parley::recovery
