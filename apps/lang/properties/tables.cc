// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/tables.h"

#include <algorithm>

namespace parley::properties {
namespace {

Channel channel_for(const Flow& flow) {
  if (flow.erase) return {.property = flow.property, .fold = Fold::Union, .receipts = true};
  return {.property = flow.property,
          .fold = is_by_member(flow) ? Fold::None : flow.fold,
          .by_member = is_by_member(flow),
          .all = flow.all,
          .strict = flow.strict};
}

}  // namespace

bool is_by_member(const Flow& flow) {
  const bool asks_most = flow.quorum && (flow.fold == Fold::Intersect || flow.fold == Fold::Min ||
                                         flow.fold == Fold::And);
  return flow.kind == FlowKind::Peer || flow.kind == FlowKind::Peers || asks_most ||
         flow.fold == Fold::First;
}

bool is_shared(const Flow& flow) {
  return flow.kind == FlowKind::Group || flow.kind == FlowKind::Peer ||
         flow.kind == FlowKind::Peers;
}

bool counts_time(const Protocol& protocol) {
  return !protocol.delays.empty() || std::any_of(protocol.flows.begin(), protocol.flows.end(),
                                                 [](const Flow& flow) { return flow.erase; });
}

bool accumulates(const Protocol& protocol, std::uint32_t property) {
  return std::any_of(protocol.rules.begin(), protocol.rules.end(), [&](const Rule& rule) {
    const bool has_members = rule.kinds.has(EntityKind::Inner) || rule.kinds.has(EntityKind::Root);
    return rule.property == property && rule.op == UpdateOp::Union && has_members;
  });
}

Records::Records(const Protocol& protocol) : protocol_(protocol) {
  for (const Flow& flow : protocol.flows) {
    if (flow.kind == FlowKind::Parent && !flow.erase) {
      channel_of_.push_back(no_channel);
      continue;
    }
    const Channel channel = channel_for(flow);
    const auto found = std::find(channels_.begin(), channels_.end(), channel);
    channel_of_.push_back(static_cast<std::uint32_t>(found - channels_.begin()));
    if (found != channels_.end()) continue;
    flow_of_.push_back(static_cast<std::uint32_t>(channel_of_.size() - 1));
    channels_.push_back(channel);
  }
}

void Records::write_entries(RecordWriter& out, std::uint32_t property, const Entries& entries,
                            std::size_t ranges_max) const {
  const Property& of = protocol_.properties[property];
  if (of.indexes.empty())
    return properties::write(out, of.type, entries.begin()->second, ranges_max);
  out.varint(entries.size());
  for (const auto& [key, value] : entries) {
    for (std::size_t i = 0; i < key.size(); ++i) {
      properties::write(out, of.indexes[i], key[i], ranges_max);
    }
    properties::write(out, of.type, value, ranges_max);
  }
}

Entries Records::read_entries(RecordReader& in, std::uint32_t property) const {
  const Property& of = protocol_.properties[property];
  Entries entries;
  if (of.indexes.empty()) {
    entries.emplace(Key{}, properties::read(in, of.type));
    return entries;
  }
  read_rows(
      in, in.rows_max(), entries,
      [&](Key& key) {
        for (const Type& index : of.indexes) key.push_back(properties::read(in, index));
      },
      [&](Value& value) { value = properties::read(in, of.type); });
  if (entries.empty()) in.fail();
  return entries;
}

void Records::write_members(RecordWriter& out, std::uint32_t property, const Members& members,
                            std::size_t ranges_max) const {
  out.varint(members.size());
  for (const auto& [member, entries] : members) {
    out.varint(member.value);
    write_entries(out, property, entries, ranges_max);
  }
}

Members Records::read_members(RecordReader& in, std::uint32_t property) const {
  Members members;
  read_rows(
      in, fanout_max, members, [&](EntityId& member) { read_agent_value(in, member); },
      [&](Entries& entries) { entries = read_entries(in, property); });
  return members;
}

void Records::write(Writer& out, const Contribution& contribution, std::size_t ranges_max) const {
  std::vector<SaidState> states;
  for (const Contributed& said : contribution) states.push_back(said.state);
  write_states(out, states);
  RecordWriter record{out};
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    if (contribution[i].state != SaidState::Some) continue;
    if (channels_[i].by_member) {
      write_members(record, channels_[i].property, contribution[i].members, ranges_max);
    } else {
      write_entries(record, channels_[i].property, contribution[i].entries, ranges_max);
    }
  }
}

Contribution Records::read(Reader& in) const {
  Contribution contribution(channels_.size());
  std::vector<SaidState> states(channels_.size());
  read_states(in, states);
  RecordReader record{in};
  for (std::size_t i = 0; i < channels_.size() && record.ok(); ++i) {
    contribution[i].state = states[i];
    if (states[i] != SaidState::Some) continue;
    if (channels_[i].by_member) {
      contribution[i].members = read_members(record, channels_[i].property);
    } else {
      contribution[i].entries = read_entries(record, channels_[i].property);
    }
  }
  return contribution;
}

void Records::fold(Contribution& into, Contribution&& other) const {
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    const Channel& channel = channels_[i];
    fold_part(into[i], other[i], channel.all, [&](Contributed& held, Contributed& added) {
      fold_rows(held.entries, added.entries, channel.all, [&](Value& value, const Value& next) {
        value = folded(channel.fold, value, next);
      });
      held.members.merge(added.members);
      return channel.by_member || !held.entries.empty();
    });
  }
}

}  // namespace parley::properties
