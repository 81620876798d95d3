// SPDX-License-Identifier: Apache-2.0
//
// A body is one step: what its statements do one after the other is written as what they
// leave behind. A FOR that only publishes is a set; any other one is a fold.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// The most assignments to the variable that one run of the block can make, where 2 means several.
int assignments_to(std::uint32_t variable, const std::vector<Statement>& block) {
  int count = 0;
  for (const Statement& statement : block) {
    if (statement.kind == StatementKind::Assign && statement.index == variable) ++count;
    const int inner = std::max(assignments_to(variable, statement.body),
                               assignments_to(variable, statement.otherwise));
    count += statement.kind == StatementKind::For ? 2 * inner : inner;
  }
  return std::min(count, 2);
}

bool is_never_empty(const Expr& set) {
  if (set.op == Op::Set) return !set.operands.empty();
  return set.op == Op::Range && set.operands[0].op == Op::Literal &&
         set.operands[1].op == Op::Literal && set.operands[0].value <= set.operands[1].value;
}

/// The locals that the blocks of the statement update, but do not declare.
std::set<std::uint32_t> outer_locals(const Statement& statement) {
  std::set<std::uint32_t> updated;
  std::set<std::uint32_t> declared;
  const auto look = [&](const Statement& one) {
    if (one.kind == StatementKind::Let) declared.insert(one.index);
    if (one.kind == StatementKind::Update && !declared.contains(one.index))
      updated.insert(one.index);
  };
  for_each_statement(statement.body, look);
  for_each_statement(statement.otherwise, look);
  return updated;
}

std::string local_field(const Place& place, std::uint32_t slot) {
  return std::to_string(slot + 1) + '_' + tla_field((*place.frame)[slot].name);
}

/// What a loop hands from one round to the next.
struct Carried {
  std::set<std::uint32_t> variables{};
  bool timers = false;
  bool chooses = false;
  std::set<std::uint32_t> locals{};

  explicit Carried(const Statement& loop) : locals(outer_locals(loop)) {
    for_each_statement(loop.body, [&](const Statement& statement) {
      if (statement.kind == StatementKind::Assign) variables.insert(statement.index);
      timers |= statement.kind == StatementKind::Start || statement.kind == StatementKind::Stop;
      for (const Expr& value : statement.values) chooses |= value.op == Op::Choose;
      for_each_expression(statement, [&](const Expr& part) { chooses |= is_chosen_call(part); });
    });
  }
  bool nothing() const { return variables.empty() && locals.empty() && !timers && !chooses; }
};

}  // namespace

Term added_under(std::vector<Head> heads, const Additions& additions) {
  const bool is_one = additions.members.size() == 1 && additions.sets.empty();
  Term whole = additions.set();
  if (is_one && !heads.empty() && heads.back().exists) {
    whole = image(additions.members.front(), {{heads.back().name, heads.back().value}});
    heads.pop_back();
  }
  for (auto head = heads.rbegin(); head != heads.rend(); ++head) {
    const NamedTerms one{{head->name, head->value}};
    whole = head->exists ? prefixed("UNION ", image(whole, one)) : let(one, whole);
  }
  return whole;
}

Term Additions::set() const {
  Term all = tla::set(members);
  for (const Term& other : sets) all = all.op == "{}" ? other : infix(all, "\\cup", other);
  return all;
}

void TlaWriter::block(const std::vector<Statement>& statements, Place& place) {
  for (const Statement& one : statements) statement(one, place);
}

void TlaWriter::statement(const Statement& statement, Place& place) {
  Changes& changes = *place.changes;
  choose_results(statement, place);
  switch (statement.kind) {
    case StatementKind::Let:
    case StatementKind::Update:
      declare(statement, place);
      break;
    case StatementKind::Assign:
      assign(statement, place);
      break;
    case StatementKind::Publish:
      publish(statement, place);
      break;
    case StatementKind::Output: {
      Terms event{place.self, '"' + names_.roles[place.role].outputs[statement.index] + '"'};
      const Signature& output = program_.roles[place.role].outputs[statement.index];
      for (std::size_t i = 0; i < statement.values.size(); ++i) {
        event.push_back(fitted(statement.values[i], output.parameters[i].type, place));
      }
      changes.happened.members.push_back(tuple(event));
      break;
    }
    case StatementKind::Start:
    case StatementKind::Stop:
      start_or_stop(statement, place);
      break;
    case StatementKind::If:
      branch(statement, place);
      break;
    case StatementKind::For:
      loop(statement, place);
      break;
    case StatementKind::Forget:
      forget(statement, place);
      break;
  }
}

void TlaWriter::declare(const Statement& statement, Place& place) {
  const Expr& value = statement.values.front();
  const std::string name = statement.kind == StatementKind::Let
                               ? place.slots[statement.index].layout.text(0)
                               : bind_new((*place.frame)[statement.index].name, place);
  if (value.op == Op::Choose) {
    chosen(value, name, place);
  } else {
    // Its own heads come first.
    const Term term = expression(value, place);
    place.heads->push_back({name, term});
    if (is_partial(value)) must_have_value(name, place);
  }
  place.slots[statement.index] = name;
}

void TlaWriter::update(std::uint32_t slot, const Term& value, Place& place) {
  const std::string name = bind_new((*place.frame)[slot].name, place);
  place.heads->push_back({name, value});
  place.slots[slot] = name;
}

/// The model has no clock, so a delay only has to have a value.
void TlaWriter::start_or_stop(const Statement& statement, Place& place) {
  std::optional<Term> key;
  for (const Expr& one : statement.key) {
    const Type type = program_.roles[place.role].timer_keys[statement.index].value_or(one.type);
    key = fitted(one, type, place);
    if (is_partial(one) || may_not_fit(program_, one, type)) must_have_value(*key, place);
  }
  for (const Expr& delay : statement.values) must_have_value(delay, place);
  set_timer(statement.index, key, statement.kind == StatementKind::Start, place);
}

Term TlaWriter::timer_term(std::uint32_t role, std::uint32_t timer,
                           const std::optional<Term>& key) const {
  const Term name = '"' + names_.roles[role].timers[timer] + '"';
  if (!needs_.timer_keys) return name;
  return key ? tuple({name, *key}) : tuple({name});
}

ChangedTimers TlaWriter::timers(const Place& place) const {
  if (place.changes->timers) return *place.changes->timers;
  return {.now = {applied("timers", place.self), "@"}};
}

void TlaWriter::set_timer(std::uint32_t number, const std::optional<Term>& key, bool runs,
                          Place& place) {
  const Term which = timer_term(place.role, number, key);
  const std::string timer = which.layout.text(0);
  const ChangedTimers last = timers(place);
  const Changed& from = runs && last.stopped == timer ? last.before : last.now;
  const Term one = set({which});
  const char* op = runs ? "\\cup" : "\\";
  place.changes->timers = {.now = {infix(from.value, op, one), infix(from.from_old, op, one)},
                           .stopped = runs ? "" : timer,
                           .before = from};
}

/// CHOOSE: any member will do. Under an IF that is not taken nothing has to be there.
Term TlaWriter::chosen(const Expr& choice, const std::string& name, Place& place) {
  Term from = expression(choice.operands.front(), place);
  if (!is_never_empty(choice.operands.front())) from = call(uses("Choices"), {from});
  if (!place.branch.empty()) from = if_else(conjunction(place.branch), from, set({"\"\""}));
  place.heads->push_back({name, from, true});
  return name;
}

void TlaWriter::assign(const Statement& statement, Place& place) {
  const Variable& variable = program_.roles[place.role].variables[statement.index];
  const Expr& value = statement.values.front();
  const Expr old{
      .op = Op::Variable, .type = variable.type, .index = statement.index, .role = place.role};
  const bool is_last = assignments_to(statement.index, *place.body) == 1;
  // InRange checks the number that a step leaves in a variable.
  const Type type = !statement.key.empty()                           ? variable.type.arguments[1]
                    : is_last && variable.type.kind == TypeKind::Int ? Type{}
                                                                     : variable.type;
  std::optional<Term> choice;
  if (value.op == Op::Choose) {
    choice = chosen(value, bind(variable.name, place), place);
    if (has_range(type)) choice = checked(*choice, type, place);
  }
  const auto assigned = [&] {
    Term next = choice ? *choice : fitted(value, type, place);
    if (statement.key.empty()) return next;
    const Term key = fitted(statement.key.front(), variable.type.arguments[0], place);
    return call(uses("With"), {expression(old, place), key, next});
  };
  Changed after{.value = assigned()};
  place.changing = statement.index;
  after.from_old = assigned();
  place.changing = nowhere;
  place.changes->variables[statement.index] = after;
  place.changes->definitions.clear();

  const bool may_fail =
      is_partial(value) || may_not_fit(program_, value, type) ||
      std::any_of(statement.key.begin(), statement.key.end(), [&](const Expr& key) {
        return is_partial(key) || may_not_fit(program_, key, variable.type.arguments[0]);
      });
  if (may_fail && !is_last) must_have_value(expression(old, place), place);
}

void TlaWriter::publish(const Statement& statement, Place& place) {
  const Term record = expression(statement.values.front(), place);
  const Term verifiers = statement.verifiers ? expression(*statement.verifiers, place) : set({});
  if (statement.auditors) must_have_value(*statement.auditors, place);
  const Term said = call(uses("Statement"), {place.self, verifiers, record});
  place.changes->published[statement.index].members.push_back(said);
  note_publication(statement, said, place);
  if (!needs_.shape.is_audited(statement.index)) return;
  const Term type = '"' + tla_field(program_.records[statement.index].name) + '"';
  const Term auditors = statement.auditors ? expression(*statement.auditors, place) : set({});
  place.changes->logged["audited"].members.push_back(tuple({type, place.self, record, auditors}));
}

/// Effect: what the statements inside read of this body has its name outside of them.
void TlaWriter::name_read(const Statement& statement, Place& place) {
  const auto look = [&](const Expr& part) {
    if (part.op == Op::Variable) name_changed(part.index, place);
  };
  for_each_statement({statement}, [&](const Statement& one) { for_each_expression(one, look); });
}

void TlaWriter::branch(const Statement& statement, Place& place) {
  name_read(statement, place);
  Term condition = expression(statement.values.front(), place);
  if (is_partial(statement.values.front())) must_have_value(condition, place);
  const std::size_t depth = place.branch.size();
  const Changes before = *place.changes;
  const Terms slots = place.slots;
  const std::set<std::uint32_t> locals = outer_locals(statement);
  const auto run = [&](const std::vector<Statement>& body, const Term& taken) {
    Changes changes{
        .variables = before.variables, .definitions = before.definitions, .timers = before.timers};
    place.changes = &changes;
    place.branch.push_back(taken);
    block(body, place);
    place.branch.resize(depth);
    return changes;
  };
  Changes* const outer = place.changes;
  const Changes yes = run(statement.body, condition);
  std::map<std::uint32_t, Term> updated;
  for (const std::uint32_t slot : locals)
    updated[slot] = std::exchange(place.slots[slot], slots[slot]);
  const Changes no = run(statement.otherwise, negated(condition));
  for (const auto& [slot, value] : updated)
    update(slot, if_else(condition, value, place.slots[slot]), place);
  place.changes = outer;
  merge(condition, yes, no, place);
}

/// Effect: whatever one of the branches changed depends on the condition.
void TlaWriter::merge(const Term& condition, const Changes& yes, const Changes& no, Place& place) {
  Changes& changes = *place.changes;
  const auto either = [&](const Changed& then, const Changed& otherwise) {
    if (then.value.layout.text(0) == otherwise.value.layout.text(0)) return then;
    return Changed{if_else(condition, then.value, otherwise.value),
                   if_else(condition, then.from_old, otherwise.from_old)};
  };
  const auto value = [&](const Changes& branch, std::uint32_t variable) {
    const auto found = branch.variables.find(variable);
    if (found != branch.variables.end()) return found->second;
    return Changed{node_variable(place.role, variable, place.self), "@"};
  };
  std::set<std::uint32_t> variables;
  for (const auto& [variable, changed] : yes.variables) variables.insert(variable);
  for (const auto& [variable, changed] : no.variables) variables.insert(variable);
  for (const std::uint32_t variable : variables) {
    changes.definitions.clear();
    changes.variables[variable] = either(value(yes, variable), value(no, variable));
  }
  if (yes.timers || no.timers) {
    const ChangedTimers before = timers(place);
    changes.timers = {.now =
                          either(yes.timers.value_or(before).now, no.timers.value_or(before).now)};
  }
  const auto add = [&](const Additions& then, const Additions& otherwise, Additions& into) {
    if (then.empty() && otherwise.empty()) return;
    into.sets.push_back(if_else(condition, then.set(), otherwise.set()));
  };
  std::set<std::uint32_t> records;
  for (const auto& [record, added] : yes.published) records.insert(record);
  for (const auto& [record, added] : no.published) records.insert(record);
  for (const std::uint32_t record : records) {
    const auto said = [&](const Changes& branch) {
      const auto found = branch.published.find(record);
      return found == branch.published.end() ? Additions{} : found->second;
    };
    add(said(yes), said(no), changes.published[record]);
  }
  std::map<std::string, std::pair<Additions, Additions>> logged;
  for (const auto& [variable, added] : yes.logged) logged[variable].first = added;
  for (const auto& [variable, added] : no.logged) logged[variable].second = added;
  for (const auto& [variable, both] : logged)
    add(both.first, both.second, changes.logged[variable]);
  add(yes.happened, no.happened, changes.happened);
  add(yes.evaluated, no.evaluated, changes.evaluated);
}

void TlaWriter::loop(const Statement& statement, Place& place) {
  name_read(statement, place);
  const Expr& from = statement.values.front();
  const bool is_set = from.type.kind == TypeKind::Set;
  const std::string name = place.slots[statement.index].layout.text(0);
  const Carried carried{statement};
  const Term items = carried.nothing() ? expression(from, place)
                     : is_set          ? ordered(from, place)
                                       : expression(from, place);
  if (is_partial(from)) must_have_value(items, place);
  Changes inner{.variables = place.changes->variables, .timers = place.changes->timers};
  std::vector<Head> heads;
  Place inside = place;
  inside.changes = &inner;
  inside.heads = &heads;
  inside.branch.clear();
  if (!carried.nothing()) {
    const std::string after = bind("after", inside);
    for (const std::uint32_t variable : carried.variables) {
      const Term value =
          field(after, tla_field(program_.roles[place.role].variables[variable].name));
      inner.variables[variable] = {value, value};
    }
    if (carried.timers) inner.timers = {.now = {field(after, "0timers"), field(after, "0timers")}};
    for (const std::uint32_t slot : carried.locals)
      inside.slots[slot] = field(after, local_field(place, slot));
    block(statement.body, inside);
    place.names = inside.names;
    Rounds rounds{carried.variables, name, after, items, carried.chooses, carried.timers};
    for (const std::uint32_t slot : carried.locals) rounds.locals[slot] = inside.slots[slot];
    return fold(rounds, inner, heads, place);
  }
  block(statement.body, inside);
  place.names = inside.names;
  const Term members = is_set ? items : call(uses("Members"), {items});
  heads.insert(heads.begin(), {name, members, true});
  for (const auto& [record, added] : inner.published) {
    place.changes->published[record].sets.push_back(added_under(heads, added));
  }
  for (const auto& [variable, added] : inner.logged) {
    place.changes->logged[variable].sets.push_back(added_under(heads, added));
  }
  if (!inner.happened.empty()) {
    place.changes->happened.sets.push_back(added_under(heads, inner.happened));
  }
  if (!inner.evaluated.empty()) {
    place.changes->evaluated.sets.push_back(added_under(heads, inner.evaluated));
  }
}

/// Each round begins with what the one before it left. Fields that are not variables begin with a
/// digit, so that they differ from the variables.
void TlaWriter::fold(const Rounds& rounds, const Changes& inner, const std::vector<Head>& heads,
                     Place& place) {
  const std::string done = bind("done", place);
  Changes& changes = *place.changes;
  NamedTerms first;
  NamedTerms next;
  const auto carry = [&](const std::string& name, const Term& before, const Term& after) {
    first.emplace_back(name, before);
    next.emplace_back(name, after);
    return field(done, name);
  };
  for (const std::uint32_t variable : rounds.variables) {
    const auto before = changes.variables.find(variable);
    const Term value = before != changes.variables.end()
                           ? before->second.value
                           : node_variable(place.role, variable, place.self);
    const std::string name = tla_field(program_.roles[place.role].variables[variable].name);
    const Term after = carry(name, value, inner.variables.at(variable).value);
    changes.definitions.clear();
    changes.variables[variable] = {after, after};
  }
  for (const auto& [slot, after] : rounds.locals) {
    place.slots[slot] = carry(local_field(place, slot), place.slots[slot], after);
  }
  if (rounds.timers) {
    const Term after = carry("0timers", timers(place).now.value, inner.timers->now.value);
    changes.timers = {.now = {after, after}};
  }
  const auto gather = [&](const std::string& name, const Additions& added, Additions& into) {
    const Term all = infix(field(rounds.after, name), "\\cup", added.set());
    into.sets.push_back(carry(name, set({}), all));
  };
  for (const auto& [record, added] : inner.published) {
    gather("0new" + program_.records[record].name, added, changes.published[record]);
  }
  for (const auto& [variable, added] : inner.logged) {
    gather('0' + variable, added, changes.logged[variable]);
  }
  if (!inner.happened.empty()) gather("0happened", inner.happened, changes.happened);
  if (!inner.evaluated.empty()) gather("0evaluated", inner.evaluated, changes.evaluated);

  const std::string round = bind("round", place);
  const std::string all = bind("all", place);
  const Term start = record(first);
  std::vector<Head> from_any = heads;
  from_any.insert(from_any.begin(), {rounds.after, all, true});
  const Term body = rounds.choose ? added_under(from_any, {.members = {record(next)}})
                                  : under(heads, record(next));
  const std::string parameter = rounds.choose ? all : rounds.after;
  place.heads->push_back({round + '(' + parameter + ", " + rounds.name + ')', body});
  Term result = call(uses("Fold"), {round, rounds.choose ? set({start}) : start, rounds.items});
  if (rounds.choose && !place.branch.empty()) {
    result = if_else(conjunction(place.branch), result, set({"\"\""}));
  }
  place.heads->push_back({done, result, rounds.choose});
}

}  // namespace parley::mommie
