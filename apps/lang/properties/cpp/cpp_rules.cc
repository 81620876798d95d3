// SPDX-License-Identifier: Apache-2.0
//
// Rules as functions, and the order in which each kind of entity runs them.
#include "apps/lang/properties/cpp/cpp_agent.h"
#include "apps/lang/properties/front/analyzer.h"

namespace parley::properties {
namespace {

constexpr const char* runners[] = {"run_component", "run_inner", "run_root"};
constexpr const char* kind_names[] = {"Component", "Inner", "Root"};

}  // namespace

void CppAgent::settle(CppText& out) const {
  bool repeats = false;
  for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) repeats |= is_writer(i);
  CppText body;
  body.open("switch (kind_)");
  for (const EntityKind kind : each_kind) {
    const auto number = static_cast<std::size_t>(kind);
    const bool is_component = kind == EntityKind::Component;
    const std::string run = std::string{runners[number]} + (is_component ? "(application)" : "()");
    body.line(std::string{"case EntityKind::"} + kind_names[number] + ':');
    if (is_component && repeats) {
      body.line("  for (int pass = 0; pass < passes_max && " + run + "; ++pass) changed_ = true;");
    } else {
      body.line("  " + run + ';');
    }
    body.line("  break;");
  }
  body.close();
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    if (protocol_.flows[i].erase) body.line(names_.flows[i] + ".is_new = false;");
  }
  const auto is_guarded = [](const Rule& rule) { return rule.mono != Mono::None; };
  if (std::ranges::any_of(protocol_.rules, is_guarded)) body.line("tell_of_refusal(application);");
  body.line(protocol_.conditions.empty()
                ? "caught_up_ = true;"
                : "caught_up_ = kind_ == EntityKind::Root || has_caught_up();");
  out.function("void settle", {{"Application&", "application"}}, " override", body);
  out.blank();
  if (counts_time(protocol_)) {
    CppText tick;
    tick.line("++ticks_;");
    for (std::size_t i = 0; i < names_.given.size(); ++i) {
      if (names_.given[i].empty()) continue;
      tick.line("forget_given(" + names_.given[i] + ", ticks_);");
      if (protocol_.properties[i].indexes.empty()) continue;
      tick.line("forget_empty(" + names_.properties[i] + ", ticks_);");
    }
    if (!protocol_.delays.empty()) tick.line("settle(application);");
    out.function("void tick", {{"Application&", "application"}}, " override", tick);
    out.blank();
  }
  for (const EntityKind kind : each_kind) run(kind, out);
}

void CppAgent::run(EntityKind kind, CppText& out) const {
  const bool is_component = kind == EntityKind::Component;
  CppText body;
  for (const Stage& stage : protocol_.stages[static_cast<std::size_t>(kind)]) {
    run_stage(stage, kind, body);
  }
  const std::string name = runners[static_cast<std::size_t>(kind)];
  if (!is_component) {
    out.function("void " + name, {}, "", body);
  } else if (!body.mentions("again")) {
    out.function("void " + name, {{"Application&", "application"}}, "", body);
  } else {
    CppText whole;
    whole.line("bool again = false;");
    whole.append(body);
    whole.line("return again;");
    out.line("/// Whether the component's answers changed something, so that rules may follow.");
    out.function("bool " + name, {{"Application&", "application"}}, "", whole);
  }
  out.blank();
}

void CppAgent::run_stage(const Stage& stage, EntityKind kind, CppText& out) const {
  const auto run_rules = [&](const std::string& result) {
    for (const std::uint32_t number : stage.rules) {
      const Rule& rule = protocol_.rules[number];
      const std::string when = rule.bootstrap ? "if (!surroundings_.full) "
                               : rule.strict  ? "if (surroundings_.full) "
                                              : "";
      out.line(when + result + " |= " + names_.rules[number] + "();");
    }
  };
  if (stage.repeats && !stage.rules.empty()) {
    out.open("changed_ |= until_settled([&]");
    out.line("bool moved = false;");
    run_rules("moved");
    out.line("return moved;");
    out.close("});");
  } else {
    run_rules("changed_");
  }
  if (kind != EntityKind::Component) return;
  for (const std::uint32_t property : stage.properties) {
    if (names_.updates[property].empty()) continue;
    out.line((is_writer(property) ? "again |= " : "") + names_.updates[property] +
             "(application);");
  }
}

void CppAgent::open_loop(const Rule& rule, const Binder& binder, const std::string& name,
                         CppScope& scope, CppBlock& block) const {
  if (binder.domain == Domain::Siblings) {
    block.open("for (const EntityId " + name + " : siblings_)");
    return block.line("if (" + name + " == self()) continue;");
  }
  const Type& type = rule.frame[binder.slot].type;
  const std::string each = scope.claim("each_" + name);
  block.line("std::vector<" + cpp_type(type) + "> " + each +
             (binder.domain == Domain::Views ? "{surroundings_.view};" : ";"));
  for (const IndexSource& source : binder.sources) {
    const std::uint32_t property =
        source.of_flow ? protocol_.flows[source.index].property : source.index;
    std::string table =
        source.of_flow ? names_.flows[source.index] : names_.properties[source.index];
    if (source.of_flow && protocol_.flows[source.index].erase) table += ".offered";
    const bool is_only = protocol_.properties[property].indexes.size() == 1;
    block.line("add_indexes" + (is_only ? "" : '<' + std::to_string(source.position) + '>') + '(' +
               each + ", " + table + ");");
  }
  block.open("for (const " + cpp_type(type) + (is_small(type) ? " " : "& ") + name +
             " : each_once(std::move(" + each + ")))");
}

void CppAgent::rule(std::uint32_t number, CppText& out) const {
  const Rule& rule = protocol_.rules[number];
  const Property& target = protocol_.properties[rule.property];
  const std::string& name = names_.properties[rule.property];
  const bool has_loops = !rule.binders.empty();
  CppScope scope{&names_.scope};
  CppSlots slots;
  for (const Slot& slot : rule.frame) slots.names.push_back(scope.claim(slot.name));
  CppBlock block{protocol_,
                 names_,
                 slots,
                 scope,
                 has_loops ? CppBlock::Otherwise::Continue : CppBlock::Otherwise::ReturnFalse,
                 rule.kinds == component_only};
  if (rule.takes) block.set_takes(&*rule.takes);
  const std::string changed = has_loops ? scope.claim("any") : "";
  if (has_loops) block.line("bool " + changed + " = false;");
  for (const Binder& binder : rule.binders) {
    open_loop(rule, binder, slots.names[binder.slot], scope, block);
  }
  block.branches(rule.value, [&](const std::string& value) {
    const bool is_member = rule.op == UpdateOp::Insert || rule.op == UpdateOp::Remove;
    const std::string operand =
        is_member && target.type.kind == TypeKind::AddressSet ? "number_of(" + value + ')' : value;
    const std::string key = rule.indexes.empty() ? "" : block.key(rule.indexes);
    std::string update = "update<" + cpp_update(rule.op, rule.mono) + ">(" +
                         cpp_target(target, name) + ", " + key + (key.empty() ? "" : ", ") +
                         operand + ')';
    if (rule.mono != Mono::None) update = "guarded(\"" + rule.name + "\", " + update + ')';
    if (rule.once) {
      const std::string is_first =
          key.empty() ? '!' + name : "find_entry(" + name + ", " + key + ") == nullptr";
      update = is_first + " && " + update;
    }
    block.line((has_loops ? changed + " |= " : "return ") + update + ';');
  });
  for (std::size_t i = 0; i < rule.binders.size(); ++i) block.close();
  if (has_loops) block.line("return " + changed + ';');
  remark(rule.name, rule.span, out);
  out.function("bool " + names_.rules[number], {}, "", block.take());
  out.blank();
}

void CppAgent::condition(const Condition& condition, bool is_last, CppScope& scope,
                         CppText& out) const {
  const CppSlots none;
  CppBlock block{protocol_,
                 names_,
                 none,
                 scope,
                 CppBlock::Otherwise::ReturnFalse,
                 condition.kinds == component_only};
  const CppPhrase holds = block.value(condition.value);
  const bool is_everywhere = condition.kinds == with_parent;
  if (is_last && is_everywhere) {
    block.line("return " + holds.text + ';');
    return out.append(block.take());
  }
  block.line("if (!" + holds.within(CppPhrase::Strength::Prefix) + ") return false;");
  if (is_everywhere) return out.append(block.take());
  out.open(condition.kinds == component_only ? "if (is_component())" : "if (!is_component())");
  out.append(block.take());
  out.close();
}

void CppAgent::conditions(CppText& out) const {
  if (protocol_.conditions.empty()) return;
  CppScope scope{&names_.scope};
  CppText body;
  for (const Condition& one : protocol_.conditions) {
    condition(one, &one == &protocol_.conditions.back(), scope, body);
  }
  if (protocol_.conditions.back().kinds != with_parent) body.line("return true;");
  out.line("/// Whether a candidate may become a full member.");
  out.function("bool has_caught_up", {}, "", body);
  out.blank();
}

}  // namespace parley::properties
