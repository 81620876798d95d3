// SPDX-License-Identifier: Apache-2.0
//
// Bindings as functions: what the component says, and what it is told.
#include <algorithm>

#include "apps/lang/properties/cpp/cpp_agent.h"
#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/interpreter.h"

namespace parley::properties {
namespace {

std::string parameter_type(const Type& type) {
  return is_small(type) ? cpp_type(type) : "const " + cpp_type(type) + '&';
}

/// Writes the actions of one binding.
class CppActions {
 public:
  /// `changed`: the variable that says whether one of them did.
  CppActions(const Protocol& protocol, const CppNames& names, const CppSlots& slots,
             CppScope& scope, std::string changed)
      : protocol_(protocol),
        names_(names),
        slots_(slots),
        scope_(scope),
        changed_(std::move(changed)) {}

  CppText write(const std::vector<Action>& actions) {
    CppText out;
    for (const Action& action : actions) {
      CppBlock block{protocol_, names_, slots_, scope_, CppBlock::Otherwise::Skip, true};
      write(action, block);
      out.append(block.take());
    }
    return out;
  }

 private:
  void write(const Action& action, CppBlock& block) {
    switch (action.kind) {
      case ActionKind::Update:
        return update(action, block);
      case ActionKind::Call: {
        std::string arguments;
        for (const Expr& value : action.values) arguments += ", " + block.typed(value);
        return block.line("call(application, " + names_.upcalls[action.index] + arguments + ");");
      }
      case ActionKind::CallEach: {
        const std::string set = block.value(action.values.front()).text;
        return block.line("application.call_each(" + names_.upcalls[action.index] + ", " + set +
                          ");");
      }
      case ActionKind::If: {
        const std::string condition = block.value(action.values.front()).text;
        block.open("if (" + condition + ')');
        block.append(write(action.body));
        if (!action.otherwise.empty()) {
          block.next_branch();
          block.append(write(action.otherwise));
        }
        return block.close();
      }
      case ActionKind::ForEach:
        return for_each(action, block);
    }
  }

  void update(const Action& action, CppBlock& block) {
    const Property& property = protocol_.properties[action.index];
    const bool is_member = action.op == UpdateOp::Insert || action.op == UpdateOp::Remove;
    std::string operand = block.value(action.values.front()).text;
    if (is_member && property.type.kind == TypeKind::AddressSet) {
      operand = "number_of(" + operand + ')';
    }
    const std::string key = action.indexes.empty() ? "" : block.key(action.indexes) + ", ";
    block.line(changed_ + " |= update<" + cpp_update(action.op, Mono::None) + ">(" +
               cpp_target(property, names_.properties[action.index]) + ", " + key + operand + ");");
  }

  void for_each(const Action& action, CppBlock& block) {
    const CppPhrase set = block.value(action.values.front());
    const std::string& name = slots_.names[action.index];
    CppText body = write(action.body);
    const bool is_used = body.mentions(name);
    const bool are_addresses = action.values.front().type.kind == TypeKind::AddressSet;
    const std::string number = are_addresses ? scope_.claim("number") : name;
    // The body may change the property that is gone through.
    block.open("for_each_number(" +
               (set.pointer.empty() ? set.text : "IntegerSet{" + set.text + '}') +
               ", [&](std::uint64_t " + (is_used ? number : "/*" + name + "*/") + ')');
    if (are_addresses && is_used) {
      block.line("const EntityId " + name + " = address_of(" + number + ");");
    }
    block.append(body);
    block.close("});");
  }

  const Protocol& protocol_;
  const CppNames& names_;
  const CppSlots& slots_;
  CppScope& scope_;
  std::string changed_;
};

}  // namespace

bool CppAgent::is_writer(std::uint32_t property) const {
  bool found = false;
  for_each_update(protocol_, [&](const Binding& one, const Action&) {
    found = found || (is_update(one) && one.index == property);
  });
  return found;
}

void CppAgent::start(CppText& out) const {
  CppText body;
  for (std::size_t i = 0; i < protocol_.bindings.size(); ++i) {
    if (protocol_.bindings[i].trigger != TriggerKind::Initialization) continue;
    body.line(names_.bindings[i] + "(application);");
  }
  body.line("settle(application);");
  out.function("void start", {{"Application&", "application"}}, " override", body);
}

void CppAgent::input_case(std::uint32_t callback, CppText& out) const {
  const Method& method = protocol_.callbacks[callback];
  CppScope scope{&names_.scope};
  std::string arguments;
  out.open("case " + std::to_string(callback) + ':');
  for (const Slot& parameter : method.parameters) {
    const std::string name = scope.claim(parameter.name);
    out.line(cpp_type(parameter.type) + ' ' + name + "{};");
    out.line("read_agent_value(in, " + name + ");");
    arguments += name + ", ";
  }
  out.line("if (!in.finished()) return false;");
  for (std::size_t i = 0; i < protocol_.bindings.size(); ++i) {
    const Binding& one = protocol_.bindings[i];
    if (one.trigger != TriggerKind::Callback || one.index != callback) continue;
    out.line(names_.bindings[i] + '(' + arguments + "application);");
  }
  out.line("break;");
  out.close();
}

void CppAgent::inputs(CppText& out) const {
  CppText input;
  CppText each;
  if (!protocol_.callbacks.empty()) {
    input.line("Reader in{arguments};");
    input.open("switch (method)");
    each.open("switch (method)");
  }
  for (std::uint32_t callback = 0; callback < protocol_.callbacks.size(); ++callback) {
    input_case(callback, input);
    const Method& method = protocol_.callbacks[callback];
    if (method.parameters.size() != 1 || method.parameters[0].type.kind != TypeKind::Int) continue;
    each.line("case " + std::to_string(callback) + ':');
    for (std::size_t i = 0; i < protocol_.bindings.size(); ++i) {
      const Binding& one = protocol_.bindings[i];
      if (one.trigger != TriggerKind::Callback || one.index != callback) continue;
      each.line(adds_its_parameter(one) ? "  changed_ |= update<UpdateOp::Union>(" +
                                              names_.properties[one.body.front().index] + ", set);"
                                        : "  for_each_number(set, [&](std::uint64_t number) { " +
                                              names_.bindings[i] + "(number, application); });");
    }
    each.line("  break;");
  }
  if (!protocol_.callbacks.empty()) {
    input.line("default:");
    input.line("  return false;");
    input.close();
    input.line("settle(application);");
    each.line("default:");
    each.line("  break;");
    each.close();
    each.line("settle(application);");
  }
  input.line(protocol_.callbacks.empty() ? "return false;" : "return true;");
  const CppParameter method{"std::uint16_t", "method"};
  const CppParameter application{"Application&", "application"};
  out.function("bool input", {method, {"ByteView", "arguments"}, application}, " override", input);
  out.function("void input_each", {method, {"const IntegerSet&", "set"}, application}, " override",
               each);
}

void CppAgent::binding(std::uint32_t number, CppText& out) const {
  const Binding& one = protocol_.bindings[number];
  CppScope scope{&names_.scope};
  CppSlots slots;
  for (const Slot& slot : one.frame) slots.names.push_back(scope.claim(slot.name));
  if (one.old) slots.optional.insert(one.slots[one.slots.size() - 2]);
  const bool answers = is_update(one) && is_writer(one.index);
  const std::string changed = answers ? scope.claim("any") : "changed_";
  CppText body;
  if (answers) body.line("bool " + changed + " = false;");
  body.append(CppActions{protocol_, names_, slots, scope, changed}.write(one.body));
  if (answers) body.line("return " + changed + ';');
  std::vector<CppParameter> parameters;
  for (const std::uint32_t slot : one.slots) {
    const Type& type = one.frame[slot].type;
    const bool may_lack = slots.optional.contains(slot);
    parameters.push_back(
        {may_lack ? "const std::optional<" + cpp_type(type) + ">&" : parameter_type(type),
         slots.names[slot]});
  }
  parameters.push_back({"Application&", "application"});
  remark("", one.span, out);
  out.function((answers ? "bool " : "void ") + names_.bindings[number], parameters, "", body);
  out.blank();
}

void CppAgent::tell_binding(std::uint32_t number, CppText& out) const {
  const Binding& one = protocol_.bindings[number];
  const Property& of = protocol_.properties[one.index];
  const std::string& name = names_.properties[one.index];
  const bool is_table = !of.indexes.empty();
  const std::string result = is_writer(one.index) ? "again |= " : "";
  std::string arguments;
  if (is_table) {
    // As it is now; what a binding does may change the table itself.
    out.open("for (const auto& entry : " + names_.seen[one.index] + ')');
    out.line("const auto* old = find_entry(before, entry.first);");
    out.line("if (old != nullptr && *old == entry.second) continue;");
    for (std::size_t i = 0; i < of.indexes.size(); ++i) {
      arguments += of.indexes.size() == 1 ? "entry.first, "
                                          : "std::get<" + std::to_string(i) + ">(entry.first), ";
    }
  }
  const std::string now = is_table ? "entry.second" : '*' + name;
  if (one.trigger == TriggerKind::Assigned) {
    if (one.old) arguments += is_table ? "copied(old), " : "before, ";
    out.line(result + names_.bindings[number] + '(' + arguments + now + ", application);");
  } else {
    const std::string change = one.trigger == TriggerKind::Added ? "added_to(" : "removed_from(";
    const std::string was = is_table             ? "set_of(before, entry.first)"
                            : begins_defined(of) ? "*before"
                                                 : "set_of(before, NoKey{})";
    out.open("if (const IntegerSet difference = " + change + was + ", " + now +
             "); !difference.empty())");
    out.line(result + names_.bindings[number] + '(' + arguments + "difference, application);");
    out.close();
  }
  if (is_table) out.close();
}

void CppAgent::tell(std::uint32_t property, CppText& out) const {
  if (names_.updates[property].empty()) return;
  const std::string& name = names_.properties[property];
  const std::string& seen = names_.seen[property];
  const bool answers = is_writer(property);
  CppText body;
  body.line("if (" + name + " == " + seen + ") return" + (answers ? " false;" : ";"));
  if (answers) body.line("bool again = false;");
  CppText bindings;
  for (std::uint32_t i = 0; i < protocol_.bindings.size(); ++i) {
    const Binding& one = protocol_.bindings[i];
    if (is_update(one) && one.index == property) tell_binding(i, bindings);
  }
  if (bindings.mentions("before")) {
    body.line("const auto before = std::exchange(" + seen + ", " + name + ");");
  } else {
    body.line(seen + " = " + name + ';');
  }
  body.append(bindings);
  if (answers) body.line("return again;");
  out.line("/// Tells the component what is new of " + protocol_.properties[property].name + '.');
  out.function((answers ? "bool " : "void ") + names_.updates[property],
               {{"Application&", "application"}}, "", body);
  out.blank();
}

}  // namespace parley::properties
