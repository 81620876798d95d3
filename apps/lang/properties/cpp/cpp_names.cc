// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/cpp/cpp_names.h"

#include <algorithm>

namespace parley::properties {
namespace {

std::string_view prefix_of(const Flow& flow) {
  switch (flow.kind) {
    case FlowKind::Children:
      return "children_";
    case FlowKind::Group:
      return "group_";
    case FlowKind::Peer:
      return "peer_";
    case FlowKind::Peers:
      return "peers_";
    case FlowKind::Parent:
      break;
  }
  return "parent_";
}

}  // namespace

const CppReserved& reserved_by_agents() {
  static const CppReserved words = {
      // Types of core/api and core/base
      "Agent", "AgentsProgram", "Announcement", "Application", "ByMember", "ByView", "ByteView",
      "Bytes", "CompiledAgent", "CompiledProtocol", "Contribution", "Delayed", "Durable",
      "Duration", "EntityId", "EntityKind", "Factory", "Fold", "IntegerSet", "Mono", "NoKey",
      "Offer", "PlacedAgent", "PluginDescription", "Protocol", "ProtocolMethod", "Protocols",
      "Reader", "Round", "Said", "SaidState", "StateWriter", "Surroundings", "Table", "Taker",
      "UpdateOp", "Version", "Writer", "parley", "std",
      // Their functions
      "above", "add_indexes", "copied", "added_to", "address_of", "all_keep", "divide", "each_once",
      "find_entry", "find_entry_of", "first_of", "fold_others", "fold_said", "for_each_number",
      "forget_empty", "forget_given", "forget_rest", "hand_over", "has_entries", "hear",
      "hear_offer", "may_take", "most_support", "not_empty", "not_given", "note_given", "number_of",
      "read_agent_value", "read_announced", "read_durable", "read_said", "removed_from",
      "saturating_add", "saturating_multiply", "saturating_subtract", "saying", "saying_as",
      "set_of", "set_with", "take_offered", "take_over", "ticks_of", "update", "with_fields",
      "write_announced", "write_delayed", "write_durable", "write_said",
      // Members of every agent
      "announce", "arguments_", "ask", "call", "callbacks", "caught_up", "caught_up_", "changed",
      "changed_", "clone", "configure", "contribute", "encode", "encode_place", "fingerprint",
      "folds_repeatedly", "guarded", "has_caught_up", "input", "input_each", "is_component",
      "is_new", "keep", "kind_", "learn", "learnt_", "passes_max", "peers", "protocol_name",
      "recover", "refused_", "restore", "run_component", "run_inner", "run_root", "self", "settle",
      "siblings_", "start", "surroundings_", "take", "taker", "tell_of_refusal", "tick", "ticks_",
      "until_settled", "upcalls", "written",
      // Parameters and locals
      "again", "aggregate", "announcement", "application", "arguments", "before", "description",
      "difference", "entry", "moved", "old", "pass", "fold", "full", "in", "is_most", "is_news",
      "is_whole", "kept", "kind", "method", "now", "number", "other", "out", "read", "round",
      "said", "set", "source", "source_text", "turn", "version", "write"};
  return words;
}

bool is_update(const Binding& binding) {
  return binding.trigger != TriggerKind::Initialization && binding.trigger != TriggerKind::Callback;
}

CppNames::CppNames(const Protocol& protocol, const Records& records, CppScope& outside)
    : type(outside.claim(protocol.name)), scope(&outside) {
  for (const Property& property : protocol.properties) {
    properties.push_back(scope.claim(property.name));
  }
  seen.resize(properties.size());
  given.resize(properties.size());
  updates.resize(properties.size());
  for (const Binding& binding : protocol.bindings) {
    std::string name = "on_start";
    if (binding.trigger == TriggerKind::Callback) {
      name = "on_" + protocol.callbacks[binding.index].name;
    } else if (is_update(binding)) {
      const std::string& of = protocol.properties[binding.index].name;
      if (seen[binding.index].empty()) {
        seen[binding.index] = scope.claim("seen_" + of);
        updates[binding.index] = scope.claim("tell_" + of);
      }
      name = "on_" + of;
    }
    bindings.push_back(scope.claim(name));
  }
  for (const Flow& flow : protocol.flows) {
    const std::string& of = protocol.properties[flow.property].name;
    flows.push_back(scope.claim(std::string{prefix_of(flow)} + of));
    shared.push_back(is_shared(flow) ? scope.claim("shared_" + of) : "");
    if (flow.erase) given[flow.property] = scope.claim("given_" + of);
  }
  CppScope inside{&scope};
  for (const Channel& channel : records.channels()) {
    const std::string& of = protocol.properties[channel.property].name;
    parts.push_back(inside.claim((channel.receipts ? "taken_" : "own_") + of));
  }
  for (const Rule& rule : protocol.rules) {
    rules.push_back(scope.claim("compute_" + protocol.properties[rule.property].name));
  }
  for (std::size_t i = 0; i < protocol.delays.size(); ++i) delays.push_back(scope.claim("late"));
  for (const Method& upcall : protocol.upcalls) {
    upcalls.push_back(scope.claim("call_" + upcall.name));
  }
}

std::string cpp_type(const Type& type) {
  switch (type.kind) {
    case TypeKind::Unknown:
    case TypeKind::Bool:
      return "bool";
    case TypeKind::Int:
      return "std::uint64_t";
    case TypeKind::IntSet:
    case TypeKind::AddressSet:
      return "IntegerSet";
    case TypeKind::Address:
      return "EntityId";
    case TypeKind::String:
      return "std::string";
    case TypeKind::Pair:
      break;
  }
  return "std::pair<" + cpp_type(type.arguments[0]) + ", " + cpp_type(type.arguments[1]) + '>';
}

std::string cpp_key_type(const std::vector<Type>& indexes) {
  if (indexes.size() == 1) return cpp_type(indexes.front());
  std::string list;
  for (const Type& index : indexes) list += (list.empty() ? "" : ", ") + cpp_type(index);
  return "std::tuple<" + list + '>';
}

std::string cpp_entries_type(const Property& property) {
  if (property.indexes.empty()) return "std::optional<" + cpp_type(property.type) + '>';
  return "Table<" + cpp_key_type(property.indexes) + ", " + cpp_type(property.type) + '>';
}

std::string cpp_target(const Property& property, const std::string& name) {
  if (!property.by_view) return name;
  return "ByView<" + std::to_string(*property.by_view) + ">{surroundings_.view}, " + name;
}

std::string cpp_fold(Fold fold) {
  static constexpr const char* names[] = {"None", "Union", "Intersect", "Min",   "Max",
                                          "And",  "Or",    "Plus",      "Times", "First"};
  return std::string{"Fold::"} + names[static_cast<std::size_t>(fold)];
}

bool guards(Mono mono) {
  return mono == Mono::Up || mono == Mono::Down;
}

std::string cpp_mono(Mono mono) {
  return mono == Mono::Up ? "Mono::Up" : "Mono::Down";
}

std::string cpp_update(UpdateOp op, Mono mono) {
  static constexpr const char* names[] = {"Assign",  "Insert", "Remove", "Union", "Intersect",
                                          "Without", "Plus",   "Minus",  "Times", "Min",
                                          "Max",     "And",    "Or"};
  const std::string name = std::string{"UpdateOp::"} + names[static_cast<std::size_t>(op)];
  return guards(mono) ? name + ", " + cpp_mono(mono) : name;
}

bool is_small(const Type& type) {
  return type.kind == TypeKind::Bool || type.kind == TypeKind::Int ||
         type.kind == TypeKind::Address || type.kind == TypeKind::Unknown;
}

}  // namespace parley::properties
