// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/fingerprint.h"

#include <type_traits>

#include "apps/lang/properties/front/analyze.h"

namespace parley::properties {
namespace {

/// FNV-1a. What follows from the rest, such as the order of stages, is left out.
class Fingerprint {
 public:
  template <class Part>
  Fingerprint(const Part& part, const Protocol& protocol) : protocol_(protocol) {
    add(part);
  }
  std::uint64_t value() const { return value_; }

 private:
  void add(const Protocol& protocol) {
    add_all(protocol.name, protocol.callbacks, protocol.upcalls, protocol.properties,
            protocol.flows, protocol.delays, protocol.rules, protocol.bindings,
            protocol.conditions);
  }
  template <class... Parts>
  void add_all(const Parts&... parts) {
    (add(parts), ...);
  }
  template <class Part>
  void add(const std::vector<Part>& parts) {
    add(parts.size());
    for (const Part& part : parts) add(part);
  }
  template <class Part>
  void add(const std::optional<Part>& part) {
    add(part.has_value());
    if (part) add(*part);
  }
  template <class Number>
  requires std::is_integral_v<Number> || std::is_enum_v<Number>
  void add(Number number) {
    for (int i = 0; i < 8; ++i) {
      add_byte(static_cast<std::uint8_t>(static_cast<std::uint64_t>(number) >> (8 * i)));
    }
  }
  void add(const std::string& text) {
    for (const char letter : text) add_byte(static_cast<std::uint8_t>(letter));
    add_byte(0);
  }

  void add(const Type& type) { add(type_text(type)); }
  void add(const Slot& slot) { add(slot.type); }
  void add(Kinds kinds) { add(kinds.bits); }
  void add(const Method& method) { add_all(method.name, method.returns_bool, method.parameters); }
  void add(const Property& property) {
    add_all(property.name, property.type, property.indexes, property.first, property.by_view,
            property.durable);
    if (property.stalls) add(true);  // Other protocols keep the fingerprints of release 0.3.0.
  }
  void add(const Flow& flow) {
    add_all(flow.kind, property_name(flow.property), flow.fold, flow.mono, flow.all, flow.strict,
            flow.quorum, flow.erase);
  }
  void add(const Delay& delay) { add_all(delay.rounds, delay.time.count()); }
  void add(const Expr& expression) {
    add_all(expression.op, expression.number, expression.text, expression.operands);
    if (expression.op == Op::Property) return add(property_name(expression.index));
    if (expression.op == Op::Flow) return add(protocol_.flows[expression.index]);
    if (expression.op == Op::Delay) return add(protocol_.delays[expression.index]);
    if (expression.op == Op::Ask) return add(protocol_.upcalls[expression.index]);
    add(expression.index);
  }
  void add(const Rule& rule) {
    add_all(rule.kinds, property_name(rule.property), rule.indexes, rule.op, rule.mono, rule.once,
            rule.strict, rule.bootstrap, rule.value, rule.takes);
  }
  void add(const Condition& condition) { add_all(condition.kinds, condition.value); }
  void add(const Action& action) {
    add_all(action.kind, action.op, action.indexes, action.values, action.body, action.otherwise);
    if (action.kind == ActionKind::Update) return add(property_name(action.index));
    if (action.kind == ActionKind::ForEach) return add(action.index);
    if (action.kind != ActionKind::If) add(protocol_.upcalls[action.index]);
  }
  void add(const Binding& binding) {
    add_all(binding.trigger, binding.old, binding.body);
    if (binding.trigger == TriggerKind::Callback) return add(protocol_.callbacks[binding.index]);
    if (binding.trigger != TriggerKind::Initialization) add(property_name(binding.index));
  }

  const std::string& property_name(std::uint32_t index) const {
    return protocol_.properties[index].name;
  }
  void add_byte(std::uint8_t byte) { value_ = (value_ ^ byte) * 0x100000001B3ULL; }

  const Protocol& protocol_;
  std::uint64_t value_ = 0xCBF29CE484222325ULL;
};

}  // namespace

std::uint64_t fingerprint_of(const Protocol& protocol) {
  return Fingerprint{protocol, protocol}.value();
}

template <class Part>
std::uint64_t fingerprint_of(const Part& part, const Protocol& protocol) {
  return Fingerprint{part, protocol}.value();
}
template std::uint64_t fingerprint_of(const Method&, const Protocol&);
template std::uint64_t fingerprint_of(const Property&, const Protocol&);
template std::uint64_t fingerprint_of(const Rule&, const Protocol&);
template std::uint64_t fingerprint_of(const Binding&, const Protocol&);
template std::uint64_t fingerprint_of(const Condition&, const Protocol&);

}  // namespace parley::properties
