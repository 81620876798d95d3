// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/replay.h"

#include <algorithm>

#include "apps/lab/check/application_steps.h"
#include "apps/lab/check/promises.h"
#include "apps/lang/ado/model/model.h"

namespace parley::mommie::check {
namespace {

class Replay {
 public:
  Replay(const Instance& instance, const Recording& recording)
      : instance_(instance),
        recording_(recording),
        members_(instance),
        behaviour_(instance, members_),
        narrator_(instance, members_),
        visible_(columns_in_properties(instance, members_.columns)),
        claims_(instance, members_, visible_),
        steps_(instance, members_, behaviour_, visible_),
        states_(instance.members_count()) {}

  Replayed run() {
    begin();
    for (std::size_t done = 0; done < recording_.steps.size(); ++done) {
      take(recording_.steps[done]);
      if (now_.empty() && !undefined_) return {done, false};
    }
    return {recording_.steps.size(), is_violated()};
  }

 private:
  /// All initial states with these Byzantine members.
  void begin() {
    for (const std::vector<std::uint32_t>& state : behaviour_.beginnings()) {
      if (members_.names_of(Failure::Byzantine, *instance_.test, state) == recording_.faulty &&
          members_.names_of(Failure::Stops, *instance_.test, state) == recording_.stopped) {
        now_.push_back(reach(state));
      }
    }
  }

  std::uint32_t reach(const std::vector<std::uint32_t>& state) {
    const auto [number, is_new] = states_.insert(state.data());
    if (is_new) next_.emplace_back();
    return number;
  }

  /// Effect: goes on in every way that the line tells: CHOOSE may have taken any value.
  void take(const std::string& line) {
    std::vector<std::uint32_t> reached;
    last_steps_.clear();
    for (const std::uint32_t number : now_) {
      std::vector<std::uint32_t> state(states_[number], states_[number] + states_.width());
      const std::vector<std::uint32_t> before = state;
      std::vector<StepNumber> possible;
      steps_.for_each(before.data(), [&](StepNumber step) { possible.push_back(step); });
      for (const StepNumber one : possible) {
        const Step step = steps_[one];
        const std::uint32_t member = step.member;
        const Act& act = behaviour_.acts(member).list[step.act];
        for (const Outcome& outcome : behaviour_.perform(before.data(), member, act)) {
          if (outcome.state != step.state || outcome.undefined != step.undefined) continue;
          if (narrator_.tell(member, before[member], act, outcome).line() != line) continue;
          undefined_ |= step.undefined;
          if (step.undefined) continue;
          state[member] = step.state;
          reached.push_back(reach(state));
          next_[number].push_back(reached.back());
          if (reached.back() != number) last_steps_.emplace_back(number, reached.back());
          state[member] = before[member];
        }
      }
    }
    std::sort(reached.begin(), reached.end());
    reached.erase(std::unique(reached.begin(), reached.end()), reached.end());
    now_ = std::move(reached);
  }

  bool is_violated() {
    if (instance_.application != nullptr && recording_.violates == ado::ends_property) {
      return std::ranges::any_of(now_, [&](std::uint32_t state) { return !can_end(state); });
    }
    const auto& all = instance_.properties;
    if (std::ranges::count(all, recording_.violates, &Property::name) == 0) {
      return undefined_ || is_bound_undefined();
    }
    // The invariants of an .ado source's parts can have equal names.
    return std::ranges::any_of(all, [&](const Property& one) {
      return one.name == recording_.violates && is_violated(one);
    });
  }

  bool is_violated(const Property& property) {
    if (property.kind == PropertyKind::LeadsTo) return is_owed(property);
    std::vector<Claim> claims = claims_.parts_of(property.parts.front(), property.frame, true);
    if (property.kind == PropertyKind::Step) {
      return std::ranges::any_of(last_steps_, [&](const auto& step) {
        return std::ranges::any_of(claims, [&](Claim& claim) {
          return claims_.holds(claim, states_[step.first], states_[step.second]) != Truth::Yes;
        });
      });
    }
    return std::any_of(now_.begin(), now_.end(), [&](std::uint32_t state) {
      return std::any_of(claims.begin(), claims.end(), [&](Claim& claim) {
        return claims_.holds(claim, states_[state]) != Truth::Yes;
      });
    });
  }

  bool can_end(std::uint32_t first) {
    const Property& ends = instance_.application->ends;
    Claim has_ended = claims_.whole(ends.parts.front(), ends.frame);
    RowSet reached{1};
    reached.insert(states_[first]);
    for (std::uint32_t i = 0; i < reached.size(); ++i) {
      if (claims_.holds(has_ended, reached[i]) == Truth::Yes) return true;
      steps_.for_each(reached[i], [&](StepNumber number) {
        const Step& step = steps_[number];
        if (is_dependable(instance_, members_, *reached[i], step)) reached.insert(&step.state);
      });
    }
    return false;
  }

  bool is_bound_undefined() {
    return std::ranges::any_of(instance_.test->bounds, [&](const Expr& bound) {
      Claim claim = claims_.independent_parts_of(bound, instance_.test->frame, true).front();
      return std::ranges::any_of(now_, [&](std::uint32_t state) {
        return claims_.holds(claim, states_[state]) == Truth::Undefined;
      });
    });
  }

  bool is_owed(const Property& property) {
    std::vector<std::uint32_t> ends;
    for (const std::uint32_t state : now_) {
      bool fair = false;
      steps_.for_each(states_[state], [&](StepNumber step) { fair |= steps_[step].is_fair; });
      if (!fair) ends.push_back(state);
    }
    const std::vector<std::uint32_t> no_cuts;
    const StateGraph graph{states_, ends, no_cuts, [&](std::uint32_t state, const auto& visit) {
                             for (const std::uint32_t next : next_[state]) visit(next);
                           }};
    Promises promises{instance_, members_, claims_, graph};
    return promises.judge(property, true) == Promises::Verdict::Broken;
  }

  const Instance& instance_;
  const Recording& recording_;
  MemberStates members_;
  Behaviour behaviour_;
  Narrator narrator_;
  VisibleCells visible_;
  ClaimTable claims_;
  StepTable steps_;
  RowSet states_;
  std::vector<std::vector<std::uint32_t>> next_;  ///< By state.
  std::vector<std::uint32_t> now_;                ///< Where the steps so far may have led.
  std::vector<std::pair<std::uint32_t, std::uint32_t>> last_steps_;  ///< From and to.
  bool undefined_ = false;
};

std::string_view next_line(std::string_view& text) {
  const std::size_t end = std::min(text.find('\n'), text.size());
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return line;
}

}  // namespace

Recording recording_of(const Instance& instance, const Violation& violation, std::string program) {
  Recording recording{.program = std::move(program),
                      .test = instance.test->name,
                      .faulty = violation.faulty,
                      .stopped = violation.stopped};
  if (violation.property != nullptr) recording.violates = violation.property->name;
  for (const StoryStep& step : violation.story) recording.steps.push_back(step.line());
  return recording;
}

std::string as_text(const Recording& recording) {
  std::string text =
      "# Run `parley check --replay` on this file to see whether the counterexample still "
      "applies.\n";
  text += "program " + recording.program + "\ntest " + recording.test + '\n';
  if (!recording.violates.empty()) text += "violates " + recording.violates + '\n';
  for (const std::string& name : recording.faulty) text += "faulty " + name + '\n';
  for (const std::string& name : recording.stopped) text += "stops " + name + '\n';
  for (const std::string& step : recording.steps) text += "step " + step + '\n';
  return text;
}

Result<Recording> read_recording(std::string_view text) {
  Recording recording;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = next_line(text);
    if (line.empty() || line.front() == '#') continue;
    const std::size_t space = std::min(line.find(' '), line.size());
    const std::string_view word = line.substr(0, space);
    std::string rest{line.substr(std::min(space + 1, line.size()))};
    if (word == "program") {
      recording.program = std::move(rest);
    } else if (word == "test") {
      recording.test = std::move(rest);
    } else if (word == "violates") {
      recording.violates = std::move(rest);
    } else if (word == "faulty") {
      recording.faulty.push_back(std::move(rest));
    } else if (word == "stops") {
      recording.stopped.push_back(std::move(rest));
    } else if (word == "step") {
      recording.steps.push_back(std::move(rest));
    } else {
      return Error{ErrorCode::BadSource,
                   "line " + std::to_string(number) +
                       ": expected program, test, violates, faulty, stops or step, found '" +
                       std::string{word} + "'"};
    }
  }
  return recording;
}

Replayed replay(const Instance& instance, const Recording& recording) {
  return Replay{instance, recording}.run();
}

}  // namespace parley::mommie::check
