// SPDX-License-Identifier: Apache-2.0
//
// Entries of properties on their way between an entity and its members: what members
// contribute, how that folds, and what an entity announces (plugins/kit/agent/agent_records.h), for
// protocols whose types are known only here.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "apps/lang/properties/value.h"
#include "plugins/kit/agent/agent_records.h"

namespace parley::properties {

/// By the values of the indexes; without indexes there is one entry, under no key.
using Key = std::vector<Value>;
using Entries = std::map<Key, Value>;
using Members = std::map<EntityId, Entries>;

/// One thing that members contribute. Flows that ask for the same share it.
struct Channel {
  std::uint32_t property = 0;
  Fold fold = Fold::None;
  bool by_member = false;  ///< Each member's entries are kept apart.
  bool all = false;
  bool strict = false;
  bool receipts = false;  ///< What members took of the property, which is offered with [erase].
  friend bool operator==(const Channel&, const Channel&) = default;
};

struct Contributed {
  SaidState state = SaidState::Nothing;
  Entries entries{};  ///< Unless by_member.
  Members members{};
};
using Contribution = std::vector<Contributed>;  ///< By channel.

/// The layout of a protocol's records.
class Records {
 public:
  explicit Records(const Protocol& protocol);

  const std::vector<Channel>& channels() const { return channels_; }
  /// Of the flow; none for what entities announce of their own properties without [erase].
  std::uint32_t channel_of(std::uint32_t flow) const { return channel_of_[flow]; }
  static constexpr std::uint32_t no_channel = 0xFFFFFFFF;
  /// The first that needs the channel; of receipts there is no other.
  std::uint32_t flow_of(std::size_t channel) const { return flow_of_[channel]; }

  void write(Writer& out, const Contribution& contribution, std::size_t ranges_max) const;
  Contribution read(Reader& in) const;
  /// Effect: `into` is the fold of both.
  void fold(Contribution& into, Contribution&& other) const;

  void write_entries(RecordWriter& out, std::uint32_t property, const Entries& entries,
                     std::size_t ranges_max) const;
  Entries read_entries(RecordReader& in, std::uint32_t property) const;
  void write_members(RecordWriter& out, std::uint32_t property, const Members& members,
                     std::size_t ranges_max) const;
  Members read_members(RecordReader& in, std::uint32_t property) const;

 private:
  const Protocol& protocol_;
  std::vector<Channel> channels_;
  std::vector<std::uint32_t> channel_of_;
  std::vector<std::uint32_t> flow_of_;
};

/// Whether what is contributed to the flow has to be kept apart: for tables of siblings, for
/// quorums that ask what most members support, and where the first member decides.
bool is_by_member(const Flow& flow);
/// Whether the entity announces to its members what they gave together.
bool is_shared(const Flow& flow);
/// Whether ticks change anything: some [delay] waits, or what was taken with [erase] is offered
/// again.
bool counts_time(const Protocol& protocol);

/// Whether an entity's set only gets what its members and the entity above say again and again.
bool accumulates(const Protocol& protocol, std::uint32_t property);

}  // namespace parley::properties
