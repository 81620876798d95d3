// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/search/topics.h"

#include <algorithm>
#include <map>
#include <set>

#include "apps/lang/mommie/walk.h"
#include "apps/lang/prover/search/phrases.h"
#include "apps/lang/prover/sequence_uses.h"
#include "apps/text/comma_separated.h"

namespace parley::mommie::prover {
namespace {

constexpr std::size_t constraint_lists_max = 48;
constexpr std::size_t topics_max = 400;
constexpr std::int64_t listed_keys_max = 16;

// The costs of conditions. A pattern gets cheaper with each constraint, which makes it stronger.
constexpr int plain_cost = 10;
constexpr int pattern_cost = 16;
constexpr int phrase_cost = 18;
constexpr int witness_cost = 24;

enum class ThingKind : std::uint8_t { Node, Statement, Part };

/// A node, or something that belongs to one.
struct Thing {
  ThingKind kind = ThingKind::Node;
  Name node{};
  std::string node_binder{};
  std::string binder{};  ///< Begins with a comma, unless it is empty.
  std::string guard{};
  std::vector<Name> own{};
  std::vector<Name> variables{};
};

/// How a pattern may name the issuers of a record.
struct Issuers {
  Phrase phrase;
  std::vector<std::uint32_t> any_fields{};
  bool is_quorum = false;
};

std::vector<Name> operator+(std::vector<Name> first, const std::vector<Name>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

/// A number of such a type is usually a name, which is seldom compared with a counter.
bool is_narrow(const Type& type) {
  return type.kind == TypeKind::Int && !type.is_endless();
}

class TopicWriter {
 public:
  TopicWriter(const Program& program, bool has_byzantine)
      : program_(program), has_byzantine_(has_byzantine), writers_(program.records.size()) {
    for (std::uint32_t role = 0; role < program.roles.size(); ++role) read_role(role);
    for (const Property& property : program.properties) {
      if (property.kind != PropertyKind::Invariant) continue;
      for_each_expression(property.parts[0], [&](const Expr& part) { read_claim(part); });
    }
    for (const Constant& constant : program.constants)
      constants_.push_back({constant.name, constant.type});
  }

  std::vector<Topic> run() {
    const std::vector<Thing> firsts = things("n", "x");
    const std::vector<Thing> others = things("m", "y");
    const std::vector<Thing> neighbours = things("n", "y");
    for (const Thing& thing : firsts) add_single(thing);
    for (std::size_t i = 0; i < firsts.size(); ++i) {
      for (std::size_t j = i; j < firsts.size() && topics_.size() < topics_max; ++j) {
        if (firsts[i].node.role == firsts[j].node.role && firsts[i].kind != ThingKind::Node)
          add_pair(firsts[i], neighbours[j], true);
        add_pair(firsts[i], others[j], false);
      }
    }
    for (const Thing& thing : firsts) {
      for (const Thing& more : extensions_of(thing)) {
        if (topics_.size() >= topics_max) break;
        add_extended(more);
        for (const Thing& other : others) add_pair(more, other, false);
      }
    }
    return std::move(topics_);
  }

 private:
  std::optional<std::string> constant_text(const Expr& expression) const {
    std::optional<Phrase> phrase = phrase_of(program_, expression);
    return phrase && phrase->gaps.empty() ? std::optional{phrase->text} : std::nullopt;
  }

  void add_issuers(std::uint32_t record, Issuers issuers) {
    std::vector<Issuers>& known = issuers_[record];
    const auto is_same = [&](const Issuers& one) {
      return one.phrase.text == issuers.phrase.text && one.any_fields == issuers.any_fields;
    };
    if (std::ranges::none_of(known, is_same)) known.push_back(std::move(issuers));
  }

  void read_role(std::uint32_t number) {
    const Role& role = program_.roles[number];
    const std::string& members = members_.emplace_back(constant_text(role.members).value_or(""));
    for (const Transition& transition : role.transitions) {
      for_each_statement(transition.body, [&](const Statement& statement) {
        if (statement.kind != StatementKind::Publish || members.empty()) return;
        writers_[statement.index].insert(number);
        add_issuers(statement.index, {{correct(members) + " >= 1"}});
      });
      for_each_expression(transition, [&](const Expr& part) {
        counts_ |= (part.op == Op::Plus || part.op == Op::Minus) &&
                   part.operands[1].op == Op::Literal && part.operands[1].value.number() == 1;
      });
    }
    for_each_pattern(role, [&](const Pattern& pattern) {
      std::optional<Phrase> phrase = phrase_of(program_, pattern.issuers);
      if (!phrase || pattern.form == IssuerForm::Weight) return;
      if (pattern.form == IssuerForm::AnyOf) phrase->text += " >= 1";
      if (pattern.merges()) {
        const std::optional<Phrase> count = phrase_of(program_, pattern.count);
        if (!count || !count->gaps.empty()) return;
        phrase->text += " >= " + count->text;
      }
      add_issuers(pattern.record, {*std::move(phrase), pattern.any_fields, pattern.merges()});
    });
  }

  /// No lemma can range over all values of an event, so it takes those that the invariants name.
  void read_claim(const Expr& part) {
    for (const Binding& binding : part.binders) {
      const Expr& set = binding.value[0];
      if (const auto text = constant_text(set); text && set.type.kind == TypeKind::Set)
        domains_.push_back({*text, set.type.arguments[0]});
    }
    if (part.op != Op::Happened) return;
    events_.emplace(part.is_output, part.role, part.index);
    for (std::size_t i = 1; i < part.operands.size(); ++i) {
      if (const auto text = constant_text(part.operands[i]))
        literals_.push_back({*text, part.operands[i].type});
    }
  }

  std::string domain_of(const Type& type) const {
    if (type.kind == TypeKind::Bool) return "{FALSE, TRUE}";
    std::set<std::string> sets;
    std::set<std::string> values;
    for (const Name& domain : domains_) {
      if (domain.type == type) sets.insert(domain.text);
    }
    for (const Name& literal : literals_) {
      if (literal.type == type) values.insert(literal.text);
    }
    if (!values.empty()) sets.insert('{' + comma_separated({values.begin(), values.end()}) + '}');
    std::string text;
    for (const std::string& set : sets) text.append(text.empty() ? "" : " UNION ").append(set);
    return text;
  }

  std::string correct(const std::string& members) const {
    return has_byzantine_ ? members + " MINUS FAULTY" : members;
  }

  /// The value, and the fields of a record.
  std::vector<Name> parts_of(const std::string& text, const Type& type) const {
    std::vector<Name> names{{text, type}};
    if (type.kind == TypeKind::Seq && has_elements_)
      names.push_back({"LEN(" + text + ')', {.kind = TypeKind::Int}});
    if (type.kind != TypeKind::Record) return names;
    for (const Slot& field : program_.records[type.index].fields)
      names = std::move(names) + parts_of(text + '.' + field.name, field.type);
    return names;
  }

  std::vector<Name> variables_at(std::uint32_t number, const std::string& who) const {
    const Role& role = program_.roles[number];
    const std::string prefix = role.name + '[' + who + "].";
    std::vector<Name> names;
    for (const Variable& variable : role.variables)
      names = std::move(names) + parts_of(prefix + variable.name, variable.type);
    return names;
  }

  static Thing extended(Thing thing, const std::string& guard, const std::vector<Name>& more) {
    thing.guard.append(thing.guard.empty() ? "" : " AND ").append(guard);
    thing.own = std::move(thing.own) + more;
    return thing;
  }

  void add_lookups(const Thing& thing, const std::vector<Name>& keys, const std::vector<Name>& maps,
                   std::vector<Thing>& result) const {
    for (const Name& map : maps) {
      if (map.type.kind != TypeKind::Map) continue;
      const Type& wanted = map.type.arguments[0];
      for (const Name& key : keys) {
        const std::string entry = map.text + '[' + key.text + ']';
        if (key.type != wanted || is_narrow(key.type) != is_narrow(wanted) ||
            std::ranges::contains(thing.own, entry, &Name::text))
          continue;
        result.push_back(extended(thing, key.text + " IN KEYS(" + map.text + ')',
                                  parts_of(entry, map.type.arguments[1])));
      }
    }
  }

  /// The thing together with what it points to: the variables of a node that it names, such as the
  /// receiver of a statement, and the entries of maps for which it has a key.
  std::vector<Thing> extensions_of(const Thing& thing) const {
    std::vector<Thing> result;
    add_lookups(thing, thing.own, thing.variables, result);
    for (const Name& name : thing.own) {
      if (name.type.kind != TypeKind::Principal) continue;
      for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
        const std::vector<Name> variables = variables_at(role, name.text);
        if (variables.empty() || members_[role].empty()) continue;
        const Thing named = extended(thing, name.text + " IN " + members_[role], variables);
        result.push_back(named);
        add_lookups(named, thing.own, variables, result);
      }
    }
    return result;
  }

  std::vector<Thing> things(const std::string& wanted_node, const std::string& wanted_item) const {
    const std::string who = unused_name(program_, wanted_node);
    const std::string item = unused_name(program_, wanted_item);
    std::vector<Thing> result;
    for (std::uint32_t number = 0; number < program_.roles.size(); ++number) {
      if (members_[number].empty()) continue;
      const Thing node{.node = {who, {.kind = TypeKind::Principal}, number},
                       .node_binder = who + " IN " + members_[number],
                       .variables = variables_at(number, who)};
      result.push_back(node);
      for (const Name& variable : node.variables) add_contents(node, variable, item, result);
      for (const auto& [is_output, owner, port] : events_) {
        if (owner == number) add_event(node, is_output, port, item, result);
      }
      for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
        if (!writers_[record].contains(number)) continue;
        Thing& statement = result.emplace_back(node);
        statement.kind = ThingKind::Statement;
        statement.node_binder = correct(node.node_binder);
        statement.binder = ", " + item;
        statement.binder.append(" IN PUBLISHED SET OF [").append(who).append("] ");
        statement.binder.append(program_.records[record].name);
        statement.own = parts_of(item, {.kind = TypeKind::Record, .index = record});
      }
    }
    return result;
  }

  void add_contents(Thing part, const Name& whole, const std::string& item,
                    std::vector<Thing>& result) const {
    const std::vector<Type>& arguments = whole.type.arguments;
    const std::string entry = whole.text + '[' + item + ']';
    part.kind = ThingKind::Part;
    if (whole.type.kind == TypeKind::Option) {
      part.guard = whole.text + " != NONE";
      part.own = parts_of("GET(" + whole.text + ')', arguments[0]);
    } else if (whole.type.kind == TypeKind::Set) {
      part.binder = ", " + item + " IN " + whole.text;
      part.own = parts_of(item, arguments[0]);
    } else if (whole.type.kind == TypeKind::Map) {
      const Type& key = arguments[0];
      // Such a map often has every key, and a lookup relies on that.
      if (key.is_natural() && key.high - key.low < listed_keys_max) {
        Thing& possible = result.emplace_back(part);
        possible.binder =
            ", " + item + " IN " + std::to_string(key.low) + " .. " + std::to_string(key.high);
        possible.own = {{item, key}};
      }
      part.binder = ", " + item + " IN KEYS(" + whole.text + ')';
      part.own = parts_of(item, arguments[0]) + parts_of(entry, arguments[1]);
    } else if (whole.type.kind == TypeKind::Seq && has_elements_) {
      part.binder = ", " + item + " IN 0 .. LEN(" + whole.text + ") - 1";
      part.own = parts_of(item, {.kind = TypeKind::Int}) + parts_of(entry, arguments[0]);
    } else {
      return;
    }
    result.push_back(std::move(part));
  }

  const Signature& signature_of(bool is_output, std::uint32_t role, std::uint32_t port) const {
    return (is_output ? program_.roles[role].outputs : program_.roles[role].inputs)[port];
  }

  static std::string event_text(bool is_output, const Signature& event,
                                const std::vector<std::string>& arguments, const std::string& who) {
    return (is_output ? "OUTPUT " : "INPUT ") + event.name +
           (arguments.empty() ? "" : '(' + comma_separated(arguments) + ')') + " AT " + who;
  }

  void add_event(Thing part, bool is_output, std::uint32_t port, const std::string& item,
                 std::vector<Thing>& result) const {
    const Signature& event = signature_of(is_output, part.node.role, port);
    std::vector<std::string> arguments;
    for (const Slot& parameter : event.parameters) {
      const std::string domain = domain_of(parameter.type);
      if (domain.empty()) return;
      const std::string& name = arguments.emplace_back(
          arguments.empty() ? item
                            : unused_name(program_, item + std::to_string(arguments.size())));
      part.binder.append(", ").append(name).append(" IN ").append(domain);
      part.own = std::move(part.own) + parts_of(name, parameter.type);
    }
    if (arguments.empty()) return;
    part.kind = ThingKind::Part;
    part.guard = event_text(is_output, event, arguments, part.node.text);
    result.push_back(std::move(part));
  }

  void add(Condition condition) {
    std::vector<Condition>& conditions = topics_.back().conditions;
    const auto is_same = [&](const Condition& one) {
      return one.text == condition.text || one.opposite == condition.text;
    };
    if (conditions.size() < conditions_max && std::ranges::none_of(conditions, is_same))
      conditions.push_back(std::move(condition));
  }

  void relate(const std::string& left, const char* sign, const char* opposite,
              const std::string& right, bool is_remote = false) {
    // `a < b` is stronger than `a != b`, and `a == b` is stronger than `a <= b`.
    const bool is_equality = std::string_view{sign} == " == ";
    add({left + sign + right, left + opposite + right, plain_cost,
         plain_cost + (is_equality ? 2 : 1), is_remote});
  }

  void describe(const Name& name) {
    const std::string& text = name.text;
    const TypeKind kind = name.type.kind;
    if (kind == TypeKind::Bool) add({text, "NOT " + text, plain_cost, plain_cost});
    if (kind == TypeKind::Int) relate(text, " > ", " <= ", "0");
    if (kind == TypeKind::Option) relate(text, " != ", " == ", "NONE");
    if (kind == TypeKind::Set) add({text + " != {}", text + " == {}", plain_cost + 3, plain_cost});
    if (kind == TypeKind::Enum) {
      for (const std::string& member : program_.enumerations[name.type.index].members)
        relate(text, " == ", " != ", member);
    }
    if (kind == TypeKind::Principal && has_byzantine_) relate(text, " IN ", " NOT IN ", "FAULTY");
    for (const Name& constant : constants_) {
      // The roles of a TEST seldom overlap, but those of a proof may.
      if (name.role == nowhere || constant.type == name.type) compare(name, constant);
    }
  }

  void compare(const Name& first, const Name& second) {
    const bool is_remote = is_narrow(first.type) != is_narrow(second.type);
    if (first.type == second.type && first.type.kind != TypeKind::Bool)
      relate(first.text, " == ", " != ", second.text, is_remote);
    for (const auto& [one, other] : {std::tie(first, second), std::tie(second, first)}) {
      const TypeKind kind = other.type.kind;
      if (one.type == other.type && kind == TypeKind::Int)
        relate(one.text, " < ", " >= ", other.text, is_remote);
      if (other.type.arguments.empty() || other.type.arguments[0] != one.type) continue;
      if (kind == TypeKind::Set) relate(one.text, " IN ", " NOT IN ", other.text);
      if (kind == TypeKind::Map) relate(one.text, " IN ", " NOT IN ", "KEYS(" + other.text + ')');
      if (kind == TypeKind::Option) relate(other.text, " == ", " != ", "SOME(" + one.text + ')');
    }
  }

  void add_comparisons(const std::vector<Name>& names) {
    for (std::size_t i = 0; i < names.size(); ++i) {
      describe(names[i]);
      for (std::size_t j = 0; j < i; ++j) compare(names[j], names[i]);
    }
  }

  void add_phrases(const std::vector<Name>& names) {
    for (const Phrase& phrase : phrases_) {
      for (const std::string& text : phrase.filled(names))
        add({text, "NOT (" + text + ')', phrase_cost, phrase_cost, true});
    }
  }

  /// The values that a pattern or an event may ask for in one position.
  std::vector<std::string> values_of(const Type& type, const std::vector<Name>& names) const {
    std::vector<std::string> values;
    if (type.kind == TypeKind::Bool) values = {"TRUE", "FALSE"};
    if (type.kind == TypeKind::Enum) values = program_.enumerations[type.index].members;
    for (const Name& name : names) {
      if (name.type == type) values.push_back(name.text);
    }
    return values;
  }

  /// The lists of constraints on the fields from `first` on. No name occurs twice in a list.
  void list_constraints(const Record& record, std::size_t first, const std::vector<Name>& names,
                        std::vector<std::string> chosen,
                        std::vector<std::vector<std::string>>& lists) const {
    if (lists.size() == constraint_lists_max) return;
    if (first == record.fields.size()) return lists.push_back(std::move(chosen));
    const Slot& field = record.fields[first];
    chosen.emplace_back();
    list_constraints(record, first + 1, names, chosen, lists);
    for (const std::string& value : values_of(field.type, names)) {
      std::vector<Name> rest = names;
      std::erase_if(rest, [&](const Name& name) { return name.text == value; });
      chosen.back() = field.name + " == " + value;
      list_constraints(record, first + 1, rest, chosen, lists);
      if (field.type.kind != TypeKind::Int || !counts_ || first > 0) continue;
      chosen.back() = field.name + " + 1 == " + value;
      list_constraints(record, first + 1, rest, chosen, lists);
    }
  }

  void add_pattern(const Record& record, const std::string& who, const Issuers& issuers,
                   const std::vector<std::string>& constraints) {
    std::string inside;
    int strength = issuers.is_quorum ? 2 : who.ends_with(" >= 1") ? 0 : 1;
    for (std::uint32_t i = 0; i < constraints.size(); ++i) {
      if (!constraints[i].empty()) {
        inside.append(constraints[i]).append("; ");
        strength += 2;
      } else if (std::ranges::contains(issuers.any_fields, i)) {
        inside.append(record.fields[i].name).append(" == ANY; ");
      }
    }
    const bool counts = inside.contains('+');
    // A guess about the statement itself says better that none has the value of a variable.
    const std::string text =
        "PUBLISHED [" + who + "] " + record.name + (inside.empty() ? "" : " {{ " + inside + "}}");
    add({text, "NOT " + text, pattern_cost - strength, pattern_cost + strength, counts,
         counts || issuers.is_quorum || inside.contains("].")});
  }

  /// What must have been published: the statements that the program's transitions wait for.
  void add_patterns(const Thing& thing, const std::vector<Name>& names) {
    for (const auto& [number, forms] : issuers_) {
      const Record& record = program_.records[number];
      std::vector<std::vector<std::string>> lists;
      list_constraints(record, 0, names, {}, lists);
      const auto add_all = [&](const std::string& who, const Issuers& issuers) {
        for (const std::vector<std::string>& list : lists) add_pattern(record, who, issuers, list);
      };
      for (const Name& name : names + constants_) {
        if (name.type.kind == TypeKind::Principal &&
            (name.role == nowhere || writers_[number].contains(thing.node.role)))
          add_all(name.text, {});
      }
      for (const Issuers& issuers : forms) {
        for (const std::string& who : issuers.phrase.filled(names)) add_all(who, issuers);
      }
    }
  }

  /// That some node has a value in a variable, or has seen an event.
  void add_witnesses(const Thing& thing, const std::vector<Name>& names) {
    for (const Thing& other : things("m", "y")) {
      if (other.kind != ThingKind::Node) continue;
      const auto add_witness = [&](const std::string& claim) {
        const std::string text = "(EXISTS " + other.node_binder + " : " + claim + ')';
        add({text, "NOT " + text, witness_cost, 2 * witness_cost, true});
      };
      for (const Name& variable : other.variables) {
        if (variable.type.kind != TypeKind::Bytes) continue;
        for (const std::string& value : values_of(variable.type, names))
          add_witness(variable.text + " == " + value);
      }
      for (const auto& [is_output, role, port] : events_) {
        const Signature& event = signature_of(is_output, role, port);
        if (role != other.node.role) continue;
        std::vector<std::vector<std::string>> lists(1);
        if (event.parameters.size() == 1) {
          for (const std::string& value : values_of(event.parameters[0].type, names))
            lists.push_back({value});
        }
        for (const std::vector<std::string>& arguments : lists) {
          add_witness(event_text(is_output, event, arguments, other.node.text));
          const std::string own = event_text(is_output, event, arguments, thing.node.text);
          if (role == thing.node.role) add({own, "NOT " + own, pattern_cost, pattern_cost});
        }
      }
    }
  }

  void add_single(const Thing& thing) {
    topics_.push_back({thing.node_binder + thing.binder, thing.guard});
    const std::vector<Name> fixed = thing.own + std::vector{thing.node};
    const std::vector<Name> names = fixed + thing.variables;
    add_comparisons(names);
    add_phrases(names);
    // A statement stays, so it seldom depends on the present value of a variable.
    const std::vector<Name>& lasting = thing.kind == ThingKind::Statement ? fixed : names;
    add_witnesses(thing, lasting);
    add_patterns(thing, lasting);
  }

  void add_extended(const Thing& thing) {
    topics_.push_back(
        {.binders = thing.node_binder + thing.binder, .guard = thing.guard, .is_pair = true});
    const std::vector<Name> names = thing.own + std::vector{thing.node} + thing.variables;
    add_comparisons(names);
    add_phrases(names);
  }

  void add_pair(const Thing& first, const Thing& second, bool is_one_node) {
    if (is_one_node && first.guard == second.guard && first.binder.empty() && second.binder.empty())
      return;
    const bool has_guards = !first.guard.empty() && !second.guard.empty();
    topics_.push_back(
        {.binders =
             (second.kind == ThingKind::Statement && is_one_node ? second : first).node_binder +
             first.binder + (is_one_node ? "" : ", " + second.node_binder) + second.binder,
         .guard = first.guard + (has_guards ? " AND " : "") + second.guard,
         .is_pair = true});
    const auto names_of = [&](const Thing& thing) {
      return thing.kind == ThingKind::Statement || is_one_node ? thing.own
                                                               : thing.own + thing.variables;
    };
    std::vector<Name> names = names_of(first) + names_of(second);
    names.push_back(first.node);
    if (!is_one_node) names.push_back(second.node);
    add_comparisons(names);
    add_phrases(names);
  }

  const Program& program_;
  bool has_byzantine_;
  bool has_elements_ = needs_elements(program_);
  bool counts_ = false;  ///< The program adds or subtracts 1 somewhere.
  std::vector<Phrase> phrases_ = conditions_of(program_);
  std::vector<std::string> members_;                       ///< By role. Empty if it has no text.
  std::vector<std::set<std::uint32_t>> writers_;           ///< The roles, by record.
  std::map<std::uint32_t, std::vector<Issuers>> issuers_;  ///< By record.
  std::set<std::tuple<bool, std::uint32_t, std::uint32_t>> events_;  ///< Output?, role and port.
  std::vector<Name> constants_;
  std::vector<Name> domains_;  ///< Sets, each with the type of its members.
  std::vector<Name> literals_;
  std::vector<Topic> topics_;
};

}  // namespace

std::vector<Topic> topics_of(const Program& program, bool has_byzantine) {
  return TopicWriter{program, has_byzantine}.run();
}

std::string unused_name(const Program& program, std::string wanted) {
  std::set<std::string> names;
  const auto add = [&](const auto& table) {
    for (const auto& entry : table) names.insert(entry.name);
  };
  add(program.constants);
  add(program.definitions);
  add(program.roles);
  add(program.records);
  add(program.enumerations);
  add(program.properties);
  add(program.audits);
  add(program.tests);
  for (const Record& record : program.records) add(record.fields);
  for (const Enumeration& one : program.enumerations)
    names.insert(one.members.begin(), one.members.end());
  while (names.contains(wanted)) wanted += '_';
  return wanted;
}

}  // namespace parley::mommie::prover
