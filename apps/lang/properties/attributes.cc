// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/attributes.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "apps/text/suggestion.h"
#include "apps/text/units.h"

namespace parley::properties {
namespace {

using syntax::Expression;
using syntax::Form;

constexpr std::uint8_t at(AttributePlace place) {
  return static_cast<std::uint8_t>(1U << static_cast<unsigned>(place));
}
constexpr std::uint8_t of_operator = at(AttributePlace::Operator);
constexpr std::uint8_t of_rule = at(AttributePlace::Rule);
constexpr std::uint8_t of_value = at(AttributePlace::Value);
constexpr std::uint8_t of_property = at(AttributePlace::Property);
constexpr std::uint8_t of_condition = at(AttributePlace::Condition);

struct Known {
  std::string_view name;
  AttributeKind kind;
  std::uint8_t places;
  std::string_view home;  ///< Where it belongs, for who put it elsewhere.
};
constexpr std::array<Known, 11> known_attributes = {{
    {"mono", AttributeKind::Mono, of_operator | of_value, "before an aggregate or an operator"},
    {"all", AttributeKind::All, of_value, "before an aggregate"},
    {"strict", AttributeKind::Strict, of_value | of_rule | of_condition,
     "before an aggregate, a rule or a condition"},
    {"quorum", AttributeKind::Quorum, of_value, "before an aggregate"},
    {"incomplete", AttributeKind::Incomplete, of_value, "before an aggregate"},
    {"delay", AttributeKind::Delay, of_value, "before an expression"},
    {"erase", AttributeKind::Erase, of_value, "before parent(∪)"},
    {"once", AttributeKind::Once, of_operator | of_value | of_rule, "before an operator or a rule"},
    {"bootstrap", AttributeKind::Bootstrap, of_rule | of_condition, "before a rule"},
    {"durable", AttributeKind::Durable, of_property | of_operator | of_rule,
     "before a property's declaration or an operator"},
    {"revocable", AttributeKind::Revocable, of_property | of_operator | of_rule,
     "before a property's declaration or an operator"},
}};

class AttributeReader {
 public:
  AttributeReader(AttributePlace place, Findings& findings) : place_(place), findings_(findings) {}

  std::optional<Attribute> read(const Expression& item) {
    const bool is_word =
        item.form == Form::Reference && item.place.text.empty() && item.brackets.empty();
    if (!is_word && item.form != Form::Call) {
      if (item.form != Form::Missing) {
        findings_.error("P0120", item.span, "expected an attribute, found an expression");
      }
      return std::nullopt;
    }
    const auto found = std::find_if(known_attributes.begin(), known_attributes.end(),
                                    [&](const Known& one) { return one.name == item.text; });
    if (found == known_attributes.end()) {
      findings_.error("P0120", item.name_span, "expected an attribute, found '" + item.text + "'")
          .suggest(did_you_mean(item.text, builtin_attributes()));
      return std::nullopt;
    }
    if ((found->places & at(place_)) == 0) {
      findings_.error("P0121", item.name_span, "'" + item.text + "' is not allowed here")
          .suggest("it belongs " + std::string{found->home});
      return std::nullopt;
    }
    Attribute attribute{.kind = found->kind, .span = item.span};
    if (!arguments(item, attribute)) return std::nullopt;
    return attribute;
  }

 private:
  bool arguments(const Expression& item, Attribute& attribute) {
    const Expression* argument = item.operands.empty() ? nullptr : &item.operands.front();
    const std::string word = argument == nullptr ? "" : argument->text;
    if (item.operands.size() > 1) return refuse(item, "at most one argument");
    switch (attribute.kind) {
      case AttributeKind::Mono:
        attribute.down = word == "down";
        return word.empty() || word == "up" || word == "down" ||
               refuse(item, "mono(up) or mono(down)");
      case AttributeKind::Durable:
        attribute.stalls = word == "stall";
        return argument == nullptr || attribute.stalls || refuse(item, "durable or durable(stall)");
      case AttributeKind::Quorum:
        return word == "majority" || refuse(item, "quorum(majority)");
      case AttributeKind::Delay:
        return delay(argument, attribute.delay) ||
               refuse(item, "a duration such as delay(200ms) or delay(4rounds)");
      default:
        return argument == nullptr || refuse(item, "no argument");
    }
  }

  static bool delay(const Expression* argument, Delay& delay) {
    delay.rounds = argument == nullptr ? 1 : 0;
    if (argument == nullptr) return true;
    if (argument->form != Form::Duration) return false;
    const std::string& text = argument->text;
    const std::size_t unit = text.find_first_not_of("0123456789");
    if (text.substr(unit) == "rounds" || text.substr(unit) == "round") {
      return std::from_chars(text.data(), text.data() + unit, delay.rounds).ec == std::errc{} &&
             delay.rounds > 0;
    }
    const std::optional<Duration> time = parse_duration(text);
    if (time) delay.time = *time;
    return time.has_value() && time->count() > 0;
  }

  bool refuse(const Expression& item, std::string_view expected) {
    findings_.error("P0121", item.span, "expected " + std::string{expected});
    return false;
  }

  AttributePlace place_;
  Findings& findings_;
};

}  // namespace

const std::vector<std::string>& builtin_attributes() {
  static const std::vector<std::string> names = [] {
    std::vector<std::string> list;
    for (const Known& one : known_attributes) list.emplace_back(one.name);
    return list;
  }();
  return names;
}

std::vector<Attribute> read_attributes(const std::vector<syntax::Bracket>& brackets,
                                       AttributePlace place, Findings& findings) {
  std::vector<Attribute> list;
  AttributeReader reader{place, findings};
  for (const syntax::Bracket& bracket : brackets) {
    for (const Expression& item : bracket.items) {
      if (const std::optional<Attribute> attribute = reader.read(item)) list.push_back(*attribute);
    }
  }
  return list;
}

}  // namespace parley::properties
