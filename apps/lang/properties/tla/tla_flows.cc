// SPDX-License-Identifier: Apache-2.0
//
// How values travel between an entity and its members.
#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/tables.h"
#include "apps/lang/properties/tla/tla_module.h"

namespace parley::properties {
namespace {

bool is_by_peer(const Flow& flow) {
  return flow.kind == FlowKind::Peer || flow.kind == FlowKind::Peers;
}

/// Whether [mono] is about more than versions, of which none overtakes another here.
bool compares_values(const Flow& flow) {
  return (flow.mono == Mono::Up || flow.mono == Mono::Down) && !is_by_peer(flow);
}

}  // namespace

Term TlaModule::domain(const Type& type) {
  switch (type.kind) {
    case TypeKind::Unknown:
    case TypeKind::Bool:
      return "BOOLEAN";
    case TypeKind::Int:
      return "Numbers";
    case TypeKind::Address:
      return "Components";
    case TypeKind::IntSet:
      return "SUBSET Numbers";
    case TypeKind::AddressSet:
      return "SUBSET Components";
    case TypeKind::String:
      return "{\"a\", \"b\"}";
    case TypeKind::Pair:
      break;
  }
  return infix(domain(type.arguments[0]), "\\X", domain(type.arguments[1]));
}

Term TlaModule::empty_entries(const Property& property) {
  return property.indexes.empty() ? "Undefined" : "<<>>";
}

/// What those who gave something fold to; `giving` is not empty.
Term TlaModule::folded(const Flow& flow, const Term& giving,
                       const std::function<Term(const Term&)>& of) {
  const Type& type = protocol_.properties[flow.property].type;
  const bool asks_most = flow.quorum && is_by_member(flow) && flow.fold != Fold::First;
  if (!asks_most) return values_.fold(flow.fold, type, giving, of);
  // The best value that more than half of the full members support.
  const std::string one = values_.bound("one");
  const std::string best = values_.bound("best");
  const auto are_most = [](const Term& some) {
    return infix(infix("2", "*", call("Cardinality", {some})), ">", "Cardinality(counted)");
  };
  const auto most = [&](const Term& condition) {
    return are_most(filtered(one, giving, condition));
  };
  const Term values = image(of(one), {{one, giving}});
  const Term supported =
      flow.fold == Fold::And ? most(of(one))
      : flow.fold == Fold::Intersect
          ? filtered(best, prefixed("UNION ", values), most(infix(best, "\\in", of(one))))
          : values_.extreme(Fold::Max, type,
                            filtered(best, values, most(values_.at_most(type, best, of(one)))));
  return if_else(are_most(giving), supported, "Undefined");
}

/// The same for each entry; with [all] for those that everybody has.
Term TlaModule::folded_table(const Flow& flow, const Term& giving,
                             const std::function<Term(const Term&)>& of) {
  const std::string one = values_.bound("one");
  const std::string key = values_.bound("index");
  const std::string having = values_.bound("having");
  const Term tables = image(prefixed("DOMAIN ", of(one)), {{one, giving}});
  const Term keys = flow.all ? call(values_.uses("Common"), {tables}) : prefixed("UNION ", tables);
  const Term have = filtered(one, giving, infix(key, "\\in", prefixed("DOMAIN ", of(one))));
  return function(key, keys, let({{having, have}}, folded(flow, having, [&](const Term& member) {
                                   return applied(of(member), key);
                                 })));
}

std::string TlaModule::flow(std::uint32_t number) {
  values_.begin_operator();
  const Flow& flow = protocol_.flows[number];
  const Property& property = protocol_.properties[flow.property];
  const Term who = flow.strict ? Term{"who \\cap counted"} : Term{"who"};
  const std::string member = values_.bound("member");
  const std::string giving = values_.bound("giving");
  const auto said = [&](const Term& one) {
    return field(applied("said", one), fields_.properties[flow.property]);
  };
  const Term gave = filtered(member, who, infix(said(member), "#", empty_entries(property)));
  Term lacks = infix(giving, "=", set({}));
  if (flow.all) lacks = infix(lacks, "\\/", infix(giving, "#", Term{who.layout, Binds::Sets}));
  const Term all = is_by_peer(flow)           ? function(member, giving, said(member))
                   : property.indexes.empty() ? folded(flow, giving, said)
                                              : folded_table(flow, giving, said);
  Term value = let({{giving, gave}}, if_else(lacks, "Undefined", all));
  if (flow.all) value = if_else("counted \\subseteq who", value, "Undefined");
  if (flow.quorum) {
    value =
        if_else("2 * Cardinality(who \\cap counted) > Cardinality(counted)", value, "Undefined");
  }
  return remark("", flow.span) + defined(flow_names_[number] + "(self, who, counted)", value) +
         '\n';
}

std::string TlaModule::nothing() {
  NamedTerms fields;
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    const Property& property = protocol_.properties[flow.property];
    const Term none = is_by_peer(flow)                         ? Term{"<<>>"}
                      : flow.erase && property.indexes.empty() ? set({})
                                                               : empty_entries(property);
    fields.emplace_back(fields_.flows[i], none);
    if (!fields_.shared[i].empty()) fields.emplace_back(fields_.shared[i], none);
    if (!fields_.given[i].empty()) fields.emplace_back(fields_.given[i], none);
  }
  for (std::size_t i = 0; i < protocol_.delays.size(); ++i) {
    const Delay& delay = protocol_.delays[i];
    fields.emplace_back(fields_.delays[i], !delay.slots.empty() ? Term{"<<>>"}
                                           : is_set(delay.type) ? set({})
                                                                : Term{"Undefined"});
  }
  if (!fields_.ticks.empty()) fields.emplace_back(fields_.ticks, "0");
  return "\\* The flow values of an entity that has received nothing.\n" +
         defined("Nothing", record(fields)) + '\n';
}

/// Whether [mono] lets the flow bring that; entry by entry.
Term TlaModule::keeps(const Flow& flow, const Term& before, const Term& after) {
  const Property& property = protocol_.properties[flow.property];
  if (property.indexes.empty()) {
    const Term is_free =
        infix(infix(before, "=", "Undefined"), "\\/", infix(after, "=", "Undefined"));
    // TLC takes each side of a disjunction in an action for a step of its own.
    return if_else(is_free, "TRUE", values_.keeps(flow.mono, property.type, before, after));
  }
  const std::string key = values_.bound("index");
  const Term both = infix(prefixed("DOMAIN ", before), "\\cap", prefixed("DOMAIN ", after));
  return quantified(
      "\\A", {{key, both}},
      values_.keeps(flow.mono, property.type, applied(before, key), applied(after, key)));
}

std::string TlaModule::taken() {
  values_.begin_operator();
  NamedTerms changes;
  Terms kept;
  for (std::uint32_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    if (flow.erase) {
      // What has left the property is offered again when it comes back.
      const Term has = field("has[self]", fields_.properties[flow.property]);
      changes.emplace_back("!." + fields_.given[i], by_entry(flow, "\\cap", has));
    }
    if (flow.kind == FlowKind::Parent) continue;
    const std::string& name = is_shared(flow) ? fields_.shared[i] : fields_.flows[i];
    changes.emplace_back(
        "!." + name,
        call(values_.uses("OrElse"), {call(flow_names_[i], {"self", "who", "counted"}), "@"}));
    if (compares_values(flow)) {
      kept.push_back(keeps(flow, field("heard[self]", name), field("new", name)));
    }
  }
  const Term fold = changes.empty() ? Term{"heard[self]"} : except("heard[self]", changes);
  return "\\* An entity's flow values after `who` contributed to a round; `counted` are full "
         "members.\n" +
         defined("Taken(self, who, counted)", fold) +
         "\n\\* Whether no [mono] value would regress.\n" +
         defined("MayTake(self, new)", conjunction(kept)) + '\n';
}

std::string TlaModule::learnt() {
  values_.begin_operator();
  NamedTerms changes;
  for (std::uint32_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    if (flow.kind == FlowKind::Children || flow.erase) continue;
    Term next = is_shared(flow) ? field("above.heard", fields_.shared[i])
                                : field("above.has", fields_.properties[flow.property]);
    if (!is_shared(flow) && compares_values(flow))
      next = if_else(keeps(flow, "@", next), next, "@");
    changes.emplace_back("!." + fields_.flows[i], next);
  }
  const Term fold = changes.empty() ? Term{"heard[self]"} : except("heard[self]", changes);
  return "\\* A member's flow values after it learns its entity's latest announcement.\n" +
         defined("Learnt(self)", let({{"above", "announced[Parent(self)]"}}, fold)) + '\n';
}

std::string TlaModule::flows() {
  std::string text;
  for (std::uint32_t i = 0; i < protocol_.flows.size(); ++i) {
    if (protocol_.flows[i].kind != FlowKind::Parent) text += flow(i);
  }
  return text + taken() + learnt();
}

}  // namespace parley::properties
