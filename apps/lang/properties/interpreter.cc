// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/interpreter.h"

#include <algorithm>

#include "apps/lang/properties/fingerprint.h"
#include "apps/lang/properties/front/analyze.h"
#include "apps/lang/properties/interpreted_agent.h"

namespace parley::properties {
namespace {

std::vector<ProtocolMethod> methods_of(const std::vector<Method>& methods) {
  std::vector<ProtocolMethod> all;
  for (const Method& method : methods) {
    ProtocolMethod& one = all.emplace_back(ProtocolMethod{.name = method.name.c_str()});
    for (const Slot& parameter : method.parameters) {
      one.parameters.push_back(interface_type(parameter.type));
    }
  }
  return all;
}

Value supported_value(std::vector<Value> values, std::size_t members) {
  const std::size_t enough = majority_of(members);
  if (!values.front().is_set()) return supported(std::move(values), enough).value_or(Value{});
  std::vector<IntegerSet> sets;
  for (Value& value : values) sets.push_back(std::move(value.set()));
  std::optional<IntegerSet> set = supported(std::move(sets), enough);
  return set ? Value::set(*std::move(set)) : Value{};
}

Entries chosen(const Flow& flow, const Members& members, std::size_t full) {
  std::map<Key, std::vector<Value>> values;
  for (const auto& [member, entries] : members) {
    for (const auto& [key, value] : entries) values[key].push_back(value);
  }
  Entries result;
  for (auto& [key, all] : values) {
    Value value = flow.fold == Fold::First ? all.front() : supported_value(std::move(all), full);
    if (value.defined()) result.emplace(key, std::move(value));
  }
  return result;
}

}  // namespace

bool adds_its_parameter(const Binding& binding) {
  if (binding.body.size() != 1 || binding.slots.size() != 1) return false;
  const Action& action = binding.body.front();
  return action.kind == ActionKind::Update && action.op == UpdateOp::Insert &&
         action.indexes.empty() && action.values.front().op == Op::Slot &&
         action.values.front().index == binding.slots.front();
}

InterpretedProtocol::InterpretedProtocol(CheckedProtocol protocol)
    : protocol_(std::move(protocol)),
      records_(protocol_),
      callbacks_(methods_of(protocol_.callbacks)),
      upcalls_(methods_of(protocol_.upcalls)),
      fingerprint_(fingerprint_of(protocol_)) {}

bool InterpretedProtocol::folds_repeatedly() const {
  return std::none_of(protocol_.flows.begin(), protocol_.flows.end(), [](const Flow& flow) {
    return flow.fold == Fold::Plus || flow.fold == Fold::Times;
  });
}

std::unique_ptr<Agent> InterpretedProtocol::create(EntityKind kind) const {
  return std::make_unique<InterpretedAgent>(shared_from_this(), kind);
}

void InterpretedProtocol::fold(Reader& left, Reader& right, Writer& out) const {
  Contribution both = records_.read(left);
  Contribution added = records_.read(right);
  if (!left.ok() || !right.ok()) return;
  records_.fold(both, std::move(added));
  records_.write(out, both, std::numeric_limits<std::size_t>::max());
}

InterpretedAgent::InterpretedAgent(std::shared_ptr<const InterpretedProtocol> of, EntityKind kind)
    : PlacedAgent(kind),
      of_(std::move(of)),
      properties_(protocol().properties.size()),
      seen_(properties_.size()),
      brought_(protocol().flows.size()),
      shared_(brought_.size()),
      delays_(protocol().delays.size()),
      offers_(brought_.size()),
      given_(properties_.size()) {
  if (kind != EntityKind::Component) return;
  for (std::size_t i = 0; i < properties_.size(); ++i) {
    const Property& property = protocol().properties[i];
    const TypeKind type = property.type.kind;
    const bool is_set = type == TypeKind::IntSet || type == TypeKind::AddressSet;
    if (!property.indexes.empty() || (!property.first && !is_set)) continue;
    Value first = property.first ? evaluate(*property.first, {}) : Value::set({});
    if (first.defined()) properties_[i].emplace(Key{}, std::move(first));
    seen_[i] = properties_[i];
  }
}

void InterpretedAgent::start(Application& application) {
  for (const Binding& binding : protocol().bindings) {
    if (binding.trigger != TriggerKind::Initialization) continue;
    Slots slots(binding.frame.size());
    run_actions(binding.body, slots, application);
  }
  settle(application);
}

bool InterpretedAgent::input(std::uint16_t method, ByteView arguments, Application& application) {
  if (method >= protocol().callbacks.size()) return false;
  Reader in{arguments};
  std::vector<Value> values;
  for (const Slot& parameter : protocol().callbacks[method].parameters) {
    values.push_back(read(in, parameter.type));
  }
  if (!in.finished()) return false;
  for (const Binding& binding : protocol().bindings) {
    if (binding.trigger != TriggerKind::Callback || binding.index != method) continue;
    Slots slots(binding.frame.size());
    for (std::size_t i = 0; i < values.size(); ++i) slots[binding.slots[i]] = values[i];
    run_actions(binding.body, slots, application);
  }
  settle(application);
  return true;
}

void InterpretedAgent::input_each(std::uint16_t method, const IntegerSet& set,
                                  Application& application) {
  for (const Binding& binding : protocol().bindings) {
    if (binding.trigger != TriggerKind::Callback || binding.index != method) continue;
    if (adds_its_parameter(binding)) {
      update(binding.body.front().index, {}, UpdateOp::Union, Value::set(set));
      continue;
    }
    Slots slots(binding.frame.size());
    for (const IntegerSet::Range& range : set.ranges()) {
      for (std::uint64_t number = range.first; number != range.last + 1; ++number) {
        slots[binding.slots.front()] = Value::number(number);
        run_actions(binding.body, slots, application);
      }
    }
  }
  settle(application);
}

void InterpretedAgent::tick(Application& application) {
  ++ticks_;
  for (const Flow& flow : protocol().flows) {
    if (!flow.erase) continue;
    forget_given(given_[flow.property], ticks_);
    if (protocol().properties[flow.property].indexes.empty()) continue;
    forget_empty(properties_[flow.property], ticks_);
  }
  if (!protocol().delays.empty()) settle(application);
}

void InterpretedAgent::keep(Writer& out) const {
  for (std::uint32_t i = 0; i < properties_.size(); ++i) {
    const Property& property = protocol().properties[i];
    if (!property.durable || properties_[i].empty()) continue;
    keep_property(out, declaration_text(property), [&](RecordWriter& record) {
      records().write_entries(record, i, properties_[i], SIZE_MAX);
    });
  }
}

void InterpretedAgent::recover(Reader& kept) {
  recover_properties(kept, [&](std::string_view declaration, RecordReader& record) {
    for (std::uint32_t i = 0; i < properties_.size(); ++i) {
      const Property& property = protocol().properties[i];
      if (!property.durable || declaration_text(property) != declaration) continue;
      properties_[i] = records().read_entries(record, i);
      seen_[i] = properties_[i];
      return true;
    }
    return false;
  });
}

void InterpretedAgent::contribute(bool full, Writer& out) {
  Contribution contribution(records().channels().size());
  for (std::size_t i = 0; i < contribution.size(); ++i) {
    const Channel& channel = records().channels()[i];
    if (channel.strict && !full) continue;
    Contributed& said = contribution[i];
    Entries entries = properties_[channel.property];
    if (channel.receipts) entries = not_empty(offers_[records().flow_of(i)].taken);
    if (entries.empty()) {
      said.state = channel.receipts ? SaidState::Nothing : SaidState::Undefined;
      continue;
    }
    said.state = SaidState::Some;
    if (channel.by_member) {
      said.members.emplace(self(), std::move(entries));
    } else {
      said.entries = std::move(entries);
    }
  }
  records().write(out, contribution, surroundings_.ranges_max);
  changed_ = false;
}

bool InterpretedAgent::take(const Round& round, Reader& aggregate, Application& application) {
  Contribution contribution = records().read(aggregate);
  if (!aggregate.ok()) return false;
  std::vector<std::optional<Brought>> brought(brought_.size());
  for (std::uint32_t i = 0; i < brought.size(); ++i) {
    const Flow& flow = protocol().flows[i];
    if (flow.kind == FlowKind::Parent) continue;
    const Contributed& said = contribution[records().channel_of(i)];
    const bool lacks = flow.all && round.contributors < round.members;
    const bool too_few = flow.quorum && round.contributors <= round.members / 2;
    if (lacks || too_few || said.state != SaidState::Some) continue;
    Brought& next = brought[i].emplace();
    const Brought& before = is_shared(flow) ? shared_[i] : brought_[i];
    if (flow.kind == FlowKind::Peer || flow.kind == FlowKind::Peers) {
      next.members = said.members;
    } else {
      next.entries = is_by_member(flow) ? chosen(flow, said.members, round.members) : said.entries;
    }
    // Nothing is taken over unless everything is (record atomicity, Properties Framework §3.3).
    if (!all_keep(flow.mono, before.entries, next.entries)) return false;
  }
  for (std::size_t i = 0; i < brought.size(); ++i) {
    if (!brought[i]) continue;
    changed_ |= hear((is_shared(protocol().flows[i]) ? shared_ : brought_)[i], *brought[i]);
  }
  note_given(contribution);
  if (changed_) settle(application);
  return true;
}

void InterpretedAgent::announce(Writer& out) {
  const std::size_t ranges_max = surroundings_.ranges_max;
  RecordWriter record{out};
  for (std::uint32_t i = 0; i < properties_.size(); ++i) {
    const auto erases = [&](const Flow& flow) { return flow.erase && flow.property == i; };
    const bool is_offered_table =
        !protocol().properties[i].indexes.empty() && std::ranges::any_of(protocol().flows, erases);
    const Entries entries =
        not_given(is_offered_table ? not_empty(properties_[i]) : properties_[i], given_[i]);
    record.flag(!entries.empty());
    if (!entries.empty()) records().write_entries(record, i, entries, ranges_max);
  }
  for (std::size_t i = 0; i < brought_.size(); ++i) {
    const Flow& flow = protocol().flows[i];
    if (!is_shared(flow)) continue;
    const Brought& shared = shared_[i];
    const bool some = !shared.entries.empty() || !shared.members.empty();
    record.flag(some);
    if (!some) continue;
    if (flow.kind == FlowKind::Group) {
      records().write_entries(record, flow.property, shared.entries, ranges_max);
    } else {
      records().write_members(record, flow.property, shared.members, ranges_max);
    }
  }
  changed_ = false;
}

InterpretedAgent::Announced InterpretedAgent::read_announced(Reader& in) const {
  RecordReader record{in};
  Announced announced{.properties = std::vector<Entries>(properties_.size()),
                      .shared = std::vector<Brought>(brought_.size())};
  for (std::uint32_t i = 0; i < properties_.size(); ++i) {
    if (record.flag()) announced.properties[i] = records().read_entries(record, i);
  }
  for (std::size_t i = 0; i < brought_.size(); ++i) {
    const Flow& flow = protocol().flows[i];
    if (!is_shared(flow) || !record.flag()) continue;
    if (flow.kind == FlowKind::Group) {
      announced.shared[i].entries = records().read_entries(record, flow.property);
    } else {
      announced.shared[i].members = records().read_members(record, flow.property);
    }
  }
  return announced;
}

void InterpretedAgent::learn(Version version, Reader& announcement, Application& application) {
  Announced announced = read_announced(announcement);
  if (!announcement.ok() || !is_new(version)) return;
  bool is_news = false;
  for (std::size_t i = 0; i < brought_.size(); ++i) {
    const Flow& flow = protocol().flows[i];
    if (is_shared(flow)) {
      is_news |= hear(brought_[i], announced.shared[i]);
    } else if (flow.kind == FlowKind::Parent && flow.erase) {
      is_news |= hear_offer(offers_[i], announced.properties[flow.property], is_component());
    } else if (flow.kind == FlowKind::Parent) {
      const Entries& now = announced.properties[flow.property];
      if (all_keep(flow.mono, brought_[i].entries, now)) is_news |= hear(brought_[i].entries, now);
    }
  }
  if (is_news) settle(application);
}

void InterpretedAgent::restore(Reader& announcement) {
  Announced announced = read_announced(announcement);
  if (!announcement.ok()) return;
  properties_ = std::move(announced.properties);
  for (std::uint32_t i = 0; i < properties_.size(); ++i) {
    if (accumulates(protocol(), i)) forget_rest(properties_[i]);
  }
  for (std::size_t i = 0; i < brought_.size(); ++i) {
    if (is_shared(protocol().flows[i])) shared_[i] = std::move(announced.shared[i]);
  }
  changed_ = true;
}

void InterpretedAgent::note_given(const Contribution& contribution) {
  for (std::size_t i = 0; i < records().channels().size(); ++i) {
    const Channel& channel = records().channels()[i];
    if (!channel.receipts) continue;
    const Entries& receipts = contribution[i].entries;
    parley::note_given(given_[channel.property], receipts, properties_[channel.property]);
    hand_over(offers_[records().flow_of(i)], receipts);
    changed_ |= contribution[i].state == SaidState::Some;
  }
}

void InterpretedAgent::encode(StateWriter& out) const {
  encode_place(out, counts_time(protocol()));
  RecordWriter record{out};
  const auto write_some = [&](std::uint32_t property, const Entries& entries) {
    record.flag(!entries.empty());
    if (!entries.empty()) records().write_entries(record, property, entries, SIZE_MAX);
  };
  for (std::uint32_t i = 0; i < properties_.size(); ++i) write_some(i, properties_[i]);
  for (std::uint32_t i = 0; i < brought_.size(); ++i) {
    const Flow& flow = protocol().flows[i];
    if (flow.erase) {
      write_some(flow.property, offers_[i].offered);
      write_some(flow.property, offers_[i].taken);
      write_some(flow.property, given_[flow.property]);
    } else if (flow.kind == FlowKind::Peer || flow.kind == FlowKind::Peers) {
      for (const Brought* one : {&brought_[i], &shared_[i]}) {
        record.flag(!one->members.empty());
        if (!one->members.empty())
          records().write_members(record, flow.property, one->members, SIZE_MAX);
      }
    } else {
      write_some(flow.property, brought_[i].entries);
      if (flow.kind == FlowKind::Group) write_some(flow.property, shared_[i].entries);
    }
  }
  encode_delays(out);
}

/// What was seen through each [delay], by the values of the rule's indexes.
void InterpretedAgent::encode_delays(StateWriter& out) const {
  for (std::size_t delay = 0; delay < delays_.size(); ++delay) {
    const Delay& of = protocol().delays[delay];
    const auto is_known = [](const auto& state) { return !state.second.empty(); };
    out.varint(static_cast<std::uint64_t>(
        std::count_if(delays_[delay].begin(), delays_[delay].end(), is_known)));
    for (const auto& [slots, state] : delays_[delay]) {
      if (state.empty()) continue;
      for (std::size_t i = 0; i < slots.size(); ++i) {
        properties::write(out, of.slots[i], slots[i], SIZE_MAX);
      }
      state.encode(out,
                   [&](const Value& value) { properties::write(out, of.type, value, SIZE_MAX); });
    }
  }
}

}  // namespace parley::properties
