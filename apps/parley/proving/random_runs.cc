// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/random_runs.h"

#include <algorithm>
#include <set>

#include "apps/lab/check/behaviour.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/comma_separated.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::size_t sampled_instances_count = 24;
constexpr std::size_t sampled_runs_per_instance = 25;
constexpr std::size_t sampled_run_length_max = 80;
/// Byzantine members can have more statements than guesses can be evaluated on.
constexpr std::size_t sampled_statements_max = 300;

/// The TEST with other principals and numbers in its constants. It may violate an ASSUME.
mommie::Test varied_test(const mommie::Program& program, mommie::Test test, Prng& prng) {
  using mommie::TypeKind;
  test.principals.push_back("other");
  const auto any_principal = [&] {
    return PrincipalId{static_cast<std::uint32_t>(prng.below(test.principals.size()))};
  };
  for (std::uint32_t i = 0; i < program.constants.size(); ++i) {
    const mommie::Type& type = program.constants[i].type;
    if (prng.below(3) == 0) continue;
    mommie::Expr given{.type = type};
    if (type.kind == TypeKind::Int) {
      given.value = mommie::Value{prng.between(0, 3)};
    } else if (type.kind == TypeKind::Principal) {
      given.value = mommie::Value::principal(any_principal());
    } else if (type.kind == TypeKind::Set && type.arguments[0].kind == TypeKind::Principal) {
      PrincipalSet members;
      for (std::int64_t left = prng.between(1, 5); left > 0; --left)
        members.insert(any_principal());
      given.value = mommie::Value::principals(members);
    } else {
      continue;
    }
    std::erase_if(test.constants, [&](const auto& one) { return one.constant == i; });
    test.constants.push_back({i, std::move(given)});
  }
  // Each further value would multiply the statements of Byzantine members.
  for (mommie::Test::Domain& domain : test.domains) {
    mommie::Value::List values;
    if (domain.type.kind == TypeKind::Bytes) values = {mommie::Value::text("")};
    if (domain.type.is_endless() && domain.type.low <= 0 && domain.type.high >= 4) {
      for (std::int64_t number = 0; number <= 4; ++number) values.emplace_back(number);
    }
    if (test.byzantine || values.empty()) continue;
    const mommie::Expr more{.type = domain.values.type, .value = mommie::Value{std::move(values)}};
    domain.values = {.op = mommie::Op::Union, .type = more.type, .operands = {domain.values, more}};
  }
  return test;
}

void raise_limits(mommie::check::Instance& instance) {
  constexpr std::int64_t more = 2;
  // An input that the TEST forbids may have a type without listed values.
  for (std::vector<std::int64_t>& limits : instance.inputs) {
    for (std::int64_t& limit : limits) limit = limit > 0 ? std::max(limit, 1 + more) : 0;
  }
  for (std::vector<std::int64_t>& limits : instance.timeouts) {
    for (std::int64_t& limit : limits) limit = std::max(limit, 1 + more);
  }
  if (instance.crashes > 0) instance.crashes = std::max(instance.crashes, more);
}

class RandomRunner {
 public:
  RandomRunner(const mommie::check::Instance& instance,
               const std::vector<std::uint32_t>& properties, Prng& prng, RandomRuns& runs)
      : instance_(instance), properties_(properties), prng_(prng), runs_(runs) {}

  void run_once() {
    const std::vector<std::vector<std::uint32_t>> beginnings = behaviour_.beginnings();
    state_ = beginnings[prng_.below(beginnings.size())];
    view_.look_at(state_.data());
    mommie::Evaluator evaluator{*instance_.program, instance_.constants, &view_};
    for (const mommie::Expr& assumption : instance_.program->fault_assumptions) {
      if (!evaluator.evaluate_alone(assumption).truth()) return;
    }
    for (std::size_t length = 0; is_safe() && length < sampled_run_length_max; ++length) {
      if (length == 0 || prng_.below(4) == 0) keep_state();
      if (length == 0 || prng_.below(12) == 0) weigh_moves();
      if (!take_step()) break;
    }
    keep_state();
  }

 private:
  struct Move {
    std::uint32_t member;
    const mommie::check::Act* act;
    std::uint64_t weight;
  };

  /// Favours some steps for a while. With equal chances, few runs would get far in a protocol.
  void weigh_moves() {
    moves_.clear();
    for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
      for (const mommie::check::Act& act : behaviour_.acts(member).list) {
        const bool interferes = act.kind == mommie::check::ActKind::Crash ||
                                (act.kind == mommie::check::ActKind::Fire &&
                                 behaviour_.transition(act).clauses.empty());
        moves_.push_back({member, &act, std::uint64_t{interferes ? 1U : 4U} << 2 * prng_.below(4)});
      }
    }
  }

  /// Returns false if no step is possible.
  bool take_step() {
    std::uint64_t total = 0;
    for (const Move& move : moves_) total += move.weight;
    for (std::size_t left = moves_.size(); left > 0; --left) {
      std::size_t chosen = 0;
      for (std::uint64_t rest = prng_.below(total); rest >= moves_[chosen].weight; ++chosen)
        rest -= moves_[chosen].weight;
      const Move move = moves_[chosen];
      const auto& outcomes = behaviour_.perform(state_.data(), move.member, *move.act);
      if (!outcomes.empty()) {
        const mommie::check::Outcome& outcome = outcomes[prng_.below(outcomes.size())];
        if (!outcome.undefined) state_[move.member] = outcome.state;
        return !outcome.undefined;
      }
      total -= move.weight;
      std::swap(moves_[chosen], moves_[left - 1]);
    }
    return false;
  }

  bool is_safe() {
    view_.look_at(state_.data());
    mommie::Evaluator evaluator{*instance_.program, instance_.constants, &view_};
    for (const std::uint32_t number : properties_) {
      const mommie::Property& property = instance_.program->properties[number];
      if (property.kind != mommie::PropertyKind::Invariant) continue;
      evaluator.enter(property.frame);
      const bool holds = evaluator.holds(property.parts[0]);
      if (evaluator.take_undefined() || holds) continue;
      runs_.violation = property.name + constants_text();
      return false;
    }
    return true;
  }

  std::string constants_text() const {
    const mommie::Program& program = *instance_.program;
    std::vector<std::string> texts;
    texts.reserve(program.constants.size());
    for (std::size_t i = 0; i < program.constants.size(); ++i) {
      texts.push_back(program.constants[i].name + " = " +
                      mommie::words_of({program, instance_.test->principals},
                                       program.constants[i].type, instance_.constants[i]));
    }
    return texts.empty() ? "" : " with " + comma_separated(texts);
  }

  void keep_state() {
    if (!kept_.insert(state_).second) return;
    const mommie::Program& program = *instance_.program;
    view_.look_at(state_.data());
    mommie::prover::StateSample sample;
    sample.constants = instance_.constants;
    sample.faulty_members = view_.faulty();
    for (std::uint32_t record = 0; record < program.records.size(); ++record) {
      if (sample.statements.emplace_back(view_.said(record)).size() > sampled_statements_max)
        return;
    }
    for (PrincipalId who{0}; who.value < instance_.members_count(); ++who.value) {
      for (const std::uint32_t number : instance_.roles[who.value]) {
        const mommie::Role& role = program.roles[number];
        const mommie::check::Columns::OfRole& columns = states_.columns.roles[number];
        const auto cell = [&](std::uint32_t column) {
          return states_.value(who.value, state_[who.value], column);
        };
        for (std::uint32_t i = 0; i < role.variables.size(); ++i)
          sample.variables[{number, i, who}] = view_.variable(number, i, who);
        for (std::uint32_t i = 0; i < role.inputs.size(); ++i)
          sample.events[{false, number, i, who}] = cell(columns.taken + i);
        for (std::uint32_t i = 0; i < role.outputs.size() && !columns.is_free; ++i)
          sample.events[{true, number, i, who}] = cell(columns.made + i);
      }
    }
    runs_.states.push_back(std::move(sample));
  }

  const mommie::check::Instance& instance_;
  const std::vector<std::uint32_t>& properties_;
  Prng& prng_;
  RandomRuns& runs_;
  mommie::check::MemberStates states_{instance_};
  mommie::check::Behaviour behaviour_{instance_, states_};
  mommie::check::PropertyView view_{instance_, states_};
  std::vector<Move> moves_;
  std::vector<std::uint32_t> state_;
  std::set<std::vector<std::uint32_t>> kept_;
};

}  // namespace

RandomRuns run_randomly(const mommie::Program& program,
                        const std::vector<std::uint32_t>& properties,
                        std::chrono::steady_clock::time_point deadline) {
  RandomRuns runs;
  Prng prng{1};
  const std::vector<mommie::Test>& tests = program.tests;
  const std::size_t attempts_max = tests.empty() ? 0 : 20 * sampled_instances_count;
  for (std::size_t attempt = 0, count = 0;
       attempt < attempts_max && count < sampled_instances_count; ++attempt) {
    const mommie::Test test = attempt < tests.size()
                                  ? tests[attempt]
                                  : varied_test(program, tests[attempt % tests.size()], prng);
    Diagnostics ignored;
    std::optional<mommie::check::Instance> instance =
        mommie::check::make_instance(program, test, ignored);
    if (!instance) continue;
    ++count;
    raise_limits(*instance);
    RandomRunner runner{*instance, properties, prng, runs};
    for (std::size_t i = 0; i < sampled_runs_per_instance; ++i) {
      runner.run_once();
      if (!runs.violation.empty() || std::chrono::steady_clock::now() >= deadline) return runs;
    }
  }
  return runs;
}

}  // namespace parley
