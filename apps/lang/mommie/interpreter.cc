// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/interpreter.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/execute.h"
#include "core/api/undefined_expression.h"
#include "core/text/text.h"

namespace parley::mommie {
namespace {

/// A record, or the values of an INPUT as a list.
struct Decoded final : parley::Record {
  explicit Decoded(Value decoded) : value(std::move(decoded)) {}
  Value value;
};

const Value& value_of(const parley::Record& record) {
  return static_cast<const Decoded&>(record).value;
}

/// What one node KNOWS, and what its bodies ask of others.
class PoolWorld final : public World {
 public:
  PoolWorld(const Program& program, const RolePlan& plan) : program_(program), plan_(plan) {}

  /// Effect: from now on this is what is asked; either may be null where nothing asks it.
  void attach(const Pool* pool, Actions* actions) {
    pool_ = pool;
    actions_ = actions;
  }

  std::vector<Said> said_for(const Pattern& pattern, Evaluator& evaluator) const override {
    const std::optional<Lookup>& lookup = plan_.lookups[plan_.number_of(pattern)];
    PARLEY_ASSERT(pool_ != nullptr && lookup.has_value());
    Bytes key;
    Writer out{key};
    for (const Expr& part : lookup->sought) {
      encode(program_, part.type, evaluator.evaluate(part), out);
    }
    std::vector<Said> said;
    for (const Match& match : pool_->find(lookup->index, key)) {
      said.push_back({value_of(*match.record), match.issuers});
    }
    return merged(std::move(said));
  }
  Value external(std::uint32_t role, std::uint32_t function,
                 const Value::List& arguments) override {
    const Signature& signature = program_.roles[role].functions[function];
    const Bytes answer = actions_->external(
        signature.name.c_str(), encode_values(program_, signature.parameters, arguments));
    Reader in{answer};
    Value result = decode(program_, signature.result, in);
    if (in.finished()) return result;
    actions_->mark_undefined();
    return least_value(program_, signature.result);
  }
  std::uint64_t choose(std::uint64_t bound) override { return actions_->choose(bound); }

  // Properties ask these, nodes do not.
  std::vector<Said> said(std::uint32_t /*record*/) const override { return {}; }
  Value variable(std::uint32_t /*role*/, std::uint32_t /*index*/,
                 PrincipalId /*who*/) const override {
    return {};
  }
  bool happened(const Expr& /*event*/, PrincipalId /*who*/,
                const Value::List& /*values*/) const override {
    return false;
  }

 private:
  /// Each record once, as the evaluator wants them: the pool keeps issuers apart where the
  /// pattern does.
  static std::vector<Said> merged(std::vector<Said> said) {
    std::sort(said.begin(), said.end(),
              [](const Said& left, const Said& right) { return left.record < right.record; });
    std::vector<Said> result;
    for (Said& one : said) {
      if (!result.empty() && result.back().record == one.record) {
        result.back().issuers |= one.issuers;
      } else {
        result.push_back(std::move(one));
      }
    }
    return result;
  }

  const Program& program_;
  const RolePlan& plan_;
  const Pool* pool_ = nullptr;
  Actions* actions_ = nullptr;
};

/// What a body does, as the engine takes it.
class EngineDeeds final : public Deeds {
 public:
  EngineDeeds(const PlannedProgram& program, std::uint32_t role, Evaluator& evaluator,
              Actions& actions)
      : program_(program.program()),
        plan_(program.plan(role)),
        role_(program_.roles[role]),
        evaluator_(evaluator),
        actions_(actions) {}

  void publish(const Statement& statement, PrincipalSet verifiers, PrincipalSet auditors,
               Value record) override {
    const Type type{.kind = TypeKind::Record, .index = statement.index};
    NewStatement said{.type = statement_type(statement.index),
                      .verifiers = std::move(verifiers),
                      .auditors = std::move(auditors),
                      .record = written([&](Writer& out) { encode(program_, type, record, out); })};
    for (const Pattern& until : statement.patterns) {
      const Lookup& lookup = *plan_.lookups[plan_.number_of(until)];
      said.until_index = lookup.index;
      Writer out{said.until_key};
      for (const Expr& part : lookup.sought) {
        encode(program_, part.type, evaluator_.evaluate(part), out);
      }
    }
    actions_.publish(std::move(said));
  }
  void output(std::uint32_t output, Value::List values) override {
    const Bytes bytes = encode_values(program_, role_.outputs[output].parameters, values);
    actions_.output(event_port(output), SharedBytes{bytes});
  }
  void start(std::uint32_t timer, const std::optional<Value>& key, Duration min,
             Duration max) override {
    if (!key) return actions_.start_timer(TimerId{timer}, min, max);
    actions_.start_keyed_timer(TimerId{timer}, timer_key(timer, *key), min, max);
  }
  void stop(std::uint32_t timer, const std::optional<Value>& key) override {
    if (!key) return actions_.stop_timer(TimerId{timer});
    actions_.stop_keyed_timer(TimerId{timer}, timer_key(timer, *key));
  }
  void forget(const Statement& statement, PrincipalSet issuers, Value::List key) override {
    const Record& record = program_.records[statement.index];
    Bytes fields;
    Writer out{fields};
    std::size_t part = 0;
    for (const std::uint32_t field : record.key) {
      if (field == nowhere || part + 1 == key.size()) continue;
      encode(program_, record.fields[field].type,
             evaluator_.fitted(record.fields[field].type, key[part++], statement.span), out);
    }
    const auto below = static_cast<std::uint64_t>(std::max<std::int64_t>(key.back().number(), 0));
    const StatementType type = statement_type(statement.index);
    if (record.key.front() != nowhere) return actions_.forget(type, fields, below);
    issuers.for_each([&](PrincipalId issuer) {
      Bytes prefix;
      Writer{prefix}.varint(issuer.value);
      Writer{prefix}.raw(fields);
      actions_.forget(type, prefix, below);
    });
  }

 private:
  Bytes timer_key(std::uint32_t timer, const Value& key) const {
    return encode_values(program_, {{"key", role_.timer_keys[timer].value_or(Type{})}}, {key});
  }

  const Program& program_;
  const RolePlan& plan_;
  const Role& role_;
  Evaluator& evaluator_;
  Actions& actions_;
};

class Interpreter final : public parley::Role {
 public:
  Interpreter(std::shared_ptr<const PlannedProgram> program,
              std::shared_ptr<const Constants> constants, std::uint32_t number, PrincipalId me,
              HashFunction hash)
      : planned_(std::move(program)),
        constants_(std::move(constants)),
        number_(number),
        hash_(hash),
        program_(planned_->program()),
        plan_(planned_->plan(number)),
        role_(program_.roles[number]),
        world_(program_, plan_),
        evaluator_(program_, *constants_, &world_, hash) {
    evaluator_.become(me, &variables_);
    for (const Variable& variable : role_.variables) variables_.push_back(first_value(variable));
    for (const PatternPlan& planned : plan_.patterns) issuers_.push_back(fixed_issuers(planned));
  }

  const RoleShape& shape() const override { return planned_->shape(number_); }

  SharedRecord decode(StatementType type, ByteView record) const override {
    if (type.value >= program_.records.size()) return nullptr;
    Reader in{record};
    Value value = mommie::decode(program_, {.kind = TypeKind::Record, .index = type.value}, in);
    return in.finished() ? std::make_shared<const Decoded>(std::move(value)) : nullptr;
  }
  SharedRecord decode_input(PortId port, ByteView arguments) const override {
    if (port.value >= role_.inputs.size()) return nullptr;
    std::optional<Value::List> values =
        decode_values(program_, role_.inputs[port.value].parameters, arguments);
    return values ? std::make_shared<const Decoded>(Value{*std::move(values)}) : nullptr;
  }
  SharedRecord decode_timer_key(TimerId timer, ByteView key) const override {
    if (timer.value >= role_.timer_keys.size()) return nullptr;
    const std::optional<Type>& type = role_.timer_keys[timer.value];
    if (!type) return nullptr;
    Reader in{key};
    Value::List values{mommie::decode(program_, *type, in)};
    return in.finished() ? std::make_shared<const Decoded>(Value{std::move(values)}) : nullptr;
  }

  void proofs_in(StatementType type, const parley::Record& record,
                 std::vector<HeldProof>& out) const override {
    planned_->held_proofs().in_fields(type.value, value_of(record), appending_to(out));
  }
  void proofs_in_variables(std::vector<HeldProof>& out) const override {
    for (std::size_t i = 0; i < variables_.size(); ++i) {
      planned_->held_proofs().in_value(role_.variables[i].type, variables_[i], appending_to(out));
    }
  }
  bool proves(std::uint16_t proof, const parley::Record& record,
              const PrincipalSet& issuers) const override {
    return proof < program_.proofs.size() &&
           evaluator_.proves(program_.proofs[proof], value_of(record), issuers);
  }

  std::optional<RecordKey> key(StatementType type, PrincipalId issuer,
                               const parley::Record& record) const override {
    if (!plan_.forgets[type.value]) return std::nullopt;
    const Record& declared = program_.records[type.value];
    const Value::List& fields = value_of(record).list();
    RecordKey key;
    Writer out{key.prefix};
    for (std::size_t i = 0; i + 1 < declared.key.size(); ++i) {
      const std::uint32_t field = declared.key[i];
      if (field == nowhere) {
        out.varint(issuer.value);
      } else {
        mommie::encode(program_, declared.fields[field].type, fields[field], out);
      }
    }
    key.number = static_cast<std::uint64_t>(fields[declared.key.back()].number());
    return key;
  }

  bool admits(std::uint16_t pattern, PrincipalId issuer,
              const parley::Record& record) const override {
    const PatternPlan& planned = plan_.patterns[pattern];
    if (planned.fixed_issuers && !issuers_[pattern].contains(issuer)) return false;
    if (planned.admits.empty()) return true;
    bind_alone(planned, issuer, record);
    return evaluator_.all_hold(planned.admits);
  }
  bool enough(std::uint16_t pattern, const PrincipalSet& issuers) const override {
    const PatternPlan& planned = plan_.patterns[pattern];
    if (!planned.fixed_issuers || !planned.merges) return !issuers.empty();
    evaluator_.enter(*planned.frame);
    return evaluator_.enough(*planned.pattern, issuers);
  }
  void group_key(std::uint16_t pattern, const parley::Record& record, Bytes& out) const override {
    const Pattern& grouped = *plan_.patterns[pattern].pattern;
    Writer writer{out};
    mommie::encode(program_, {.kind = TypeKind::Record, .index = grouped.record},
                   univalent(program_, grouped, value_of(record)), writer);
  }
  void index_key(std::uint16_t index, PrincipalId issuer, const parley::Record& record,
                 Bytes& out) const override {
    const IndexPlan& planned = plan_.indexes[index];
    if (planned.key.empty()) return;
    bind_alone(plan_.patterns[planned.pattern], issuer, record);
    write_key(planned.key, out);
  }

  void probe_key(std::uint16_t transition, std::uint16_t begun_by, std::uint16_t step,
                 parley::Binding partial, Bytes& out) const override {
    const TransitionPlan& planned = plan_.transitions[transition];
    const KeyPlan& sought = planned.joins[begun_by][step].lookup.sought;
    if (sought.empty()) return;
    bind(planned, partial);
    write_key(sought, out);
  }
  void waiting_key(std::uint16_t transition, parley::Binding binding, Bytes& out) const override {
    const TransitionPlan& planned = plan_.transitions[transition];
    bind(planned, binding);
    write_key(planned.waiting, out);
  }
  void current_key(std::uint16_t transition, Bytes& out) const override {
    const TransitionPlan& planned = plan_.transitions[transition];
    evaluator_.enter(planned.transition->frame);
    write_key(planned.current, out);
  }

  bool enabled(std::uint16_t transition, parley::Binding binding, const Pool& pool) const override {
    const TransitionPlan& planned = plan_.transitions[transition];
    world_.attach(&pool, nullptr);
    bind(planned, binding);
    // Keys are computed ahead of the conditions that guard them, so their faults may be spurious.
    evaluator_.take_undefined();
    const bool holds =
        count_quorums(planned) && evaluator_.all_hold(planned.open) && !is_excluded(planned);
    if (evaluator_.take_undefined()) report_undefined(pool, last_undefined(transition));
    return holds;
  }

  std::uint64_t fire(std::uint16_t transition, parley::Binding binding, Actions& actions) override {
    const TransitionPlan& planned = plan_.transitions[transition];
    world_.attach(&actions.pool(), &actions);
    bind(planned, binding);
    count_quorums(planned);  // For the names that the body has of their members.
    evaluator_.take_undefined();
    EngineDeeds deeds{*planned_, number_, evaluator_, actions};
    const std::uint64_t compared = reassigned_in(transition);
    std::vector<std::pair<std::uint32_t, Value>> before;
    for (std::uint32_t i = 0; compared != 0 && i < variables_.size(); ++i) {
      if ((compared & variable_bit(i)) != 0) before.emplace_back(i, variables_[i]);
    }
    std::uint64_t changed =
        execute(planned.transition->body, number_, evaluator_, variables_, deeds) & ~compared;
    for (const auto& [index, value] : before) {
      if (value != variables_[index]) changed |= variable_bit(index);
    }
    if (evaluator_.take_undefined()) {
      actions.mark_undefined();
      report_undefined(actions, last_undefined(transition));
    }
    return changed;
  }
  UndefinedExpression last_undefined(std::uint16_t transition) const {
    const SourcePlace& place = evaluator_.undefined_at().begin;
    return {transition, place.line, place.column};
  }

  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    const auto named = std::ranges::find(plan_.principals, name, &RolePlan::NamedPrincipal::name);
    if (named == plan_.principals.end()) return std::nullopt;
    Evaluator alone{program_, *constants_, nullptr, hash_};
    alone.become(evaluator_.me(), &variables_);
    const PrincipalId principal = alone.evaluate(named->value).as_principal();
    return alone.take_undefined() ? std::nullopt : std::optional{principal};
  }
  void crash() override {
    for (std::size_t i = 0; i < variables_.size(); ++i) {
      if (role_.variables[i].is_volatile) variables_[i] = first_value(role_.variables[i]);
    }
  }
  void encode(StateWriter& out) const override {
    for (std::size_t i = 0; i < variables_.size(); ++i) {
      mommie::encode(program_, role_.variables[i].type, variables_[i], out);
    }
  }
  void restore(Reader& in) override {
    for (std::size_t i = 0; i < variables_.size() && in.ok(); ++i) {
      variables_[i] = mommie::decode(program_, role_.variables[i].type, in);
    }
  }
  void encode_volatile(Writer& out) const override {
    for (std::size_t i = 0; i < variables_.size(); ++i) {
      const Variable& variable = role_.variables[i];
      if (variable.is_volatile) mommie::encode(program_, variable.type, variables_[i], out);
    }
  }
  void restore_volatile(Reader& in) override {
    for (std::size_t i = 0; i < variables_.size() && in.ok(); ++i) {
      const Variable& variable = role_.variables[i];
      if (variable.is_volatile) variables_[i] = mommie::decode(program_, variable.type, in);
    }
  }
  std::unique_ptr<parley::Role> clone() const override {
    auto copy =
        std::make_unique<Interpreter>(planned_, constants_, number_, evaluator_.me(), hash_);
    copy->variables_ = variables_;
    return copy;
  }

 private:
  HeldProofs::Visit appending_to(std::vector<HeldProof>& out) const {
    return [this, &out](const Type& type, const Value& record) {
      out.push_back(
          {.proof = type.proof == nowhere ? HeldProof::reference
                                          : static_cast<std::uint16_t>(type.proof),
           .type = statement_type(type.index),
           .record = written([&](Writer& to) { mommie::encode(program_, type, record, to); })});
    };
  }
  Value first_value(const Variable& variable) const {
    return evaluator_.fitted(variable.type, evaluator_.evaluate_alone(variable.first),
                             variable.first.span);
  }
  PrincipalSet fixed_issuers(const PatternPlan& planned) const {
    if (!planned.fixed_issuers) return {};
    return evaluator_.evaluate_alone(planned.pattern->issuers).as_principals();
  }

  void write_key(const KeyPlan& key, Bytes& out) const {
    Writer writer{out};
    for (const Expr& part : key)
      mommie::encode(program_, part.type, evaluator_.evaluate(part), writer);
  }

  /// Effect: the slots have this one match. A condition over a single clause asks for no more.
  void bind_alone(const PatternPlan& planned, PrincipalId issuer,
                  const parley::Record& record) const {
    evaluator_.enter(*planned.frame);
    evaluator_.bind(*planned.pattern, {value_of(record), PrincipalSet{issuer}});
  }

  void bind(const TransitionPlan& planned, parley::Binding binding) const {
    const Transition& transition = *planned.transition;
    evaluator_.enter(transition.frame);
    const std::size_t events = planned.has_event ? 1 : 0;
    for (std::size_t i = 0; i < transition.parameters.size(); ++i) {
      evaluator_.slot(transition.parameters[i]) = value_of(*binding.front().record).list()[i];
    }
    for (std::size_t i = events; i < binding.size(); ++i) {
      if (binding[i].record == nullptr) continue;  // Not found yet.
      evaluator_.bind(transition.clauses[i - events],
                      {value_of(*binding[i].record), binding[i].issuers});
    }
  }

  /// Effect: quorums that depend on more than their own records have those members whom all
  /// else now allows. Returns whether there are enough.
  bool count_quorums(const TransitionPlan& planned) const {
    const Transition& transition = *planned.transition;
    for (const std::uint16_t number : planned.quorums) {
      const Pattern& clause = transition.clauses[number - (planned.has_event ? 1u : 0u)];
      const Value matched = univalent(program_, clause, evaluator_.slot(clause.record_slot));
      const std::vector<Said> groups =
          evaluator_.matches(clause, world_.said_for(clause, evaluator_));
      const auto group = std::find_if(groups.begin(), groups.end(), [&](const Said& one) {
        return univalent(program_, clause, one.record) == matched;
      });
      if (group == groups.end()) return false;
      evaluator_.bind(clause, *group);
    }
    return true;
  }

  bool is_excluded(const TransitionPlan& planned) const {
    const std::vector<Unless>& unless = planned.transition->unless;
    return std::any_of(unless.begin(), unless.end(), [&](const Unless& one) {
      return !evaluator_.matches(one.pattern, world_.said_for(one.pattern, evaluator_)).empty();
    });
  }

  std::uint64_t reassigned_in(std::uint16_t number) {
    const Transition& transition = *plan_.transitions[number].transition;
    if (transition.trigger != TriggerForm::Condition) return 0;
    reassigned_.resize(plan_.transitions.size());
    if (!reassigned_[number]) reassigned_[number] = reassigned_variables(transition);
    return *reassigned_[number];
  }

  std::vector<std::optional<std::uint64_t>> reassigned_;  ///< By transition, once it has fired.
  std::shared_ptr<const PlannedProgram> planned_;
  std::shared_ptr<const Constants> constants_;
  std::uint32_t number_;
  HashFunction hash_;
  const Program& program_;
  const RolePlan& plan_;
  const mommie::Role& role_;
  std::vector<PrincipalSet> issuers_;  ///< By pattern, where they are fixed.
  // Evaluating needs slots to write to; no answer depends on what is left in them.
  mutable PoolWorld world_;
  mutable std::vector<Value> variables_;
  mutable Evaluator evaluator_;
};

}  // namespace

std::string fired_note(const Program& program, const Transition& transition) {
  return snake_case(program.name) + '_' + snake_case(transition.name);
}

PlannedProgram::PlannedProgram(Program program) : program_(std::move(program)) {
  for (std::uint32_t number = 0; number < program_.roles.size(); ++number) {
    RolePlan plan = plan_role(program_, number);
    RoleShape shape = shape_of(program_, plan);
    roles_.push_back({std::move(plan), std::move(shape)});
    name_notes(program_.roles[number], roles_.back());
  }
}

void PlannedProgram::name_notes(const Role& role, Planned& planned) {
  const auto kept = [&](std::string text) { return texts_.emplace_back(std::move(text)).c_str(); };
  for (std::size_t i = 0; i < role.transitions.size(); ++i) {
    const Transition& transition = role.transitions[i];
    std::string fields = planned.plan.transitions[i].has_event ? "me" : "";
    for (const Pattern& clause : transition.clauses) {
      if (!fields.empty()) fields += ' ';
      fields += transition.frame[clause.issuers_slot].name;
    }
    notes_.push_back({kept(fired_note(program_, transition)),
                      kept(transition.name + " of a " + role.name + " fired."),
                      kept(std::move(fields))});
    planned.shape.transitions[i].fired = &notes_.back();
  }
}

std::unique_ptr<parley::Role> interpret(std::shared_ptr<const PlannedProgram> program,
                                        std::shared_ptr<const Constants> constants,
                                        std::uint32_t role, PrincipalId me, HashFunction hash) {
  return std::make_unique<Interpreter>(std::move(program), std::move(constants), role, me, hash);
}

}  // namespace parley::mommie
