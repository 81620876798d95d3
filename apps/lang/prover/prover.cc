// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/prover.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>
#include <tuple>

#include "apps/lang/prover/conjuncts.h"
#include "apps/lang/prover/counterexample.h"

namespace parley::mommie::prover {
namespace {

/// About a tenth of a second.
constexpr std::uint32_t brief_effort = 300'000;
constexpr std::size_t few_premises_max = 10;
/// Each further one would delay the report by seconds.
constexpr std::size_t explained_goals_max = 4;

/// A round tries to prove the open goals, and then looks for a counterexample in small universes.
struct Round {
  Effort effort;
  std::array<UniverseSize, 3> sizes;
};
constexpr std::array<Round, 3> proof_rounds{{
    {{2 * brief_effort, false, 0}, {{{1, 1}, {2, 1}, {2, 2}}}},
    {{2 * brief_effort, true, 1}, {{{3, 1}, {4, 1}, {3, 2}}}},
    {{32 * brief_effort, true, 2}, {{{3, 3}, {4, 2}, {6, 1}}}},
}};

/// The lemmas, and then the invariants. A property may be a consequence of those before it.
std::vector<std::uint32_t> selected_properties(const Program& program,
                                               const std::vector<std::string>& names) {
  std::vector<std::uint32_t> result;
  for (const bool is_lemma : {true, false}) {
    for (std::uint32_t i = 0; i < program.properties.size(); ++i) {
      const Property& one = program.properties[i];
      const bool is_safety = one.kind == PropertyKind::Invariant || one.kind == PropertyKind::Step;
      const bool is_wanted = is_lemma || names.empty() || std::ranges::contains(names, one.name);
      if (is_safety && is_wanted && one.is_lemma == is_lemma) result.push_back(i);
    }
  }
  return result;
}

/// The quorums behind all stored proofs are seldom needed, and they slow matching down.
Typing typing_for(const Effort& effort) {
  return effort.builds_models ? Typing::Complete : Typing::Fields;
}

class Prover {
 public:
  Prover(const Program& program, const ProofOptions& options)
      : program_(program),
        options_(options),
        report_{.properties = selected_properties(program, options.invariants)},
        system_(program, report_.properties, {}),
        open_(system_.goals()),
        solver_(options) {}

  ProofReport run() {
    const Encoding& encoding = system_.encoding;
    report_.has_byzantine = encoding.has_byzantine;
    list_assumed_sizes();
    report_.unsupported = encoding.refusals;
    report_.verdict = report_.unsupported.empty() ? decide() : Verdict::Unsupported;
    if (report_.verdict == Verdict::Undecided && !solver_.failure().empty())
      report_.reason = solver_.failure();
    report_.queries_count = solver_.recorded_count();
    report_.scripts = solver_.take_scripts();
    report_.routine_positions = routine_;
    return std::move(report_);
  }

 private:
  void list_assumed_sizes() {
    std::set<SourceSpan> counters = system_.encoding.counters;
    std::set<SourceSpan> ranges;
    if (options_.assumes_no_overflow) {
      for (const Goal& goal : open_) {
        if (goal.obligation.second == number_overflow) counters.insert(goal.obligation.first);
        if (goal.obligation.second == range_overflow) ranges.insert(goal.obligation.first);
      }
      std::erase_if(open_, is_about_overflow);
    }
    report_.counters.assign(counters.begin(), counters.end());
    report_.ranges.assign(ranges.begin(), ranges.end());
  }

  Verdict decide() {
    proposals_ = system_.encoding.quorums.proposals(system_.encoding.faulty);
    axioms_ = system_.encoding.counting.axioms();
    if (!has_instance()) {
      if (solver_.refutes(about_constants(truth(true)), {brief_effort}, "the assumptions"))
        return Verdict::Contradictory;
      report_.reason = "no constants that satisfy the assumptions were found";
      return Verdict::Undecided;
    }
    derive(proposals_);
    derive(system_.encoding.counting.proposals());
    infer_routine_lemmas();
    for (const Round& round : proof_rounds) {
      const bool is_last = ++report_.rounds_count == options_.only_rounds;
      close_goals(round.effort, is_last);
      if (open_.empty() || is_last) break;
      if (options_.only_rounds > 0) continue;
      for (const UniverseSize& size : round.sizes) {
        if (report_counterexample(size, {32 * brief_effort})) return Verdict::NotInductive;
      }
    }
    for (const Goal& goal : open_) report_.failures.push_back(describe(goal));
    if (!open_.empty()) {
      if (solver_.failure().empty()) list_causes();
      if (solver_.failure().empty() && options_.only_rounds == 0) find_next_step();
      return Verdict::Undecided;
    }
    for (const Step& step : system_.steps) {
      if (!step.span.somewhere() || options_.only_rounds > 0) continue;
      const Answer answer =
          solver_.ask(about_state(step.guard, report_.properties), {brief_effort / 4, false})
              .front();
      if (answer == Answer::Unsatisfiable) report_.dead_transitions.push_back(step.name);
    }
    return Verdict::Proved;
  }

  void list_causes() {
    const Counting& counting = system_.encoding.counting;
    std::set<std::string> causes;
    const auto look_at = [&](const Term& term) {
      if (is_constant(term)) return;
      if (counting.approximations().contains(term->name)) {
        causes.insert("the prover only approximates " + counting.text_of(term));
      } else if ((term->is("*") && !number_of(term->operands[0])) || term->is("div")) {
        if (!number_of(term->operands[1]))
          causes.emplace("the solver is incomplete for products and quotients of unknown numbers");
      }
    };
    for (const Goal& goal : open_)
      for_each_subterm(system_.violation(goal, goal.parts.back()), look_at);
    if (solver_.has_abandoned_query())
      causes.emplace("a query was abandoned after a quarter of --time-limit");
    if (causes.empty()) {
      causes.emplace(
          "the solver reached its limit of steps, or a counterexample needs more principals or "
          "statements than it tries");
    }
    report_.causes.assign(causes.begin(), causes.end());
  }

  void find_next_step() {
    solver_.stop_recording();
    for (std::size_t i = 0; i < std::min(open_.size(), explained_goals_max); ++i) {
      const Goal& goal = open_[i];
      if (goal.property == nowhere) continue;
      const std::vector<Conjunct> parts = conjuncts_in(program_.properties[goal.property].parts[0]);
      for (const Conjunct& part : parts) {
        if (part.span.somewhere() &&
            (parts.size() == 1 || !holds_easily(goal, system_.conclusion(goal, part.claim))))
          report_.failures[i].conjuncts.push_back(part.span);
      }
    }
    const std::vector<std::pair<std::string, Term>> conditions = against_degenerate_constants();
    std::vector<std::string> texts;
    Terms together;
    for (const auto& [text, condition] : conditions) {
      if (would_close_goals(condition)) {
        report_.missing_assumptions = {text};
        return;
      }
      texts.push_back(text);
      together.push_back(condition);
    }
    if (together.size() > 1 && would_close_goals(all(together)))
      report_.missing_assumptions = texts;
  }

  bool holds_easily(const Goal& goal, const Term& part) {
    return std::ranges::any_of(std::span{proof_rounds}.first(2), [&](const Round& round) {
      return holds(goal, part, round.effort, goal.step != initial_step);
    });
  }

  /// An author seldom thinks of a quorum of 0 or of an empty role. A lemma may be false or hard to
  /// prove for those, although no step can show it.
  std::vector<std::pair<std::string, Term>> against_degenerate_constants() {
    std::vector<std::pair<std::string, Term>> conditions;
    for (std::size_t i = 0; i < program_.constants.size(); ++i) {
      const Constant& constant = program_.constants[i];
      const Symbolic& value = system_.encoding.constants[i];
      if (constant.type.kind == TypeKind::Int)
        conditions.emplace_back(constant.name + " >= 1", less(number(0), value.term));
      if (constant.type.kind == TypeKind::Set && !system_.encoding.is_model)
        conditions.emplace_back(constant.name + " != {}", has_members(value));
    }
    std::erase_if(conditions, [&](const auto& one) { return is_excluded(negation(one.second)); });
    return conditions;
  }

  bool is_excluded(const Term& condition) {
    return solver_.refutes(about_constants(condition), {brief_effort}, "the constants");
  }

  bool would_close_goals(const Term& condition) {
    if (is_excluded(condition)) return false;
    const auto saved = std::tuple{system_.assumptions, axioms_, report_.axioms};
    system_.assumptions = all({system_.assumptions, condition});
    derive(proposals_);
    derive(system_.encoding.counting.proposals());
    const bool closes = std::ranges::all_of(open_, [&](const Goal& goal) {
      return std::ranges::all_of(goal.parts,
                                 [&](const Term& part) { return holds_easily(goal, part); });
    });
    std::tie(system_.assumptions, axioms_, report_.axioms) = saved;
    return closes;
  }

  /// Whether some constants satisfy the assumptions. Otherwise everything could be proved.
  bool has_instance() {
    for (const std::size_t principals : {std::size_t{7}, std::size_t{32}, std::size_t{128}}) {
      Encoding encoding{program_, {principals, 1}};
      Translator translator{encoding, encoding.before};
      Query query{encoding.universe};
      query.add(translate_assumptions(translator));
      query.add_relevant(encoding.counting.axioms());
      if (encoding.refusals.empty() &&
          solver_.ask(query, {brief_effort * 8}).front() == Answer::Satisfiable)
        return true;
    }
    return false;
  }

  /// Adds the axioms about the symbols of the query. A MAX may contain a SUM, and the reverse.
  void add_definitions(Query& query) {
    std::size_t known = 0;
    do {
      query.add_relevant(axioms_);
      known = query.symbols().size();
      for (const Term& fact : system_.encoding.sums.facts_about(query.symbols())) query.add(fact);
    } while (known != query.symbols().size());
  }

  Query about_constants(const Term& subject) {
    Query query{system_.encoding.universe};
    query.add_subject(subject);
    query.add(system_.assumptions);
    query.add(system_.encoding.counting.order_of_sizes());
    add_definitions(query);
    return query;
  }

  /// Assumes the properties, and the types and routine lemmas of what they and the subject read.
  Query about_state(const Term& subject, const std::vector<std::uint32_t>& properties,
                    std::initializer_list<Typing> typings = {Typing::Fields}) {
    Query query{system_.encoding.universe};
    query.add_subject(subject);
    query.add(system_.assumptions);
    for (const std::uint32_t property : properties) query.add(system_.premise(property));
    add_definitions(query);  // The definition of a MAX may read further variables.
    for (const Typing typing : typings) query.add_relevant(system_.types[typing]);
    query.add_relevant(routine_axioms_);
    query.add_relevant(axioms_);
    return query;
  }

  void derive(const std::vector<Proposal>& proposals) {
    if (proposals.empty()) return;
    Query query = about_constants(truth(true));
    for (const Proposal& proposal : proposals) query.add_case(negation(proposal.condition));
    query.add_relevant(axioms_);
    const std::vector<Answer> answers = solver_.ask(query, {brief_effort});
    for (std::size_t i = 0; i < proposals.size(); ++i) {
      const Proposal& proposal = proposals[i];
      if (answers[i] != Answer::Unsatisfiable ||
          (proposal.is_fallback && answers[i - 1] == answers[i]))
        continue;
      if (!proposal.text.empty()) {
        solver_.record(about_constants(negation(proposal.condition)), proposal.text);
        report_.axioms.push_back(proposal.text);
      }
      axioms_.push_back(proposal.axiom);
    }
  }

  /// Drops the routine lemmas that the step may break. A step changes the state of one principal,
  /// and such a lemma reads only one. Returns the query, unless no lemma was affected.
  std::optional<Query> filter_routine_lemmas(std::size_t position) {
    const Encoding& encoding = system_.encoding;
    const Step& step = system_.steps[position];
    Query query{encoding.universe};
    query.add(all({system_.assumptions, step.guard, step.facts}));
    std::vector<std::size_t> affected;
    for (const std::size_t lemma : routine_) {
      const auto& holds_at = system_.routine_lemmas[lemma].holds_at;
      const Term before =
          position == initial_step ? truth(true) : holds_at(encoding.before, encoding.me);
      const Term after = holds_at(step.after, encoding.me);
      if (position != initial_step) query.add(system_.routine_premise(lemma));
      if (is_true(after) || shape_of(after) == shape_of(before)) continue;
      affected.push_back(lemma);
      query.add_case(negation(after));
    }
    if (affected.empty()) return std::nullopt;
    query.add_relevant(axioms_);
    if (position != initial_step) query.add_relevant(system_.types[Typing::Fields]);
    query.add_relevant(axioms_);
    const std::vector<Answer> answers = solver_.ask(query, {brief_effort / 8, false});
    for (std::size_t i = 0; i < affected.size(); ++i) {
      if (answers[i] != Answer::Unsatisfiable) std::erase(routine_, affected[i]);
    }
    return query;
  }

  void infer_routine_lemmas() {
    routine_.resize(system_.routine_lemmas.size());
    std::iota(routine_.begin(), routine_.end(), 0);
    // The lemmas are inductive once all steps in a row have dropped none.
    std::map<std::size_t, std::optional<Query>> passed;
    for (std::size_t step = 0; !passed.contains(step); step = (step + 1) % system_.steps.size()) {
      const std::size_t count = routine_.size();
      passed.emplace(step, filter_routine_lemmas(step));
      if (routine_.size() != count) passed.clear();
    }
    for (const auto& [step, query] : passed) {
      if (query) solver_.record(*query, "the routine lemmas in " + system_.steps[step].name);
    }
    for (const std::size_t lemma : routine_) {
      Axiom axiom{system_.routine_premise(lemma)};
      add_symbols(axiom.formula, axiom.subjects);
      std::erase_if(axiom.subjects,
                    [](const std::string& name) { return name.starts_with(constant_prefix); });
      routine_axioms_.push_back(std::move(axiom));
      report_.routine_lemmas.push_back(system_.routine_lemmas[lemma].text);
    }
  }

  /// The selected properties that USING names, or all of them without it.
  std::vector<std::uint32_t> helpers_of(std::uint32_t property) const {
    std::vector<std::uint32_t> helpers = report_.properties;
    if (property == nowhere || program_.properties[property].hints.empty()) return helpers;
    std::erase_if(helpers, [&](std::uint32_t one) {
      return one != property && !std::ranges::contains(program_.properties[property].hints, one);
    });
    return helpers;
  }

  bool refutes(const Query& query, const Effort& effort, const std::string& title) {
    if (!solver_.failure().empty()) return false;
    std::set<std::string> tried;
    for (const Instances instances : {Instances::More, Instances::Few, Instances::All}) {
      Query limited = query;
      limited.limit_instances(instances);
      if (tried.insert(limited.script()).second && solver_.refutes(limited, effort, title))
        return true;
    }
    return false;
  }

  /// Many lemmas together can keep the solver busy, although one of them would suffice.
  bool one_premise_refutes(const Term& subject, const std::vector<std::uint32_t>& premises,
                           const Effort& effort, const std::string& title) {
    if (effort.builds_models || premises.size() <= few_premises_max) return false;
    return std::ranges::any_of(premises, [&](std::uint32_t premise) {
      Query query = about_state(subject, {premise});
      query.limit_instances(Instances::More);
      return solver_.refutes(query, {brief_effort / 8, false}, title);
    });
  }

  /// Whether earlier properties imply this one in every state, so that it needs no induction.
  bool is_consequence(std::uint32_t property, const Effort& effort) {
    const Property& declared = program_.properties[property];
    if (declared.kind == PropertyKind::Step) return false;
    std::vector<std::uint32_t> earlier = helpers_of(property);
    earlier.erase(std::ranges::find(earlier, property), earlier.end());
    const Term violation = negation(system_.premise(property));
    const std::string title = declared.name + " follows from lemmas";
    return one_premise_refutes(violation, earlier, effort, title) ||
           refutes(about_state(violation, earlier, {typing_for(effort)}), effort, title);
  }

  bool holds(const Goal& goal, const Term& part, const Effort& effort, bool uses_helpers) {
    const FailedGoal about = describe(goal);
    const bool is_obligation = goal.property == nowhere;
    const std::string title =
        (is_obligation ? "line " + std::to_string(about.span.begin.line) + " is defined"
                       : about.property) +
        " in " + about.step;
    const Term violation = system_.violation(goal, part);
    if (goal.step == initial_step)
      return !uses_helpers && refutes(about_constants(violation), effort, title);
    std::vector<std::uint32_t> premises = helpers_of(goal.property);
    const auto is_helper = [&](std::uint32_t one) {
      return one != goal.property && program_.properties[one].span.somewhere();
    };
    if (!uses_helpers) std::erase_if(premises, is_helper);
    if (is_obligation && one_premise_refutes(violation, premises, effort, title)) return true;
    Query query =
        about_state(violation, premises,
                    {typing_for(effort), is_obligation ? Typing::Limits : typing_for(effort)});
    if (uses_helpers && effort.builds_models) {
      for (const Axiom& lemma : routine_axioms_) query.add(lemma.formula);
    }
    return refutes(query, effort, title);
  }

  /// Fewer premises make a query easier, so each goal is first tried without the source's other
  /// properties.
  void close_goals(const Effort& effort, bool stops_at_failure) {
    // A lemma without USING seldom follows from others, so induction is tried first.
    const auto close_consequences = [&](bool are_unlikely) {
      for (const std::uint32_t property : report_.properties) {
        const auto is_about = [&](const Goal& goal) { return goal.property == property; };
        const Property& declared = program_.properties[property];
        if ((declared.is_lemma && declared.hints.empty()) == are_unlikely &&
            std::ranges::any_of(open_, is_about) && is_consequence(property, effort)) {
          std::erase_if(open_, is_about);
        }
      }
    };
    for (const bool uses_helpers : {false, true}) {
      close_consequences(uses_helpers);
      for (Goal& goal : open_) {
        while (!goal.parts.empty() && holds(goal, goal.parts.back(), effort, uses_helpers))
          goal.parts.pop_back();
        if (stops_at_failure && uses_helpers && !goal.parts.empty()) break;
      }
      std::erase_if(open_, [](const Goal& goal) { return goal.parts.empty(); });
    }
  }

  /// Reports the first open goal that has a counterexample of this size.
  bool report_counterexample(const UniverseSize& size, const Effort& effort) {
    if (open_.empty() || !solver_.failure().empty()) return false;
    TransitionSystem small{program_, report_.properties, size};
    Terms premises;
    for (const std::uint32_t property : report_.properties)
      premises.push_back(small.premise(property));
    for (const std::size_t lemma : routine_) premises.push_back(small.routine_premise(lemma));
    for (const Goal& goal : open_) {
      FailedGoal failure = describe(goal);
      failure.counterexample = find_counterexample(small, goal, all(premises), solver_, effort);
      if (!failure.counterexample) continue;
      report_.failures.push_back(std::move(failure));
      return true;
    }
    return false;
  }

  FailedGoal describe(const Goal& goal) const {
    const Step& step = system_.steps[goal.step];
    if (goal.property == nowhere) {
      return {"",
              goal.obligation.second,
              goal.obligation.first,
              goal.step == idle_step ? "a property" : step.name,
              step.span,
              {},
              is_about_overflow(goal)};
    }
    const Property& property = program_.properties[goal.property];
    return {property.name, "", property.span, step.name, step.span};
  }

  const Program& program_;
  const ProofOptions& options_;
  ProofReport report_;
  TransitionSystem system_;
  std::vector<Goal> open_;
  Solver solver_;
  std::vector<Proposal> proposals_;  ///< About quorums.
  std::vector<Axiom> axioms_;        ///< They hold in every state, reachable or not.
  std::vector<std::size_t> routine_;
  std::vector<Axiom> routine_axioms_;
};

}  // namespace

ProofReport prove(const Program& program, const ProofOptions& options) {
  return Prover{program, options}.run();
}

}  // namespace parley::mommie::prover
