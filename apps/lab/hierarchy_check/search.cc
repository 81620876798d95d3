// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/search.h"

#include <map>
#include <set>

#include "apps/lab/hierarchy_check/liveness.h"
#include "apps/lab/hierarchy_check/narration.h"
#include "apps/lang/properties/dataflow.h"

namespace parley::hierarchy_check {
namespace {

using mommie::PropertyKind;
using mommie::check::Fault;
using mommie::check::Report;
using mommie::check::StoryStep;
using mommie::check::Violation;

/// Names a construct whose value depends on time or on the number of rounds, which the model does
/// not keep. Returns null if the protocol has none.
const char* timed_construct(const properties::Protocol& protocol) {
  if (properties::reads_now(protocol)) return "`Now` is not modelled";
  const bool counts = std::ranges::any_of(protocol.rules, properties::counts_its_runs);
  return counts ? "rules that count their runs (P0511) are not modelled" : nullptr;
}

std::string left_out_of(const checks::Test& test) {
  std::string text = "inputs that are repeated or given as a set, truncated sets";
  if (test.crashes == 0) text += ", crashes";
  if (test.crashes > 0 && test.restarts == 0) text += ", restarts";
  if (test.exclusions == 0) text += ", false suspicions";
  if (test.joins == 0) text += ", components that start late";
  return text + ", Oracles of domains";
}

class HierarchySearch {
 public:
  HierarchySearch(const properties::Protocol& protocol, const checks::Test& test,
                  const mommie::check::Options& options, const mommie::check::Progress& progress)
      : checks_(*protocol.checks),
        options_(options),
        progress_(progress),
        model_(protocol, test),
        observer_(model_.observer()),
        keeps_edges_(std::ranges::contains(checks_.program.properties, PropertyKind::LeadsTo,
                                           &mommie::Property::kind)) {
    for (std::size_t kind = 0; kind < Step::kinds; ++kind) {
      report_.actions.push_back({name_of(static_cast<Step::Kind>(kind))});
    }
  }

  Report run() {
    report_.left_out = left_out_of(model_.test());
    const Visit visit = [this](const Step& step, const State& next) { on_step(step, next); };
    model_.for_each_initial(visit);
    report_.initial_states = report_.states;
    State state;
    for (current_ = 0; current_ < graph_.nodes.size() && !failure_ && may_go_on(); ++current_) {
      const std::uint64_t steps = report_.steps;
      if (!observer_[graph_.nodes[current_].observation].is_beyond_bound) {
        read(current_, state);
        model_.for_each_next(state, visit);
        if (report_.steps == steps) ++report_.ends;
      }
      if (keeps_edges_) graph_.ends.push_back(graph_.edges.size());
    }
    for (const char* limit : {model_.limit_hit(), timed_construct(model_.protocol())}) {
      if (limit != nullptr) report_.limits_hit.emplace_back(limit);
    }
    update_report();
    if (failure_) report_failure();
    if (keeps_edges_ && report_.complete()) check_liveness();
    if (!report_.violation) list_what_never_happens();
    if (model_.has_overflowed()) {
      report_.left_out += ", older values beyond the last " +
                          std::to_string(model_.test().backlog) +
                          " in flight from one sender (BACKLOG)";
    }
    if (options_.finds_witnesses) report_witnesses();
    return std::move(report_);
  }

 private:
  /// The first step that violates an invariant, or that leads to a state that does.
  struct Failure {
    Number from;
    Step step;
    State after;
    std::vector<checks::Violated> violated;
  };

  void read(Number node, State& state) const {
    Reader in{states_.bytes(node)};
    state.read(in);
  }
  ByteView encoded(const State& state) {
    encoding_.clear();
    Writer out{encoding_};
    state.write(out);
    return encoding_;
  }

  void on_step(const Step& step, const State& next) {
    if (failure_) return;
    if (step.violates()) {
      failure_ = {current_, step, next, step.checked->outcome.violated};
      return;
    }
    if (step.checked != nullptr) report_.excused += step.checked->outcome.excused.size();
    const auto [node, is_new] = states_.intern(encoded(next));
    if (is_new) add_state(step, next);
    if (node == current_ || current_ == no_number) return;
    mommie::check::ActionCount& action = report_.actions[static_cast<std::size_t>(step.kind)];
    ++report_.steps;
    ++action.steps;
    if (is_new) ++action.states;
    if (keeps_edges_) graph_.edges.emplace_back(step, node);
  }

  void add_state(const Step& step, const State& state) {
    const std::uint32_t depth = current_ == no_number ? 0 : graph_.nodes[current_].depth + 1;
    graph_.nodes.push_back({current_, observer_.observe(state), depth});
    const Observation& seen = observer_[graph_.nodes.back().observation];
    ++(seen.is_beyond_bound ? report_.beyond : report_.states);
    if (!seen.is_beyond_bound) report_.depth = depth;
    for (const std::uint32_t property : seen.reached)
      reached_.try_emplace(property, static_cast<Number>(graph_.nodes.size() - 1));
    if (!seen.violated.empty()) failure_ = {current_, step, state, seen.violated};
  }

  void update_report() {
    constexpr std::size_t liveness_bytes = 40;  // Per state: its mark, and the end of its edges.
    report_.states_unreduced = report_.states;
    report_.frontier = graph_.nodes.size() - current_;
    report_.member_states = model_.components().states();
    report_.performed = model_.components().runs();
    report_.memory_bytes =
        states_.memory() + model_.memory() + graph_.edges.size() * sizeof(Edge) +
        graph_.nodes.size() * (sizeof(Graph::Node) + (keeps_edges_ ? liveness_bytes : 0));
  }

  bool may_go_on() {
    constexpr Number states_between_checks = 256;
    constexpr std::size_t nodes_max = UINT32_MAX / 2;
    if (report_.states > options_.states_max || graph_.nodes.size() > nodes_max) {
      report_.limits_hit.emplace_back("states");
    } else if (current_ % states_between_checks == 0) {
      update_report();
      if (report_.memory_bytes > options_.memory_max) {
        report_.limits_hit.emplace_back("memory");
      } else if (progress_ && !progress_(report_)) {
        report_.limits_hit.emplace_back("time");
      }
    }
    return report_.limits_hit.empty();
  }

  /// Describes the steps between the nodes. A step that cannot be put off is preferred.
  std::vector<StoryStep> story_along(const std::vector<Number>& path) {
    std::vector<StoryStep> story;
    State before;
    for (std::size_t i = 1; i < path.size(); ++i) {
      read(path[i - 1], before);
      std::optional<StoryStep> told;
      model_.for_each_next(before, [&](const Step& step, const State& next) {
        if ((told && !step.is_fair) || !equal(encoded(next), states_.bytes(path[i]))) return;
        told = describe_step(model_, &before, step, next);
      });
      story.push_back(told.value());
    }
    return story;
  }

  void report_failure() {
    const Failure& failure = *failure_;
    Violation violation;
    for (const checks::Violated& violated : failure.violated) {
      violation.described.push_back(
          {violated.invariant, violated.invariant + ": " + violated.message});
    }
    violation.story = story_along(graph_.path_to(failure.from));
    State before;
    if (failure.from != no_number) read(failure.from, before);
    if (failure.from != no_number || failure.step.violates()) {
      violation.story.push_back(describe_step(model_, failure.from == no_number ? nullptr : &before,
                                              failure.step, failure.after));
    }
    report_.violation = std::move(violation);
  }

  void report_witnesses() {
    for (const auto& [number, node] : reached_) {
      report_.witnesses.push_back({.property = &checks_.program.properties[number],
                                   .story = story_along(graph_.path_to(node))});
    }
  }

  void check_liveness() {
    std::set<checks::Obligation> obligations;
    std::vector<Debt> debts;
    for (Number i = 0; i < observer_.observations(); ++i) {
      obligations.insert(observer_[i].obligations.begin(), observer_[i].obligations.end());
      const bool is_stalled = observer_.membership(observer_[i].membership).is_stalled();
      debts.push_back(observer_[i].is_stable || is_stalled ? Debt::Met : Debt::Arises);
    }
    // A LEADSTO applies once the hierarchy is stable, so it would be empty if that never happened.
    static const mommie::Property admission{.name = std::string{checks::admission_property}};
    if (!model_.test().skips(admission.name))
      check(admission, debts, [](const Observation& /*last*/) {
        return "admission: a running component never becomes a full member";
      });
    report_.cut_by_bound.clear();  // Only the source's own properties can be undecided.
    for (const checks::Obligation& obligation : obligations) {
      if (report_.violation) return;
      const mommie::Property& property = checks_.program.properties[obligation.property];
      if (model_.test().skips(property.name)) continue;
      if (progress_ && !progress_(report_)) return report_.limits_hit.push_back("time");
      for (Number i = 0; i < observer_.observations(); ++i) debts[i] = debt_of(obligation, i);
      check(property, debts, [&](const Observation& last) {
        return observer_.monitor(last.monitor)
            .describe(obligation, observer_.membership(last.membership));
      });
    }
  }

  Debt debt_of(const checks::Obligation& obligation, Number observation) const {
    const Observation& seen = observer_[observation];
    if (std::ranges::binary_search(seen.obligations, obligation, std::less{})) return Debt::Arises;
    const checks::Monitor& monitor = observer_.monitor(seen.monitor);
    return monitor.is_met(obligation, observer_.membership(seen.membership)) ? Debt::Met
                                                                             : Debt::Continues;
  }

  void check(const mommie::Property& property, std::span<const Debt> debts,
             const std::function<std::string(const Observation& last)>& describe) {
    const Progress progress = check_progress(graph_, observer_, debts);
    std::vector<const mommie::Property*>& cut = report_.cut_by_bound;
    if (progress.is_cut && !std::ranges::contains(cut, &property)) cut.push_back(&property);
    if (!progress.counterexample) return;
    auto [path, loop] = *progress.counterexample;
    Violation violation{.fault = Fault::Promise, .property = &property};
    std::string message = describe(observer_[graph_.nodes[path.back()].observation]);
    message += loop.empty() ? ", and no further step has to happen"
                            : ", while the steps from " + std::to_string(path.size()) +
                                  " on repeat for ever";
    violation.described.push_back({property.name, std::move(message)});
    path.insert(path.end(), loop.begin(), loop.end());
    violation.story = story_along(path);
    report_.violation = std::move(violation);
  }

  void list_what_never_happens() {
    for (std::uint32_t i = 0; i < checks_.program.properties.size(); ++i) {
      const mommie::Property& property = checks_.program.properties[i];
      if (property.kind != PropertyKind::Sometimes || reached_.contains(i)) continue;
      if (!model_.test().skips(property.name)) report_.never_happened.push_back(&property);
    }
    for (std::size_t i = 0; i < checks_.methods.size() && report_.complete(); ++i) {
      if (!observer_.is_called(i)) report_.never_fired.push_back(checks_.methods[i].name);
    }
  }

  const checks::Checks& checks_;
  const mommie::check::Options& options_;
  const mommie::check::Progress& progress_;
  Model model_;
  Observer& observer_;
  bool keeps_edges_;
  std::map<std::uint32_t, Number> reached_{};  ///< The first node that satisfies each SOMETIMES.
  ByteInterner states_{};
  Graph graph_{};
  Number current_ = no_number;  ///< The node that is being expanded.
  Bytes encoding_{};
  std::optional<Failure> failure_{};
  Report report_{};
};

}  // namespace

Report search(const properties::Protocol& protocol, const checks::Test& test,
              const mommie::check::Options& options, const mommie::check::Progress& progress) {
  if (test.components <= components_max) {
    return HierarchySearch{protocol, test, options, progress}.run();
  }
  return {.limits_hit = {"at most " + std::to_string(components_max) + " components"}};
}

std::vector<std::string> bounds_text(const checks::Checks& checks, const checks::Test& test) {
  std::vector<std::string> bounds = {"COMPONENTS = " + std::to_string(test.components),
                                     "FANOUT = " + std::to_string(test.fanout)};
  for (const checks::Test::Input& input : test.inputs) {
    std::string text = "INPUT " + checks.methods[input.method].name;
    if (input.values != checks::nowhere) text += " IN {...}";
    if (input.limit) text += " <= " + std::to_string(*input.limit);
    bounds.push_back(std::move(text));
  }
  const std::pair<const char*, std::uint32_t> budgets[] = {{"CRASH", test.crashes},
                                                           {"RESTART", test.restarts},
                                                           {"EXCLUDE", test.exclusions},
                                                           {"JOIN", test.joins}};
  for (const auto& [word, budget] : budgets) {
    if (budget > 0) bounds.push_back(word + (" <= " + std::to_string(budget)));
  }
  bounds.push_back("BACKLOG <= " + std::to_string(test.backlog));
  for (const std::string& property : test.skipped) bounds.push_back("SKIP " + property);
  for (const std::uint32_t bound : test.bounds) {
    const SourceSpan& span = checks.program.definitions[bound].value.span;
    bounds.push_back("BOUND on line " + std::to_string(span.begin.line));
  }
  if (!checks.claims_anything()) bounds.emplace_back("no INVARIANT or PROPERTY to check");
  return bounds;
}

}  // namespace parley::hierarchy_check
