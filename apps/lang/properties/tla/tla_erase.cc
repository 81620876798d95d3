// SPDX-License-Identifier: Apache-2.0
//
// [erase]: each element of a set goes to one member, which takes it away from its entity. What a
// member took stands in `heard` as what the flow brought, what an entity has given away beside it.
#include <algorithm>

#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/tla/tla_module.h"

namespace parley::properties {

/// `@ op other`, of two sets or of each set in two tables.
Term TlaModule::by_entry(const Flow& flow, std::string_view op, const Term& other) {
  if (protocol_.properties[flow.property].indexes.empty()) {
    const Term operand = call(values_.uses("OrElse"), {other, set({})});
    return if_else("@ = Undefined", "@", infix("@", op, operand));
  }
  return function("key", "DOMAIN @", infix("@[key]", op, values_.set_entry(other, "key")));
}

std::string TlaModule::announcement() {
  values_.begin_operator();
  NamedTerms offered;
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    if (!flow.erase) continue;
    offered.emplace_back("!." + fields_.properties[flow.property],
                         by_entry(flow, "\\", field("heard[self]", fields_.given[i])));
  }
  const Term has = offered.empty() ? Term{"has[self]"} : except("has[self]", offered);
  return defined("Announcement(self)", record({{"has", has}, {"heard", "heard[self]"}})) + '\n';
}

/// Which elements a member may take: those that it can do something about.
Term TlaModule::may_take(std::uint32_t flow, const std::string& one) {
  const auto takes = [&](const Rule& rule) {
    bool found = false;
    for_each_expr(rule.value, [&](const Expr& expr) {
      found = found || (expr.op == Op::Flow && expr.index == flow);
    });
    return found && rule.takes;
  };
  const auto rule = std::find_if(protocol_.rules.begin(), protocol_.rules.end(), takes);
  if (rule == protocol_.rules.end()) return "TRUE";
  return values_.with({*rule->takes}, {}, "FALSE",
                      [&](const Terms& able) { return infix(one, "\\in", able.front()); });
}

std::string TlaModule::claim(std::uint32_t number) {
  values_.begin_operator();
  const Flow& flow = protocol_.flows[number];
  const bool is_table = !protocol_.properties[flow.property].indexes.empty();
  const std::string key = values_.bound("index");
  const std::string one = values_.bound("one");
  const auto changed = [&](std::string_view op) {
    if (!is_table) return infix("@", op, set({one}));
    return values_.put("@", key, infix(values_.set_entry("@", key), op, set({one})));
  };
  const std::string& property = fields_.properties[flow.property];
  const std::string& taken = fields_.flows[number];
  const Term does = let(
      {{"new", except("from", {{"!." + taken, changed("\\cup")}})}},
      bullets({may_take(number, one),
               infix("has'", "=", except("has", {{"![self]", "Settled(self, new, own, own)"}})),
               // A component does at once what it took. An entity holds it until its members do.
               infix("heard'", "=",
                     except("heard", {{"![self]", "IF self \\in Components THEN @ ELSE new"},
                                      {"![entity]." + taken, changed("\\")},
                                      {"![entity]." + fields_.given[number], changed("\\cup")}})),
               infix("announced'", "=",
                     except("announced", {{"![entity].has." + property, changed("\\")}})),
               "UNCHANGED <<said, full, up, epoch, yes>>"}));
  const Term sets =
      is_table ? applied("offered", key) : call(values_.uses("OrElse"), {"offered", set({})});
  Term some = quantified("\\E", {{one, sets}}, does);
  if (is_table) some = quantified("\\E", {{key, "DOMAIN offered"}}, some);
  const Term whole = let({{"own", "has[self]"},
                          {"from", "heard[self]"},
                          {"entity", "Parent(self)"},
                          {"offered", field("announced[entity].has", property)}},
                         some);
  return remark("", flow.span) +
         defined(claim_names_[number] + "(self)",
                 bullets({"self \\in up \\cup DOMAIN Members", whole})) +
         '\n';
}

}  // namespace parley::properties
