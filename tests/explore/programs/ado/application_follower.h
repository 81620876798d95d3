// SPDX-License-Identifier: Apache-2.0
//
// Searches the model of an .ado TEST for a behaviour in which each client takes the steps of a real
// run with the same results, and each object commits the same states. As in a check of
// linearizability, steps that overlapped in the run may take effect in either order.
//
// Explanation::positions has each client's next event, each object's committed state, and for each
// client the number of failed attempts of its present step.
#pragma once

#include "apps/lab/check/application.h"
#include "apps/lab/check/behaviour.h"
#include "tests/explore/programs/ado/application_run.h"

namespace parley::testing {

class ApplicationFollower {
 public:
  /// The first two outlive it. As a seeded difference, the model lacks the actions whose titles
  /// contain `omitted`, unless that is empty.
  ApplicationFollower(const mommie::check::Instance& instance, const ApplicationRun& run,
                      std::string omitted)
      : model_(*instance.application),
        run_(run),
        omitted_(std::move(omitted)),
        states_(instance),
        behaviour_(instance, states_) {
    index_variables();
  }

  ExplainedRun follow() {
    std::size_t events = 0;
    for (const auto& own : run_.events) events += own.size();
    for (const auto& own : run_.states) events += own.size() - 1;
    const Explanation initial{0, behaviour_.beginnings().front().front(),
                              std::vector<std::uint32_t>(attempts_of(clients()))};
    constexpr std::size_t visits_max = 1'000;
    ExplainedRun found;
    for (const Scope scope : {Scope{0, false}, {1, false}, {0, true}, {12, false}, {12, true}}) {
      scope_ = scope;
      index_acts();
      found = explain({initial}, events, visits_max,
                      [this](const Explanation& from) { return successors(from); });
      if (found.verdict == Followed::Allowed) break;
    }
    return found;
  }

 private:
  using Outcome = mommie::check::Outcome;
  using Kind = ClientEvent::Kind;

  /// These failures multiply the states and are rarely needed, so the first searches omit them.
  struct Scope {
    std::uint32_t attempts_max = 0;
    bool deposes = false;
  };

  bool is_omitted(const ado::Model::Action& action) const {
    if (!omitted_.empty() && action.title.contains(omitted_)) return true;
    return !scope_.deposes && action.title.starts_with("has a deposed");
  }

  // The next two prune the search, which cannot make a run pass. They rely on conventions of the
  // templates: an object's first variable is its log, and a procedure returns its local `seen`, to
  // which it appends every log that it reads.

  bool is_deposed_leader_seen(const std::string& object, std::uint32_t state) const {
    const std::string name = object == "x" ? "x_deposed" : "ys_" + object.substr(3, 1) + "_deposed";
    const mommie::Value::List& log = value(state, variables_.at(name)).list()[1].list()[0].list();
    const auto shows = [&](const ClientEvent& event) {
      return event.result && !std::ranges::search(event.result->list(), log).empty();
    };
    return std::ranges::any_of(run_.events,
                               [&](const auto& own) { return std::ranges::any_of(own, shows); });
  }
  bool can_still_return(std::size_t client, const Explanation& at) const {
    const auto rest = std::span{run_.events[client]}.subspan(at.positions[client]);
    const auto end =
        std::ranges::find_if(rest, [](const auto& one) { return one.next == nullptr; });
    if (end == rest.end() || !end->result) return true;
    return std::ranges::all_of(seen_[client], [&](const auto& local) {
      const mommie::Value::List& seen = value(at.state, local.first).list()[local.second].list();
      return std::ranges::mismatch(seen, end->result->list()).in1 == seen.end();
    });
  }

  void index_variables() {
    const std::vector<mommie::Variable>& all = model_.program.roles.front().variables;
    for (std::uint32_t i = 0; i < all.size(); ++i) {
      variables_[all[i].name] = i;
      // A client's variables begin with its position.
      if (seen_.size() < clients() && model_.clients[seen_.size()].variable == i)
        seen_.emplace_back();
      if (seen_.empty() || all[i].type.kind != mommie::TypeKind::Record) continue;
      const std::vector<mommie::Slot>& fields = model_.program.records[all[i].type.index].fields;
      for (std::size_t k = 0; k < fields.size(); ++k) {
        if (fields[k].name == "seen") seen_.back().emplace_back(i, k);
      }
    }
  }
  void index_acts() {
    acts_.clear();
    std::size_t client = 0;  // The actions are sorted by client, and those of objects come last.
    for (const mommie::check::Act& act : behaviour_.acts(0).list) {
      const ado::Model::Action& action = model_.actions[act.transition];
      if (client < clients() && action.member != model_.clients[client].name) ++client;
      if (!is_omitted(action)) acts_[{client, action.position}].push_back(act);
    }
  }
  std::uint32_t position_of(std::size_t client, std::uint32_t state) const {
    return static_cast<std::uint32_t>(value(state, model_.clients[client].variable).number());
  }

  std::size_t clients() const { return run_.events.size(); }
  std::size_t attempts_of(std::size_t client) const {
    return clients() + run_.states.size() + client;
  }
  const mommie::Value& value(std::uint32_t state, std::uint32_t variable) const {
    return states_.value(0, state, states_.columns.roles.front().variables + variable);
  }

  /// The next event of each client whose step can take effect before those of all others.
  std::vector<const ClientEvent*> due_events(const Explanation& from) const {
    std::vector<const ClientEvent*> due(clients());
    std::uint64_t first_end = UINT64_MAX;
    for (std::size_t i = 0; i < clients(); ++i) {
      if (from.positions[i] == run_.events[i].size()) continue;
      due[i] = &run_.events[i][from.positions[i]];
      first_end = std::min(first_end, due[i]->end);
    }
    for (const ClientEvent*& event : due) {
      if (event != nullptr && event->begin > first_end) event = nullptr;
    }
    return due;
  }

  std::vector<Explanation> successors(const Explanation& from) {
    const std::vector<const ClientEvent*> due = due_events(from);
    std::vector<Explanation> found;
    for (std::size_t client = 0; client < clients(); ++client) {
      if (due[client] == nullptr) continue;
      const std::uint32_t position = position_of(client, from.state);
      add_steps(from, client, position, found);
      // The start of a call and a crash have no position.
      if (model_.positions[position].text.empty() || due[client]->kind == Kind::Stops)
        add_steps(from, client, ado::nowhere, found);
    }
    add_steps(from, clients(), ado::nowhere, found);
    std::ranges::stable_sort(found, {}, [&](const Explanation& one) {
      return value(one.state, model_.failures_variable).number();
    });
    for (Explanation& one : found) refund_failures(one);
    return found;
  }

  void add_steps(const Explanation& from, std::size_t client, std::uint32_t position,
                 std::vector<Explanation>& found) {
    for (const mommie::check::Act& act : acts_[{client, position}]) {
      const ado::Model::Action& action = model_.actions[act.transition];
      for (const Outcome& outcome : behaviour_.perform(&from.state, 0, act)) {
        Explanation next{from.events, outcome.state, from.positions};
        if (outcome.undefined || !follow_objects(action, next)) continue;
        if (action.title.starts_with("has a deposed") &&
            !is_deposed_leader_seen(action.member, next.state))
          continue;
        if (client < clients() &&
            (!follow_client(client, action, outcome, next) || !can_still_return(client, next)))
          continue;
        found.push_back(std::move(next));
      }
    }
  }

  /// A run with faults may have any number of failures, so their count must not tell states apart.
  void refund_failures(Explanation& explanation) {
    const std::uint32_t* cells = states_.rows[0][explanation.state];
    std::vector<std::uint32_t> row(cells, cells + states_.columns.count);
    row[states_.columns.roles.front().variables + model_.failures_variable] =
        states_.values.number_of(mommie::Value{});
    explanation.state = states_.rows[0].insert(row.data()).number;
  }

  bool follow_objects(const ado::Model::Action& action, Explanation& next) const {
    for (std::size_t i = 0; i < run_.states.size(); ++i) {
      std::uint32_t& position = next.positions[clients() + i];
      const auto later = std::span{run_.states[i]}.subspan(position);
      const auto same = std::ranges::find(later, value(next.state, model_.objects[i].variable));
      const auto commits = static_cast<std::uint32_t>(same - later.begin());
      // Only a successful push commits several methods in one step of the model.
      if (same == later.end() || (commits > 1 && !action.title.ends_with("push() Ok")))
        return false;
      position += commits;
      next.events += commits;
    }
    return true;
  }

  bool follow_client(std::size_t client, const ado::Model::Action& action, const Outcome& outcome,
                     Explanation& next) const {
    const ClientEvent& event = run_.events[client][next.positions[client]];
    std::uint32_t& attempts = next.positions[attempts_of(client)];
    if (action.title.ends_with("tries again")) return ++attempts <= scope_.attempts_max;
    const ado::Model::Position& position = model_.positions[position_of(client, next.state)];
    if (!position.is_remote && !position.text.empty()) return true;  // A run has no local steps.
    attempts = 0;
    ++next.positions[client];
    ++next.events;
    if (position.is_remote) {
      return event.next != nullptr && event.next->span.begin.line == position.span.begin.line &&
             event.next->span.begin.column == position.span.begin.column;
    }
    for (const auto& [output, values] : outcome.outputs) {
      const ado::Model::Remark& remark = model_.remarks[output];
      if (remark.kind != ado::Model::Remark::Kind::Return) continue;
      if (remark.text.ends_with("refuses")) return event.kind == Kind::Refuses;
      return event.kind == Kind::Returns && (!event.result || *event.result == values.back());
    }
    return event.kind == Kind::Stops;
  }

  const ado::Model& model_;
  const ApplicationRun& run_;
  std::string omitted_;
  Scope scope_;
  std::map<std::string, std::uint32_t> variables_;
  std::vector<std::vector<std::pair<std::uint32_t, std::size_t>>>
      seen_;  ///< By client: variable, field.
  /// Those within the scope, by client and position. The objects count as one more client.
  std::map<std::pair<std::size_t, std::uint32_t>, std::vector<mommie::check::Act>> acts_;
  mommie::check::MemberStates states_;
  mommie::check::Behaviour behaviour_;
};

}  // namespace parley::testing
