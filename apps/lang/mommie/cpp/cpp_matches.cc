// SPDX-License-Identifier: Apache-2.0
//
// What a role answers its engine about patterns and bindings: the plan, printed.
#include <algorithm>
#include <map>

#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/cpp/cpp_role.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// `switch (subject) { case ...: }`, without those that have nothing to do. Equal ones are one.
class Cases {
 public:
  explicit Cases(std::string subject) : subject_(std::move(subject)) {}

  void add(std::size_t number, CppText body) {
    const auto same = std::find_if(cases_.begin(), cases_.end(),
                                   [&](const Case& one) { return one.body == body; });
    if (same == cases_.end()) {
      cases_.push_back({{number}, std::move(body)});
    } else {
      same->numbers.push_back(number);
    }
  }
  bool empty() const { return cases_.empty(); }
  /// `otherwise`: what the default does.
  CppText text(const std::string& otherwise) const {
    CppText text;
    text.open("switch (" + subject_ + ')');
    for (const Case& one : cases_) {
      for (std::size_t i = 0; i + 1 < one.numbers.size(); ++i) text.line(label(one.numbers[i]));
      const std::string last = label(one.numbers.back());
      if (const std::string* line = one.body.only_line()) {
        text.line(last + ' ' + *line);
        continue;
      }
      text.open(last);
      text.append(one.body);
      text.close();
    }
    text.line("default: " + otherwise);
    text.close();
    return text;
  }

 private:
  struct Case {
    std::vector<std::size_t> numbers;
    CppText body;
  };
  static std::string label(std::size_t number) { return "case " + std::to_string(number) + ':'; }

  std::string subject_;
  std::vector<Case> cases_;
};

CppText one_line(std::string line) {
  CppText text;
  text.line(std::move(line));
  return text;
}

Expr condition(Op op, Expr left, Expr right) {
  Expr result{.op = op, .type = {.kind = TypeKind::Bool}};
  result.operands = {std::move(left), std::move(right)};
  return result;
}

/// That an issuer is one of those whom the pattern wants.
Expr wanted_issuer(const Pattern& pattern) {
  Expr issuer{
      .op = Op::Local, .type = {.kind = TypeKind::Principal}, .index = pattern.issuers_slot};
  return condition(pattern.form == IssuerForm::Principal ? Op::Equal : Op::In, std::move(issuer),
                   pattern.issuers);
}

/// Of the functions of core/api/role.h.
struct Parameter {
  const char* type;
  const char* name;
  operator CppParameter() const { return {type, name}; }  // NOLINT: it is one.
};
namespace parameter {
constexpr Parameter which{"std::uint16_t", "which"};
constexpr Parameter issuer{"PrincipalId", "issuer"};
constexpr Parameter said{"const Record&", "said"};
constexpr Parameter match{"Binding", "match"};
constexpr Parameter out{"Bytes&", "out"};
}  // namespace parameter

}  // namespace

CppText CppRole::unpacked(const Pattern& pattern, const CppExpressions& in, const std::string& from,
                          const CppText& body) const {
  CppText text;
  const std::string& record = in.slot(pattern.record_slot);
  const std::string& issuers = in.slot(pattern.issuers_slot);
  const std::string type = names_.records[pattern.record];
  // What an author wrote may mention a name in a comment alone.
  const std::string begin = body.has_verbatim() ? "[[maybe_unused]] const " : "const ";
  if (body.mentions(record)) {
    text.line(begin + type + "& " + record + " = as<" + type + ">(" + from + ");");
  }
  if (body.mentions(issuers)) {
    text.line(begin + (pattern.merges()
                           ? "Set<PrincipalId> " + issuers + " = " + from + ".issuers;"
                           : "PrincipalId " + issuers + " = only(" + from + ".issuers);"));
  }
  text.append(body);
  return text;
}

CppText CppRole::unpacked(std::uint16_t transition, const CppExpressions& in, const CppText& body,
                          const std::string& from, const Pattern* but) const {
  const TransitionPlan& planned = plan_.transitions[transition];
  const Transition& source = *planned.transition;
  CppText text = body;
  for (std::size_t i = source.clauses.size(); i > 0; --i) {
    const Pattern& clause = source.clauses[i - 1];
    if (&clause == but) continue;
    const std::size_t place = i - 1 + (planned.has_event ? 1 : 0);
    text = unpacked(clause, in, from + '[' + std::to_string(place) + ']', text);
  }
  CppText whole;
  for (std::size_t i = 0; i < source.parameters.size(); ++i) {
    const std::uint32_t slot = source.parameters[i];
    if (!text.mentions(in.slot(slot))) continue;
    const bool is_key = source.trigger == TriggerForm::Timeout;
    whole.line(in.declared(slot, text.has_verbatim() ? "" : in.slot(slot)) + " = as<" +
               (is_key ? in.types().name(in.type_of(slot)) : own_.input_types[source.event]) +
               ">(" + from + "[0])" + (is_key ? "" : '.' + own_.input_fields[source.event][i]) +
               ';');
  }
  whole.append(text);
  return whole;
}

void CppRole::write_admits() {
  Cases cases{"which"};
  for (std::size_t i = 0; i < plan_.patterns.size(); ++i) {
    const PatternPlan& planned = plan_.patterns[i];
    const Pattern& pattern = *planned.pattern;
    std::vector<Expr> conjuncts = planned.admits;
    if (planned.fixed_issuers) conjuncts.insert(conjuncts.begin(), wanted_issuer(pattern));
    if (conjuncts.empty()) continue;
    const CppExpressions in = expressions(*planned.frame).with(pattern.issuers_slot, "issuer");
    const CppText holds = one_line("return " + in.conjunction(conjuncts) + ';');
    cases.add(i, unpacked(pattern, in.with(pattern.issuers_slot, {}), "said", holds));
  }
  if (cases.empty()) return;
  out_.function("bool admits", {parameter::which, parameter::issuer, parameter::said},
                " const override", cases.text("return true;"));
}

std::string CppRole::enough(const Pattern& pattern, const CppExpressions& in,
                            const std::string& issuers) const {
  const std::string count = in.primary(pattern.count);
  if (pattern.form == IssuerForm::Quorum) return "size_of(" + issuers + ") >= " + count;
  return "weight_of(" + names_.constants[pattern.weights] + ", " + issuers + ") > " + count;
}

void CppRole::write_enough() {
  Cases cases{"which"};
  for (std::size_t i = 0; i < plan_.patterns.size(); ++i) {
    const PatternPlan& planned = plan_.patterns[i];
    if (!planned.merges || !planned.fixed_issuers) continue;
    const CppExpressions in = expressions(*planned.frame);
    cases.add(i, one_line("return " + enough(*planned.pattern, in, "issuers") + ';'));
  }
  if (cases.empty()) return;
  out_.function("bool enough", {parameter::which, {"const PrincipalSet&", "issuers"}},
                " const override", cases.text("return !issuers.empty();"));
}

/// Functions that leave the ANY fields of a record out.
void CppRole::write_agreements() {
  const CppTypes types{program_, names_};
  for_each_pattern(role_, [&](const Pattern& pattern) {
    const auto name = own_.agreements.find(pattern.number);
    if (name == own_.agreements.end()) return;
    CppText body;
    for (const std::uint32_t field : pattern.any_fields) {
      const std::string least = types.least(program_.records[pattern.record].fields[field].type);
      body.line("record." + names_.fields[pattern.record][field] + " = " +
                (least.empty() ? "{}" : least) + ';');
    }
    body.line("return record;");
    const std::string& type = names_.records[pattern.record];
    out_.line("/// What a quorum must agree on, " + line_of(program_, pattern.span) +
              ": all but the ANY fields.");
    out_.function("static " + type + ' ' + name->second, {{type, "record"}}, "", body);
  });
}

void CppRole::write_group_keys() {
  Cases cases{"which"};
  for (std::size_t i = 0; i < plan_.patterns.size(); ++i) {
    if (!plan_.patterns[i].groups) continue;
    const Pattern& pattern = *plan_.patterns[i].pattern;
    cases.add(i, one_line("return write_key(out, " + own_.agreements.at(pattern.number) + "(as<" +
                          names_.records[pattern.record] + ">(said)));"));
  }
  if (cases.empty()) return;
  out_.function("void group_key", {parameter::which, parameter::said, parameter::out},
                " const override", cases.text("return;"));
}

void CppRole::write_index_keys() {
  Cases cases{"which"};
  for (std::size_t i = 0; i < plan_.indexes.size(); ++i) {
    const IndexPlan& index = plan_.indexes[i];
    if (index.key.empty()) continue;
    const PatternPlan& planned = plan_.patterns[index.pattern];
    const Pattern& pattern = *planned.pattern;
    const CppExpressions in = expressions(*planned.frame).with(pattern.issuers_slot, "issuer");
    const CppText key = one_line("return write_key(out, " + in.list(index.key) + ");");
    cases.add(i, unpacked(pattern, in.with(pattern.issuers_slot, {}), "said", key));
  }
  if (cases.empty()) return;
  out_.function("void index_key",
                {parameter::which, parameter::issuer, parameter::said, parameter::out},
                " const override", cases.text("return;"));
}

void CppRole::write_binding_keys() {
  Cases probes{"which"};
  Cases waiting{"which"};
  Cases current{"which"};
  for (std::uint16_t i = 0; i < plan_.transitions.size(); ++i) {
    const TransitionPlan& planned = plan_.transitions[i];
    const CppExpressions in = expressions(planned.transition->frame);
    const auto key = [&](const KeyPlan& plan) {
      return unpacked(i, in, one_line("return write_key(out, " + in.list(plan) + ");"));
    };
    CppText ways;
    for (std::size_t begin = 0; begin < planned.joins.size(); ++begin) {
      for (std::size_t step = 0; step < planned.joins[begin].size(); ++step) {
        const KeyPlan& sought = planned.joins[begin][step].lookup.sought;
        if (sought.empty()) continue;
        ways.open("if (begun_by == " + std::to_string(begin) +
                  " && step == " + std::to_string(step) + ')');
        ways.append(key(sought));
        ways.close();
      }
    }
    if (!ways.empty()) {
      ways.line("return;");
      probes.add(i, ways);
    }
    if (!planned.waiting.empty()) {
      waiting.add(i, key(planned.waiting));
      current.add(i, key(planned.current));
    }
  }
  const CppParameter begun_by{"std::uint16_t", "begun_by"};
  const CppParameter step{"std::uint16_t", "step"};
  if (!probes.empty()) {
    out_.function("void probe_key",
                  {parameter::which, begun_by, step, parameter::match, parameter::out},
                  " const override", probes.text("return;"));
  }
  if (waiting.empty()) return;
  out_.function("void waiting_key", {parameter::which, parameter::match, parameter::out},
                " const override", waiting.text("return;"));
  out_.function("void current_key", {parameter::which, parameter::out}, " const override",
                current.text("return;"));
}

/// Constraints that neither Role::admits nor the key of its index has looked at.
std::vector<Expr> CppRole::unsought(const Pattern& pattern) const {
  std::vector<Expr> rest;
  const PatternPlan& planned = plan_.patterns[plan_.number_of(pattern)];
  if (!planned.fixed_issuers && pattern.form == IssuerForm::AnyOf) {
    rest.push_back(wanted_issuer(pattern));
  }
  for (const Expr& constraint : pattern.constraints) {
    if (is_own(uses_of_(constraint), pattern) || own_operand(constraint, pattern, uses_of_))
      continue;
    rest.push_back(constraint);
  }
  return rest;
}

/// Every way in which the pattern holds now, as a list of matches.
std::string CppRole::matches(const Pattern& pattern, const CppExpressions& in) const {
  const std::uint16_t number = plan_.number_of(pattern);
  const PatternPlan& planned = plan_.patterns[number];
  const Lookup& lookup = *plan_.lookups[number];
  std::string found =
      "look_up(" + std::to_string(lookup.index) + ", sought(" + in.list(lookup.sought) + "))";
  const bool counts = pattern.merges() && !planned.fixed_issuers;
  if (counts) found = "among(" + in.print(pattern.issuers) + ", " + found + ')';
  const std::vector<Expr> rest = unsought(pattern);
  if (!rest.empty()) {
    const CppText holds = one_line("return " + in.conjunction(rest) + ';');
    const std::string one = unused_name("one", holds.joined());
    found = "holding(" + found + ", [&](const Match& " + one + ") { " +
            unpacked(pattern, in, one, holds).joined() + "})";
  }
  if (!pattern.merges()) return found;
  const auto is_enough = [&](const std::string& issuers) {
    return counts ? enough(pattern, in, issuers)
                  : "enough(" + std::to_string(number) + ", " + issuers + ')';
  };
  if (pattern.any_fields.empty()) {
    const std::string one = unused_name("one", is_enough(""));
    return "holding(" + found + ", [&](const Match& " + one + ") { return " +
           is_enough(one + ".issuers") + "; })";
  }
  const std::string& type = names_.records[pattern.record];
  const std::string issuers = unused_name("issuers", is_enough(""));
  return "quorums<" + type + ">(" + found + ", " + own_.agreements.at(pattern.number) +
         ", [&](const PrincipalSet& " + issuers + ") { return " + is_enough(issuers) + "; })";
}

std::string CppRole::known(const Expr& expression, const CppExpressions& in) const {
  const Pattern& pattern = expression.patterns.front();
  const std::string found = matches(pattern, in);
  if (expression.op == Op::Known) return '!' + found + ".empty()";
  return "records<" + names_.records[pattern.record] + ">(" + found + ')';
}

std::set<std::uint32_t> CppRole::slots_of(const KeyPlan& key) const {
  Uses uses;
  for (const Expr& part : key) uses |= uses_of_(part);
  return std::move(uses.slots);
}

void CppRole::write_until() {
  for (const Transition& transition : role_.transitions) {
    for_each_statement(transition.body, [&](const Statement& statement) {
      if (statement.kind != StatementKind::Publish || statement.patterns.empty()) return;
      const Pattern& until = statement.patterns.front();
      const CppExpressions in = expressions(transition.frame);
      const Lookup& lookup = *plan_.lookups[plan_.number_of(until)];
      std::vector<CppParameter> parameters;
      for (const std::uint32_t slot : slots_of(lookup.sought)) {
        parameters.push_back({in.types().parameter(transition.frame[slot].type), in.slot(slot)});
      }
      out_.line("/// UNTIL, " + line_of(program_, until.span) + '.');
      out_.function("Until " + own_.untils.at(until.number), parameters, " const",
                    one_line("return {" + std::to_string(lookup.index) + ", sought(" +
                             in.list(lookup.sought) + ")};"));
    });
  }
}

/// Quorums that depend on more than their own records have those members whom all else now
/// allows.
void CppRole::write_quorums(std::uint16_t number) {
  const TransitionPlan& planned = plan_.transitions[number];
  const CppExpressions in = expressions(planned.transition->frame);
  CppText body;
  // Fields that are not ANY are those of the match.
  const auto agreement = [&](const Pattern& clause) {
    const auto name = own_.agreements.find(clause.number);
    return name == own_.agreements.end() ? std::string{"std::identity{}"} : name->second;
  };
  for (const std::uint16_t place : planned.quorums) {
    const Pattern& clause = planned.transition->clauses[place - (planned.has_event ? 1u : 0u)];
    const std::string& type = names_.records[clause.record];
    const std::string quorum = "match[" + std::to_string(place) + ']';
    const CppText count =
        one_line("if (!recount<" + type + ">(" + quorum + ", " + matches(clause, in) + ", " +
                 agreement(clause) + ")) return false;");
    const bool alone = planned.quorums.size() == 1;
    if (!alone) body.open("");  // Each has names of its own.
    body.append(unpacked(number, in, count, "match", &clause));
    if (!alone) body.close();
  }
  body.line("return true;");
  out_.line("/// Effect: quorums have those members whom all else now allows. False: too few.");
  out_.function("bool " + own_.counts[number], {{"std::vector<Match>&", "match"}}, " const", body);
}

void CppRole::write_conditions() {
  Cases cases{"which"};
  for (std::uint16_t i = 0; i < plan_.transitions.size(); ++i) {
    const TransitionPlan& planned = plan_.transitions[i];
    const Transition& transition = *planned.transition;
    if (planned.open.empty() && planned.quorums.empty() && transition.unless.empty()) continue;
    const CppExpressions in = expressions(transition.frame);
    CppText holds;
    if (transition.unless.empty()) {
      holds.line("return " + in.conjunction(planned.open) + ';');
    } else if (!planned.open.empty()) {
      holds.line("if (!(" + in.conjunction(planned.open) + ")) return false;");
    }
    for (const Unless& unless : transition.unless) {
      const std::string none = matches(unless.pattern, in) + ".empty()";
      holds.line("// " + comment(unless.reason));
      holds.line(&unless == &transition.unless.back() ? "return " + none + ';'
                                                      : "if (!" + none + ") return false;");
    }
    if (planned.quorums.empty()) {
      cases.add(i, unpacked(i, in, holds));
      continue;
    }
    CppText counted;
    counted.line("std::vector<Match> counted(match.begin(), match.end());");
    counted.line("if (!" + own_.counts[i] + "(counted)) return false;");
    counted.append(unpacked(i, in, holds, "counted"));
    cases.add(i, counted);
  }
  if (cases.empty()) return;
  out_.function("bool allows", {parameter::which, parameter::match}, " const",
                cases.text("return true;"));
}

}  // namespace parley::mommie
