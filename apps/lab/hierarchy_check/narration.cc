// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/narration.h"

namespace parley::hierarchy_check {
namespace {

using properties::TypeKind;

std::string component_name(std::uint64_t component) {
  return 'c' + std::to_string(component + 1);
}

std::string set_text(const IntegerSet& set, bool of_addresses) {
  const auto member = [&](std::uint64_t number) {
    return of_addresses ? component_name(address_of(number).value) : std::to_string(number);
  };
  std::string text;
  for (const IntegerSet::Range& range : set.ranges()) {
    text += (text.empty() ? "" : ", ") + member(range.first);
    if (range.last > range.first) text += ".." + member(range.last);
  }
  return '{' + text + '}';
}

std::string value_text(const properties::Type& type, const properties::Value& value) {
  if (!value.defined()) return "undefined";
  switch (type.kind) {
    case TypeKind::Bool:
      return value.truth() ? "true" : "false";
    case TypeKind::Address:
      return component_name(value.number());
    case TypeKind::IntSet:
    case TypeKind::AddressSet:
      return set_text(value.set(), type.kind == TypeKind::AddressSet);
    case TypeKind::String:
      return '"' + value.text() + '"';
    case TypeKind::Pair:
      return '(' + value_text(type.arguments[0], value.pair().first) + ", " +
             value_text(type.arguments[1], value.pair().second) + ')';
    default:
      return std::to_string(value.number());
  }
}

class StepNarrator {
 public:
  StepNarrator(const Model& model, const State* before, const Step& step, const State& after)
      : model_(model),
        components_(model.components()),
        before_(before),
        step_(step),
        after_(after),
        own_(components_[after.components[step.component].state]) {}

  mommie::check::StoryStep run() const {
    const bool is_oracle = step_.kind == Step::Kind::Promote || step_.kind == Step::Kind::Remove ||
                           step_.kind == Step::Kind::Exclude;
    mommie::check::StoryStep told{.member = is_oracle ? "Oracle" : component_name(step_.component)};
    const checks::Checks& checks = *model_.protocol().checks;
    std::vector<std::string> names;
    names.reserve(model_.test().components);
    for (std::uint32_t i = 0; i < model_.test().components; ++i) names.push_back(component_name(i));
    told.title = title();
    for (const checks::Call& call : components_.calls(step_.calls)) {
      const std::string text = call_text(checks, call, names);
      if (checks.methods[call.method].is_output) {
        told.outputs.push_back(text);
      } else {
        told.title += text;
      }
    }
    if (before_ != nullptr && !is_oracle) add_changes(told.changes);
    return told;
  }

 private:
  /// `root`, or `group(c1..c2)` with the components that the entity has room for.
  std::string entity_name(EntityId id) const {
    if (is_component(id)) return component_name(id.value);
    std::uint64_t width = model_.test().fanout;
    for (std::uint32_t level = 0; level < oracle::level_of(id); ++level) {
      width *= model_.test().fanout;
    }
    if (width >= model_.test().components) return "root";
    const std::uint64_t first = oracle::position_of(id) * width;
    const std::uint64_t last = std::min<std::uint64_t>(first + width, model_.test().components) - 1;
    return "group(" + component_name(first) + (last > first ? ".." + component_name(last) : "") +
           ')';
  }
  const Entity& entity(std::size_t level) const {
    return components_.configuration(own_.seatings[level].configuration);
  }
  std::string actor_name(std::size_t level) const {
    return level == 0 ? component_name(step_.component) : entity_name(entity(level - 1).id);
  }
  std::string members(const Entity& of, Seats seats) const {
    std::vector<std::string> names;
    for (std::size_t seat = 0; seat < of.members.size(); ++seat) {
      if ((seats >> seat & 1) != 0) names.push_back(entity_name(of.members[seat].id));
    }
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
  }

  std::string finish_title() const {
    const Entity& led = entity(step_.level);
    std::string text =
        "aggregates at " + entity_name(led.id) + " the values of " + members(led, ~step_.absent);
    if (step_.outdated != 0) text += " (outdated: " + members(led, step_.outdated) + ')';
    return step_.absent == 0 ? text : text + ", without " + members(led, step_.absent);
  }

  std::string configure_title() const {
    if (own_.seatings.empty()) return "learns that it was excluded";
    std::string text;
    for (std::size_t level = 0; level < own_.seatings.size(); ++level) {
      text += (level == 0 ? "" : "; ") + entity_name(entity(level).id) + " has " +
              members(entity(level), ~Seats{0});
    }
    return "receives the map: " + text;
  }

  std::string title() const {
    const std::string name = component_name(step_.component);
    switch (step_.kind) {
      case Step::Kind::Input:
      case Step::Kind::Reaction:
        return "gets the input ";
      case Step::Kind::Announce:
        return "announces the values of " + entity_name(entity(step_.level).id);
      case Step::Kind::Learn:
        return (step_.outdated != 0 ? "receives an outdated announcement of "
                                    : "receives the announcement of ") +
               entity_name(entity(step_.level).id);
      case Step::Kind::Finish:
        return finish_title();
      case Step::Kind::Expire:
        return "has a timeout at " + actor_name(step_.level);
      case Step::Kind::Promote:
        return "records that " +
               entity_name(model_.oracles()[before_->oracle].reports[step_.variant].member) +
               " is a full member";
      case Step::Kind::Configure:
        return configure_title();
      case Step::Kind::Crash:
        return "crashes";
      case Step::Kind::Remove:
        return "removes " + name + ", which has crashed";
      case Step::Kind::Restart:
        return "restarts and joins";
      case Step::Kind::Start:
        return "starts and joins";
      case Step::Kind::Exclude:
        return "excludes " + name + ", which is still running";
      case Step::Kind::Rejoin:
        return "joins again";
      case Step::Kind::Reset:
        break;
    }
    return "drops its state, which came from a lost root, and joins again";
  }

  void add_changes(std::vector<std::string>& changes) const {
    const Number old_number = before_->components[step_.component].state;
    const Number new_number = after_.components[step_.component].state;
    const ComponentState& old = components_[old_number];
    if (!old.is_up() || !own_.is_up()) return;
    for (std::size_t level = 0; level < std::min(old.stack->levels(), own_.stack->levels());
         ++level) {
      const auto& old_values = components_.agent(old_number, level).properties();
      const auto& new_values = components_.agent(new_number, level).properties();
      for (std::size_t i = 0; i < new_values.size(); ++i) {
        add_changes(changes, actor_name(level), model_.protocol().properties[i], old_values[i],
                    new_values[i]);
      }
      const Seats admitted = own_.stack->full_members(level) & ~old.stack->full_members(level);
      if (step_.kind == Step::Kind::Finish && admitted != 0) {
        changes.push_back(actor_name(level) + " admits " + members(entity(level - 1), admitted));
      }
    }
  }

  static void add_changes(std::vector<std::string>& changes, const std::string& owner,
                          const properties::Property& property, const properties::Entries& before,
                          const properties::Entries& after) {
    std::map<properties::Key, std::pair<properties::Value, properties::Value>> both;
    for (const auto& [key, value] : before) both[key].first = value;
    for (const auto& [key, value] : after) both[key].second = value;
    for (const auto& [key, values] : both) {
      if (values.first == values.second) continue;
      std::string text = owner + '.' + property.name;
      for (std::size_t i = 0; i < key.size(); ++i) {
        text += i == 0 ? "[" : ", ";
        text += value_text(property.indexes[i], key[i]);
      }
      text += key.empty() ? ": " : "]: ";
      text += value_text(property.type, values.first);
      text += " -> ";
      text += value_text(property.type, values.second);
      changes.push_back(std::move(text));
    }
  }

  const Model& model_;
  const Components& components_;
  const State* before_;
  const Step& step_;
  const State& after_;
  const ComponentState& own_;  ///< After the step.
};

}  // namespace

mommie::check::StoryStep describe_step(const Model& model, const State* before, const Step& step,
                                       const State& after) {
  return StepNarrator{model, before, step, after}.run();
}

const char* name_of(Step::Kind kind) {
  constexpr std::array<const char*, Step::kinds> names = {
      "Input", "Reaction", "Announce", "Receive", "Aggregate", "Timeout", "Promote", "Configure",
      "Crash", "Remove",   "Restart",  "Start",   "Exclude",   "Rejoin",  "Reset"};
  return names[static_cast<std::size_t>(kind)];
}

}  // namespace parley::hierarchy_check
